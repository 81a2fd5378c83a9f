/**
 * Converts between the node's own types and the `Operation` and `Command` of earlier releases, which are what logs store and
 * nodes forward to each other.
 *
 * Earlier releases know only operations. So a batch is stored as a `CommitAtOnce` without writes of its own, and a maintenance
 * entry as a read that changes nothing. No other file depends on these forms.
 */

import { EMPTY_LIST } from '../collections/list.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type Command,
  type Expiry,
  type Named,
  type Operation,
  type Work,
} from './command.js';
import type { LogEntry, Upkeep } from './log-entry.js';
import { isRead, nameIn } from './operation-table.js';
import type { JoinedWrite, TransactionId } from './transaction-command.js';

/** A `Command` with `rows`, a field that the released type does not have. */
export type StoredCommand = Command & Pick<Named, 'rows'>;

/** The placeholder transaction id of a stored batch. No real transaction has this id. */
const JOINED = 'joined' as TransactionId;
const FLOOR: Operation = { type: 'GetFloor' };

export function storedOperation(work: Work): Operation {
  if (work.type !== 'Batch') return work;
  const { group } = work;
  const joined = work.operations as readonly JoinedWrite[];
  return { type: 'CommitAtOnce', group, transaction: JOINED, writes: EMPTY_LIST, reads: EMPTY_LIST, joined };
}

export function workOf(stored: Operation): Work {
  if (stored.type !== 'CommitAtOnce' || stored.joined === undefined) return stored;
  return { type: 'Batch', group: stored.group, operations: stored.joined };
}

export function storedUpkeep(upkeep: Upkeep): Omit<Command, 'requestId' | 'basis' | 'stampedAt'> {
  switch (upkeep.type) {
    case 'Tick':
      return { operation: FLOOR, tick: upkeep.tick };
    case 'Sweep':
      return { operation: readOf(upkeep.lapsed[0] as Expiry), lapsed: upkeep.lapsed };
    case 'Trim':
      return { operation: { type: 'Exists', key: upkeep.key }, trim: upkeep.trim };
    case 'Reclaim':
      return { operation: FLOOR, reclaim: upkeep.reclaim };
    case 'Checkpoint':
      return { operation: FLOOR, ...(upkeep.parameters && { parameters: upkeep.parameters }) };
  }
}

function readOf({ space, name }: Expiry): Operation {
  if (space === 'hold') return FLOOR;
  return space === 'key' ? { type: 'Exists', key: name } : { type: 'GetLock', resource: name };
}

export function entryOf(command: StoredCommand): LogEntry {
  const { requestId, basis, stampedAt, operation, lapsed, tick, isUpgraded, keepsExpiry } = command;
  const work = workOf(operation);
  const entry: LogEntry = {
    type: 'Operations',
    requestId,
    basis,
    stampedAt,
    lapsed,
    tick,
    isUpgraded,
    keepsExpiry,
    stampsExtension: command.stampsExtension,
    leavesPlaceholder: command.leavesPlaceholder,
    isUndated: command.isUndated,
    startsLeases: command.startsLeases,
    versionsPerBlock: command.versionsPerBlock,
    tellsExpiries: command.tellsExpiries,
    parameters: command.parameters,
    storedAs: operation,
    operations: work.type === 'Batch' ? work.operations : [command],
    joinedIn: work.type === 'Batch' ? work.group : undefined,
  };
  const upkeep = isRead(operation) ? upkeepOf(command) : undefined;
  if (upkeep === undefined) return entry;
  const { operations: _operations, joinedIn: _joinedIn, ...header } = entry;
  return { ...header, ...upkeep };
}

function upkeepOf({ requestId, operation, lapsed, tick, trim, reclaim }: Command): Upkeep | undefined {
  if (trim !== undefined) return { type: 'Trim', trim, key: nameIn(operation) };
  if (reclaim !== undefined) return { type: 'Reclaim', reclaim };
  if (tick !== undefined) return { type: 'Tick', tick };
  if (requestId.startsWith(`${OWN_REQUEST_ID_PREFIX}checkpoint-`)) return { type: 'Checkpoint' };
  const isSweep = lapsed !== undefined && requestId.startsWith(`${OWN_REQUEST_ID_PREFIX}sweep-`);
  return isSweep ? { type: 'Sweep', lapsed } : undefined;
}
