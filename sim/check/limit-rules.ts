/**
 * No configured bound is exceeded: what a node keeps, queues and sends stays within its settings (`core/actors/tuning.ts`).
 *
 * `snapshot-rules.ts`, `value-rules.ts` and `raft/state-rules.ts` check the bounds of snapshots, reads from the disk and append windows.
 * Only what a turn changed is looked at.
 */

import {
  logIndex,
  mapForEach,
  entryAt,
  NODE_TUNING,
  type GroupState,
  type NodeMessage,
  type NodeState,
  type NodeTuning,
} from '../../core/index.js';
import { PropertyBroken } from '../world/world.js';

type Bound =
  | 'maxAppendBytes'
  | 'maxUncommittedBytes'
  | 'maxOpenReads'
  | 'maxWaitingReservations'
  | 'maxBlockedOperations'
  | 'maxRequests'
  | 'maxAdminRequests'
  | 'maxSessions'
  | 'maxScripts'
  | 'maxWaitingHolds'
  | 'maxConcurrentSessions'
  | 'maxConcurrentScripts'
  | 'maxQueuedAdmissions';

/** The same fields as in `NodeOptions`; scenarios that are older than a setting lack it, and nodes then have its default. */
export type Bounds = Partial<Pick<NodeTuning, Bound>>;

const PROPERTY = 'configured bounds are kept';

function atMost(bounds: Bounds, name: keyof Bounds, count: number, where: () => string): void {
  if (count === 0 || count <= (bounds[name] ?? NODE_TUNING[name].default)) return;
  throw new PropertyBroken(PROPERTY, `${where()}: ${count}, but ${name} is ${bounds[name]}`);
}

export function checkNodeBounds(
  node: number,
  before: NodeState | undefined,
  after: NodeState,
  bounds: Bounds,
): void {
  atMost(bounds, 'maxOpenReads', after.openReads, () => `open reads of node ${node}`);
  atMost(bounds, 'maxRequests', after.requestCount, () => `requests of clients on node ${node}`);
  const { tasks } = after.membership;
  atMost(bounds, 'maxAdminRequests', tasks.length, () => `administrative requests on node ${node}`);
  atMost(bounds, 'maxSessions', after.coordination?.sessionCount ?? 0, () => `sessions of node ${node}`);
  atMost(bounds, 'maxScripts', after.scripts?.count ?? 0, () => `scripts on node ${node}`);
  atMost(
    bounds,
    'maxWaitingHolds',
    after.acquiredHolds?.length ?? 0,
    () => `holds that wait on node ${node}`,
  );
  const ceilings = [
    ['maxConcurrentSessions', before?.coordination?.admission, after.coordination?.admission],
    ['maxConcurrentScripts', before?.scripts?.admission, after.scripts?.admission],
  ] as const;
  for (const [name, old, admission] of ceilings) {
    if (admission === undefined || admission === old) continue;
    const { open, queue } = admission;
    // 0 is for any number.
    if ((bounds[name] ?? 0) > 0) atMost(bounds, name, open, () => `transactions under way on node ${node}`);
    atMost(bounds, 'maxQueuedAdmissions', queue.length, () => `transactions that wait on node ${node}`);
  }
}

export function checkGroupBounds(before: GroupState | undefined, after: GroupState, bounds: Bounds): void {
  const { raft, keyValues, sequences } = after;
  const where = (what: string) => () => `${what} of group ${raft.group} on node ${raft.self}`;
  const { maxUncommittedBytes = NODE_TUNING.maxUncommittedBytes.default } = bounds;
  // A single proposal may be larger.
  if (raft.uncommittedBytes > maxUncommittedBytes && !isOneProposal(after)) {
    atMost(bounds, 'maxUncommittedBytes', raft.uncommittedBytes, where('uncommitted bytes'));
  }
  if (keyValues !== undefined && keyValues !== before?.keyValues) {
    const waiting = keyValues.waiting?.placeOf.size ?? 0;
    atMost(bounds, 'maxBlockedOperations', waiting, where('operations that wait for transactions'));
  }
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
  // A single entry may be larger.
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
