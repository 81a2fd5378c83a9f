/**
 * No configured bound is exceeded: what a node keeps, queues and sends stays within its settings (`core/settings/tuning.ts`).
 *
 * `snapshot-rules.ts`, `value-rules.ts` and `raft/state-rules.ts` check the bounds of snapshots, reads from the disk and append windows.
 * Only what a turn changed is looked at.
 */

import { limitsOf, type InternalLimits } from '../../../core/settings/internal-limits.js';
import { NODE_TUNING, type NodeTuning } from '../../../core/settings/tuning.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { logIndex } from '../../../core/machine/units.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { entryAt } from '../../../core/raft/log.js';
import { PropertyBroken } from '../../world/state.js';
import { checkEntityMemory } from './entity-memory-rules.js';
import {
  checkEphemeralMemory,
  checkGroupMemory,
  checkNodeMemory,
  checkReadMemory,
  type Shares,
} from './memory-rules.js';
import { inherited, type ThreadTurn } from './thread-turn.js';

const BOUNDS = [
  'maxAppendBytes',
  'maxUncommittedBytes',
  'maxOpenReads',
  'maxWaitingReservations',
  'maxBlockedOperations',
  'maxRequests',
  'maxAdminRequests',
  'maxSessions',
  'maxScripts',
  'maxWaitingHolds',
  'maxConcurrentSessions',
  'maxConcurrentScripts',
  'maxQueuedAdmissions',
] as const;

type Bound = (typeof BOUNDS)[number];

/** The same fields as in `NodeOptions`. An absent one has its default. */
export type Bounds = Partial<Pick<NodeTuning, Bound | 'expirySweepMs'>> & {
  readonly partitions?: number;
  /** @internal */
  readonly limits?: Partial<InternalLimits>;
  /** @internal */
  readonly ephemeralBytes?: number;
  /** Set by `boundsOf`. @internal */
  readonly shares?: Shares;
};

const PROPERTY = 'configured bounds are kept';

/** Copies all bounds into an object with a fixed order of fields. */
export function boundsOf(given: Bounds): Bounds {
  const shares = {
    ...limitsOf(given),
    partitions: given.partitions ?? 1,
    ephemeralBytes: given.ephemeralBytes,
  };
  return {
    ...Object.fromEntries(BOUNDS.map((name) => [name, given[name] ?? NODE_TUNING[name].default])),
    expirySweepMs: given.expirySweepMs ?? NODE_TUNING.expirySweepMs.default,
    shares,
  };
}

function isWithin(bounds: Bounds, name: Bound, count: number): boolean {
  return count === 0 || count <= (bounds[name] ?? NODE_TUNING[name].default);
}

function atMost(bounds: Bounds, name: Bound, count: number, where: () => string): void {
  if (isWithin(bounds, name, count)) return;
  throw new PropertyBroken(PROPERTY, `${where()}: ${count}, but ${name} is ${bounds[name]}`);
}

/** This runs many times in every step, so it takes a string instead of a closure. */
function atMostOn(node: number, bounds: Bounds, name: Bound, count: number, what: string): void {
  if (isWithin(bounds, name, count)) return;
  throw new PropertyBroken(PROPERTY, `${what} node ${node}: ${count}, but ${name} is ${bounds[name]}`);
}

