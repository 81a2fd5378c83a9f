/**
 * Little free space on disks: a leader whose disk has less than `minFreeDiskBytes` free refuses operations that add data. It goes on
 * with reads and with operations that delete, release or extend something.
 *
 * The rules go by what the hosts told their nodes, and not by what the nodes remember of it.
 */

import { radixFirstDifference, radixGet } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEvent } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Operation, Outcome } from '../../../core/operations/command.js';
import { ROSTER_KEY } from '../../../core/placement/roster.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { PropertyBroken } from '../../world/world.js';
import type { ThreadStep } from '../threads/machine.js';
import type { NodeObserver } from './node-observer.js';
import type { Raft } from './raft/group-history.js';
import { isErrored } from './reference.js';
import { operationsIn } from '../../../core/operations/joined-writes.js';
import { RETENTION_POLICIES_KEY } from '../../../core/operations/hold-command.js';
import { namedIn } from '../../../core/operations/log-entry.js';

export interface SpaceRules {
  /** The same observer, with these rules beside it. It sees nodes, and not members. */
  watch(observer: NodeObserver): NodeObserver;
  /** Whether the disk of the node whose turn it is had little free space at any time in this turn. */
  isLow(): boolean;
}

/** @param taken where nodes have threads: what the thread whose turn it is has done. */
export function createSpaceRules(minFreeDiskBytes: number, taken?: () => ThreadStep): SpaceRules {
  /** Nodes whose disks have little free space, by the last word of their hosts. */
  const low = new Set<number>();
  /** Whether that was so, and whether it was otherwise, at any time in the present turn. */
  let wasLow = false;
  let wasWell = false;

  const hear = (node: NodeId, events: readonly NodeEvent[]): void => {
    wasLow = low.has(node);
    wasWell = !wasLow;
    for (const event of events) {
      if (event.type !== 'RequestReceived' || !('admin' in event.request)) continue;
      const { admin } = event.request;
      if (admin.type !== 'ReportSpace') continue;
      const isLow = admin.freeBytes < minFreeDiskBytes;
      wasLow ||= isLow;
      wasWell ||= !isLow;
      if (isLow) low.add(node);
      else low.delete(node);
    }
  };

  /** A worker must know what its main thread knew when it sent the newest post that has arrived. */
  const channels: { isLow: boolean; readonly posts: boolean[] }[][] = [];
  const hearThread = (node: NodeId, { thread, received, sent }: ThreadStep): void => {
    const channelTo = (worker: number): (typeof channels)[number][number] =>
      ((channels[node] ??= [])[worker] ??= { isLow: false, posts: [] });
    if (thread === MAIN_THREAD) {
      for (const { worker } of sent) channelTo(worker).posts.push(low.has(node));
      return;
    }
    const channel = channelTo(thread);
    const known = [channel.isLow, ...channel.posts.splice(0, received.length)];
    channel.isLow = known.at(-1) === true;
    wasLow = known.includes(true);
    wasWell = known.includes(false);
  };

  return {
    isLow: () => wasLow,
    watch: (observer) => ({
      ...observer,
      started(node, boot, step, version) {
        wasLow = false;
        low.delete(node);
        channels[node] = [];
        observer.started(node, boot, step, version);
      },
      stepped(node, before, turn, step, bent) {
        hear(node, turn.events);
        if (taken !== undefined) hearThread(node, taken());
        if (!wasWell) checkProposals(node, before, step.state);
        observer.stepped(node, before, turn, step, bent);
      },
    }),
  };
}

/** No leader on this node has put new data into its log. */
function checkProposals(node: NodeId, before: NodeState, after: NodeState): void {
  let id = radixFirstDifference(before.groups, after.groups, 0);
  for (; id !== undefined; id = radixFirstDifference(before.groups, after.groups, id + 1)) {
    const known = radixGet(before.groups, id)?.raft;
    const raft = radixGet(after.groups, id)?.raft;
    if (known === undefined || raft === undefined) continue;
    const taken = proposedIn(known, raft).find(addsData);
    if (taken === undefined) continue;
    throw new PropertyBroken(
      'no new data on a disk with little free space',
      `group ${id}: its leader, node ${node}, takes ${taken.type}, but its disk has less than minFreeDiskBytes free`,
    );
  }
}

/** What a leader has proposed in a turn. */
function proposedIn(before: Raft, { role, term, log }: Raft): readonly Operation[] {
  const operations: Operation[] = [];
  if (role !== 'leader' || before.log === log) return operations;
  for (let index = before.log.lastIndex + 1; index <= log.lastIndex; index += 1) {
    const entry = radixGet(log.entries, index);
    // What others proposed was for them to refuse.
    if (entry === undefined || entry.term !== term || entry.payload.length === 0) continue;
    const decoded = decodeEntry(entry.payload);
    if (decoded.ok) operations.push(...operationsIn(namedIn(decoded.value)));
  }
  return operations;
}

/** Whether an operation adds data for a client. A change of the roster does not, and a policy is needed to free the disk. */
function addsData(operation: Operation): boolean {
  switch (operation.type) {
    case 'Set':
      return operation.key !== ROSTER_KEY && operation.key !== RETENTION_POLICIES_KEY;
    case 'AcquireLock':
    case 'AcquireHold':
    case 'CreateSequence':
    case 'UpdateSequence':
      return true;
    case 'Prepare':
    case 'CommitAtOnce':
      return operation.writes.some(({ type }) => type === 'Set');
    default:
      return false;
  }
}

/** Whether this is how an operation is refused for want of space. Only operations that add data may be. */
export function isRefusedForSpace(operation: Operation, told: Outcome): boolean {
  return addsData(operation) && isErrored(told);
}

/** The index at which a leader's log holds a request that it has not applied yet; undefined for none. */
export function placeInLog(
  { log }: Raft,
  applied: number,
  requestId: string | undefined,
): number | undefined {
  for (let index = Math.max(applied, log.baseIndex) + 1; index <= log.lastIndex; index += 1) {
    const payload = radixGet(log.entries, index)?.payload;
    const decoded = payload === undefined || payload.length === 0 ? undefined : decodeEntry(payload);
    if (decoded?.ok !== true || requestId === undefined) continue;
    const requests = [decoded.value, ...namedIn(decoded.value)];
    if (requests.some((request) => request.requestId === requestId)) return index;
  }
  return undefined;
}
