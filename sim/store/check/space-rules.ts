/**
 * The rules for low disk space. A leader whose disk has less than `minFreeDiskBytes` free refuses operations that add data. It
 * still serves reads, and operations that delete, release or extend something, and the work that entities have admitted.
 *
 * The rules use the hosts' reports to their nodes, and not the nodes' own record of them.
 */

import { radixFirstDifference, radixGet } from '../../../core/collections/radix-array.js';
import { dataCodec } from '../../../core/data/codec.js';
import type { NodeId } from '../../../core/machine/units.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEvent } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Operation, Outcome } from '../../../core/operations/command.js';
import { isEntityKey } from '../../../core/operations/entity-command.js';
import { ROSTER_KEY } from '../../../core/placement/roster.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { PropertyBroken } from '../../world/state.js';
import type { ThreadStep } from '../threads/machine.js';
import type { NodeObserver } from './node-observer.js';
import type { Raft } from './raft/group-history.js';
import { isErrored } from './reference.js';
import { operationsIn } from '../../../core/operations/joined-writes.js';
import { RETENTION_POLICIES_KEY } from '../../../core/operations/hold-command.js';
import { namedIn } from '../../../core/operations/log-entry.js';

export interface SpaceRules {
  /** Adds these rules to an observer. It sees node ids, and not member ids. */
  watch(observer: NodeObserver): NodeObserver;
  /** Whether the disk of the node whose turn it is had little free space at any time in this turn. */
  isLow(): boolean;
}

/** @param taken for nodes with threads: the step of the thread whose turn it is. */
export function createSpaceRules(minFreeDiskBytes: number, taken?: () => ThreadStep): SpaceRules {
  /** The nodes whose hosts last reported little free space. */
  const low = new Set<number>();
  /** `wasLow`: whether disk space was low at any time in the current turn. `wasWell`: whether it was sufficient at any time in it. */
  let wasLow = false;
  let wasWell = false;

  const hear = (node: NodeId, events: readonly NodeEvent[]): void => {
    wasLow = low.has(node);
    wasWell = !wasLow;
    for (const event of events) {
      if (event.type !== 'RequestReceived' || !('admin' in event.request)) continue;
      const { admin } = event.request;
      if (admin.type !== 'ReportSpace') continue;
      const isLow = admin.freeBytes < minFreeDiskBytes && admin.totalBytes >= 4 * minFreeDiskBytes;
      wasLow ||= isLow;
      wasWell ||= !isLow;
      if (isLow) low.add(node);
      else low.delete(node);
    }
  };

  /**
   * By node and worker thread: whether the worker must know that disk space is low. `posts` has what the main thread knew when it
   * sent each message that is still in flight to the worker.
   */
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

/** Checks that no leader on this node has appended new data to its log. */
export function checkProposals(
  node: NodeId,
  before: NodeState,
  after: NodeState,
  full: 'disk' | 'heap' = 'disk',
): void {
  let id = radixFirstDifference(before.groups, after.groups, 0);
  for (; id !== undefined; id = radixFirstDifference(before.groups, after.groups, id + 1)) {
    const known = radixGet(before.groups, id)?.raft;
    const raft = radixGet(after.groups, id)?.raft;
    if (known === undefined || raft === undefined) continue;
    const taken = proposedIn(known, raft).find((each) => addsData(each) && !isAdmitted(each));
    if (taken === undefined) continue;
    throw new PropertyBroken(
      full === 'disk' ? 'no new data on a disk with little free space' : 'no new data in a full heap',
      `group ${id}: its leader, node ${node}, takes ${taken.type}, but ` +
        (full === 'disk' ? 'its disk has less than minFreeDiskBytes free' : 'its heap is full'),
    );
  }
}

/** The operations that a leader has proposed in a turn. */
function proposedIn(before: Raft, { role, term, log }: Raft): readonly Operation[] {
  const operations: Operation[] = [];
  if (role !== 'leader' || before.log === log) return operations;
  for (let index = before.log.lastIndex + 1; index <= log.lastIndex; index += 1) {
    const entry = radixGet(log.entries, index);
    // Skip empty entries, and entries from earlier terms: this leader did not propose them.
    if (entry === undefined || entry.term !== term || entry.payload.length === 0) continue;
    const decoded = decodeEntry(entry.payload);
    if (decoded.ok) operations.push(...operationsIn(namedIn(decoded.value)));
  }
  return operations;
}

/**
 * Whether an operation adds data for a client, and so must be refused on a nearly full disk. Writes of the member list and of the
 * retention policies are exempt; the latter are needed to free space.
 */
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

/** Whether the operation writes the record of an entity after a timer, a result, a message of an entity, or an operator's command. */
function isAdmitted(operation: Operation): boolean {
  if (operation.type !== 'Set' || operation.value === null || !isEntityKey(operation.key)) return false;
  const record = decodeEntityRecord(operation.value);
  if (!record.ok) return false;
  const { envelope, timer, message } = record.value;
  if (envelope !== undefined || timer !== 0) return true;
  const fields = dataCodec().decode(message);
  return fields.ok && COMMANDS.some((field) => Object.hasOwn(fields.value ?? {}, field));
}

const COMMANDS = ['cancel', 'terminate', 'resume', 'accept'];

/** Whether the outcome is a refusal for lack of space. Only operations that add data may get one. */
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
