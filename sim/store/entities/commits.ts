/**
 * Finds the records of entities in the Raft logs, each when the first node applies it. A record is what an entity stores after a
 * message: its state, reply, timers and outgoing messages.
 */

import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { logIndex } from '../../../core/machine/units.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { RequestId } from '../../../core/operations/command.js';
import { isEntityKey } from '../../../core/operations/entity-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { entryAt } from '../../../core/raft/log.js';
import type { Decoded } from '../../../core/data/decoded.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { isReplyKey } from '../../../core/keys/row-keys.js';
import type { Outcome, RowWrite } from '../../../core/operations/command.js';
import { joinRecord } from '../../../core/wire/records/entity-rows.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { findStoredRetry as findRetry } from '../../../core/wire/records/retry-blocks.js';
import { PropertyBroken } from '../../world/state.js';
import { namedIn, type LogEntry } from '../../../core/operations/log-entry.js';
import { createCluster, createReference, effectFor, execute } from '../check/reference/reference.js';
import type { Reference } from '../check/reference/state.js';

export interface Commit {
  readonly key: string;
  readonly requestId: RequestId;
  readonly revision: number;
  readonly record: EntityRecord;
  /** The encoded record; null in a simulation without the cluster. */
  readonly value: Uint8Array | null;
  /** When the record first appeared in a log. */
  readonly proposedAtUs: number;
  /** Whether its request has an idempotency key. Absent without the cluster. */
  readonly hasKey?: boolean;
  /** Whether this commit is an operator's erasure of the entity. */
  readonly isErasure?: boolean;
  /** The code that handled the message, if the simulator had injected a bug into it. Otherwise the record's version identifies the code. */
  readonly code?: Entity;
  /** The record's position in the logs, and the millisecond of its timestamp. Absent without the cluster. */
  readonly entry?: { readonly group: number; readonly index: number; readonly timeMs: number };
}

export interface CommitWatch {
  stepped(node: number, before: NodeState, after: NodeState): void;
  /** The highest index that any node has applied, by group. */
  readonly applied: ReadonlyMap<number, number>;
}

/** @param tinyWindow the `retryWindow`, if a step may apply more writes than it has. The reference model then gives their outcomes. */
export function watchCommits(
  onCommit: (commit: Commit) => void,
  nowUs: () => number,
  tinyWindow?: number,
): CommitWatch {
  const references: Reference[] = [];
  // A range moves from one reference to another.
  const cluster = createCluster(0, references);
  const applied = new Map<number, number>();
  /** The newest write of each row (a part of a record that is stored under its own key), by the key of the entity and then of the row. */
  const rows = new Map<string, Map<string, RowWrite>>();
  const digests = new Map<string, number>();
  const proposedAtUs = new Map<string, number>();
  return {
    applied,
    stepped(node, before, after) {
      radixForEach(after.groups, (now, group) => {
        const earlier = radixGet(before.groups, group) ?? now;
        const { partition, raft } = now;
        for (
          let index = earlier.raft.log.lastIndex + 1;
          raft.role === 'leader' && index <= raft.log.lastIndex;
          index += 1
        )
          proposedAtUs.set(`${group}/${index}`, nowUs());
        if (partition === earlier.partition) return;
        const place = `index ${partition.applied} of group ${group}`;
        if ((digests.get(place) ?? partition.digest) !== partition.digest) {
          throw new PropertyBroken('replicas converge', `node ${node} differs from another node at ${place}`);
        }
        digests.set(place, partition.digest);
        for (let index = (applied.get(group) ?? 0) + 1; index <= partition.applied; index += 1) {
          applied.set(group, index);
          const entry = entryIn(earlier, now, index);
          const reference =
            tinyWindow === undefined
              ? undefined
              : (references[group] ??= createReference(group, true, cluster));
          if (reference !== undefined) execute(reference, entry, tinyWindow as number);
          const outcomeOf = (requestId: RequestId): Outcome | undefined => {
            if (reference === undefined) {
              const retry = findRetry(partition.retries, requestId);
              return retry?.index === index ? retry.outcome : undefined;
            }
            const effect = effectFor(reference.effects[index], requestId);
            return effect?.first === index ? effect.outcome : undefined;
          };
          for (const commit of commitsOf(entry, outcomeOf, group, index, rows))
            onCommit({ ...commit, proposedAtUs: proposedAtUs.get(`${group}/${index}`) ?? nowUs() });
        }
      });
    },
  };
}

/** The entry that a step has applied; undefined for one without a command. */
function entryIn(earlier: GroupState, now: GroupState, index: number): LogEntry | undefined {
  // A snapshot may have compacted the entry away in this same step. Then take it from the log before the step.
  const { log } = (index > now.raft.log.baseIndex ? now : earlier).raft;
  if (index > log.lastIndex) return undefined;
  const { payload } = entryAt(log, logIndex(index));
  return payload.length === 0 ? undefined : valueOf(decodeEntry(payload));
}

function* commitsOf(
  applied: LogEntry | undefined,
  outcomeOf: (requestId: RequestId) => Outcome | undefined,
  group: number,
  index: number,
  rows: Map<string, Map<string, RowWrite>>,
): Generator<Omit<Commit, 'proposedAtUs'>> {
  if (applied === undefined) return;
  for (const { operation, requestId, rows: written = [] } of namedIn(applied)) {
    if (operation?.type !== 'Set' || requestId === undefined) continue;
    const { key, value } = operation;
    if (value === null || !isEntityKey(key)) continue;
    const outcome = outcomeOf(requestId);
    if (outcome === undefined || outcome.family !== undefined || outcome.code !== KeyValueCode.set) continue;
    const own = rows.get(key) ?? new Map<string, RowWrite>();
    for (const row of written) if (!isReplyKey(row.key)) rows.set(key, own.set(row.key, row));
    const { record } = joinRecord(valueOf(decodeEntityRecord(value)), own.values());
    const entry = { group, index, timeMs: outcome.lastModified.wall };
    const hasKey = written.some((row) => isReplyKey(row.key) && row.value !== null);
    yield { key, requestId, revision: outcome.revision, value, record, entry, hasKey };
  }
}

function valueOf<Value>(decoded: Decoded<Value>): Value {
  if (!decoded.ok) throw new PropertyBroken('committed entries can be read', decoded.reason);
  return decoded.value;
}
