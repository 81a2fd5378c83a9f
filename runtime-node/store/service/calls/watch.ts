/** Requests for watches and history holds, shared by REST and gRPC. */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import type { WatchCursor } from '../../../../core/watches/cursor.js';
import {
  HOLD_REQUEST_TYPES,
  watchRefused,
  type WatchRefused,
  type WatchScope,
} from '../../../../core/watches/frames.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../../core/watches/hold-plan.js';
import type { OpenWatch, WatchReader } from '../../watches/service.js';
import type { ApiBackend } from '../backend.js';
import { DURATION, INT32, INT64, type RequestReader } from '../request-reader.js';
import { EPHEMERAL, problemWithDurability, readDurability } from '../requests/request.js';

const NO_WATCHES = 'this server has no watches';

/** @throws BadRequest */
export function callWatch(
  { watches }: ApiBackend,
  body: RequestReader,
  reader: WatchReader,
): OpenWatch | WatchRefused {
  const scope = readScope(body);
  if (scope === undefined)
    return watchRefused('invalidInput', 'scopeKind must be 0 (key), 1 (prefix) or 2 (range)');
  const durability = readDurability(body);
  const problem = problemWithDurability(durability);
  if (problem !== undefined || watches === undefined)
    return watchRefused('invalidInput', problem ?? NO_WATCHES);
  const request = {
    scope,
    ephemeral: durability === EPHEMERAL,
    keysOnly: body.flag('keysOnly'),
    expiries: body.flag('expiries'),
    earlyProgress: body.flag('earlyProgress'),
    capacity: body.integer('capacity', INT32, 0),
    partitions: body.integers('partitions', INT32),
    resumeFrom: body.timestamp('resumeFrom'),
    cursors: body.list('resumePartitions')?.flatMap(readCursor),
  };
  return watches.open(request, reader);
}

function readScope(body: RequestReader): WatchScope | undefined {
  const name = body.text('scopeValue');
  const start = body.optionalText('startKey') ?? undefined;
  const end = body.optionalText('endKey') ?? undefined;
  return [{ key: name }, { prefix: name }, { keySpace: name, start, end }][
    body.integer('scopeKind', INT32, 0)
  ];
}

/** Reads one resume cursor. An entry with a zero timestamp is ignored. */
function readCursor(body: RequestReader): readonly WatchCursor[] {
  const timestamp = body.timestamp('timestamp');
  if (timestamp === undefined) return [];
  const [partition, index] = [body.integer('partitionId', INT32, 0), body.integer('index', INT64, 0)];
  const cluster = body.text('cluster');
  return [{ partition, timestamp, index, ...(cluster !== '' && { cluster }) }];
}

/** @throws BadRequest */
export function callHistoryHolds({ watches }: ApiBackend, body: RequestReader): Promise<HistoryHoldAnswer> {
  const request = readHoldRequest(body);
  if (request !== undefined && watches !== undefined) return watches.holds(request);
  const reason =
    request === undefined ? 'operation must be 0 (acquire), 1 (renew), 2 (release) or 3 (list)' : NO_WATCHES;
  return Promise.resolve({ code: KeyValueCode.invalidInput, holds: [], reason });
}

function readHoldRequest(body: RequestReader): HistoryHoldRequest | undefined {
  const type = HOLD_REQUEST_TYPES[body.integer('operation', INT32, 0)];
  const lease = {
    timestamp: body.timestamp('timestamp') ?? ZERO_TIMESTAMP,
    leaseMs: body.integer('leaseMs', DURATION, 0),
  };
  switch (type) {
    case 'Acquire':
      return {
        type,
        holder: body.text('holderId'),
        partitions: body.integers('partitions', INT32),
        ...lease,
      };
    case 'Renew':
      return { type, ids: body.texts('holdIds'), ...lease };
    case 'Release':
      return { type, ids: body.texts('holdIds') };
    case 'List':
      return { type, holder: body.text('holderId') };
    default:
      return undefined;
  }
}