export function checkNodeBounds(
  node: number,
  before: NodeState | undefined,
  after: NodeState,
  bounds: Bounds,
  nowMs: number,
  thread?: ThreadTurn,
): void {
  const { membership, coordination, scripts, acquiredHolds } = after;
  if (bounds.shares !== undefined) checkNodeMemory(node, before, after, bounds.shares);
  // Each thread counts its own reads (`thread-rules.ts`).
  if (bounds.shares !== undefined && thread === undefined) {
    checkReadMemory(node, before, after, bounds.shares);
    checkEphemeralMemory(node, before, after, bounds.shares);
    checkEntityMemory(node, before, after, bounds.shares, nowMs + 2 * (bounds.expirySweepMs ?? 0));
  }
  if (thread === undefined || after.openReads > inheritedReads(thread))
    atMostOn(node, bounds, 'maxOpenReads', after.openReads, 'open reads of');
  atMostOn(node, bounds, 'maxRequests', after.requestCount, 'requests of clients on');
  atMostOn(node, bounds, 'maxAdminRequests', membership.tasks.length, 'administrative requests on');
  atMostOn(node, bounds, 'maxSessions', coordination?.sessionCount ?? 0, 'sessions of');
  atMostOn(node, bounds, 'maxScripts', scripts?.count ?? 0, 'scripts on');
  atMostOn(node, bounds, 'maxWaitingHolds', acquiredHolds?.length ?? 0, 'holds that wait on');
  if (coordination !== undefined && coordination.admission !== before?.coordination?.admission)
    checkAdmission(node, bounds, 'maxConcurrentSessions', coordination.admission);
  if (scripts !== undefined && scripts.admission !== before?.scripts?.admission)
    checkAdmission(node, bounds, 'maxConcurrentScripts', scripts.admission);
}

function inheritedReads(thread: ThreadTurn): number {
  return inherited(
    thread,
    ({ openReads }) => openReads,
    ({ group }) => group.paging?.waits.length ?? 0,
  );
}

function checkAdmission(
  node: number,
  bounds: Bounds,
  name: Bound,
  { open, queue }: { readonly open: number; readonly queue: readonly unknown[] },
): void {
  // 0 means no limit.
  if ((bounds[name] ?? 0) > 0) atMostOn(node, bounds, name, open, 'transactions under way on');
  atMostOn(node, bounds, 'maxQueuedAdmissions', queue.length, 'transactions that wait on');
}

export function checkGroupBounds(before: GroupState | undefined, after: GroupState, bounds: Bounds): void {
  const { raft, keyValues, sequences } = after;
  if (bounds.shares !== undefined) checkGroupMemory(before, after, bounds.shares);
  const where = (what: string) => () => `${what} of group ${raft.group} on node ${raft.self}`;
  const { maxUncommittedBytes = NODE_TUNING.maxUncommittedBytes.default } = bounds;
  // A single proposal may exceed `maxUncommittedBytes`.
  if (raft.uncommittedBytes > maxUncommittedBytes && !isOneProposal(after)) {
    atMost(bounds, 'maxUncommittedBytes', raft.uncommittedBytes, where('uncommitted bytes'));
  }
  if (keyValues !== undefined && keyValues !== before?.keyValues) {
    const waiting = keyValues.waiting?.placeOf.size ?? 0;
    atMost(bounds, 'maxBlockedOperations', waiting, where('operations that wait for transactions'));
  }
  for (const tables of [keyValues?.locks, after.locks?.locks])
    for (const table of [tables?.persistent, tables?.ephemeral])
      if (table?.kept !== undefined)
        atMost(bounds, 'maxBlockedOperations', table.kept.count, where('requests that wait for locks'));
  if (sequences === undefined || sequences === before?.sequences) return;
  mapForEach(sequences, (name, { queued }) => {
    atMost(bounds, 'maxWaitingReservations', queued, where(`waiting reservations of sequence ${name}`));
    return true;
  });
}

function isOneProposal({ raft }: GroupState): boolean {
  for (let index = raft.commit + 1; index <= raft.log.lastIndex; index += 1) {
    if (entryAt(raft.log, logIndex(index)).payload.length === raft.uncommittedBytes) return true;
  }
  return false;
}

export function checkMessageBounds(node: number, message: NodeMessage, bounds: Bounds): void {
  if (message.type !== 'Group' || message.message.type !== 'Append') return;
  const { entries } = message.message;
  // An append with a single entry may exceed `maxAppendBytes`.
  if (entries.length < 2) return;
  let bytes = 0;
  for (const { payload } of entries) bytes += payload.length;
  atMost(
    bounds,
    'maxAppendBytes',
    bytes,
    () => `bytes of an append of group ${message.group} from node ${node}`,
  );
}
