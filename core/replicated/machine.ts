/** A user's state machine on one Raft group, as a machine for any host. All events of a turn share one write. */

import { emptyFifo } from '../collections/fifo.js';
import { emptyOrderedMap } from '../collections/ordered-map.js';
import { detourTo } from '../health/detours.js';
import { assert } from '../machine/assert.js';
import type { Boot, HostEvent, InspectedTurn, Machine, Step } from '../machine/machine.js';
import type { Supervise } from '../machine/supervision.js';
import {
  groupId,
  monotonicMs,
  NO_NODE,
  writeNumber,
  type NodeId,
  type WriteNumber,
} from '../machine/units.js';
import { membersOf } from '../raft/configuration.js';
import { DEFAULT_RAFT_OPTIONS } from '../raft/defaults.js';
import { writesCompleted } from '../raft/durability.js';
import { newestPause } from '../raft/pause.js';
import { nextDeadline, restoreRaft } from '../raft/state.js';
import { closeReads, closeTurn, receive, tick } from '../raft/step.js';
import { drawElectionTimeout, openTurn } from '../raft/turn.js';
import { endTransfers, offerSnapshot, partReceived, partWanted, snapshotOffered } from './catch-up.js';
import { codeAt, type Code } from './code.js';
import { bytesOf, digestOf } from './contents.js';
import { bodyFor, joinCluster, noteStranger, tryFounding, withholdsConsent } from './founding.js';
import type { HostFacts } from './host-facts.js';
import { hasFeature, replicaOf } from './leading.js';
import { MAX_STATE_BYTES } from './limits.js';
import { allowForLongTurn, busyMsOf } from './long-turns.js';
import { followRoster } from './members.js';
import { endMigration } from './migration.js';
import { checkReplay } from './migrations/check-replay.js';
import { excuseLinks, probed, probeIfDue } from './node-health.js';
import {
  advanceOwnMark,
  checkOwnFolder,
  dropOlderCopy,
  firstMarks,
  isOutdated,
  marksFor,
  noteMarks,
  saveMarks,
} from './older-copy.js';
import { nextTurnAt, proposeResults } from './proposing.js';
import type { Answer, Request } from './protocol.js';
import { serveWatches } from './reads.js';
import { put, restoreOwnRecords, type Stored } from './records.js';
import {
  answerReads,
  answerReceived,
  applyCommitted,
  giveUpProposals,
  giveUpRequests,
  requestReceived,
  serve,
} from './requests.js';
import { SIDE_SHARE } from './room.js';
import { newMemberId, nodeOf, type RosterMember } from './roster.js';
import { checkShape } from './shape.js';
import { advanceSnapshot } from './snapshots.js';
import {
  post,
  type Effect,
  type Message,
  type ReplicatedState,
  type Tuning,
  type Unsent,
  type Work,
} from './state.js';
import type { BatchTimes, Interrupted } from './time-limits.js';

export type ReplicatedMachine = Machine<ReplicatedState, Message, Request, Answer, Stored>;

export interface ReplicatedNode {
  readonly code: Code;
  readonly node: number;
  /** The nodes with which the cluster begins, in ascending order. A node that joins later has none. */
  readonly founders: readonly RosterMember[];
  readonly tuning?: Partial<Tuning>;
  readonly host: HostFacts;
  /** Each step gives the calls of the user's code as its `notices`. */
  readonly isObserved?: boolean;
  /** Without it, code that never returns stops the node. */
  readonly supervisorOf?: ((times: BatchTimes) => Supervise) | undefined;
  /** For the simulator: timers run this much faster. */
  readonly timeScale?: number;
}

export interface ReplicatedStep extends Step<ReplicatedState, Effect>, Interrupted {
  /** The times that reads have used. */
  readonly readTimes?: readonly number[];
}

const DEFAULT_TUNING: Tuning = {
  ...DEFAULT_RAFT_OPTIONS,
  maxKeepBytes: MAX_STATE_BYTES / 2,
  snapshotAfterBytes: 4 << 20,
  keepEntries: 64,
  partBytes: 256 << 10,
  maxSessionBytes: 32 << 20,
  acceptsOtherState: false,
};

type AnyTurn = InspectedTurn<HostEvent<Message, Request, Stored>> & Interrupted;

/** Its `start` and `step` throw `MissingCode` if the data needs another version of the code. */
export function createReplicatedMachine(options: ReplicatedNode): ReplicatedMachine {
  return { start: (boot) => start(options, boot), step: (state, turn) => step(options, state, turn) };
}

function start(
  options: ReplicatedNode,
  { now, entropy, incarnation, stored }: Boot<Stored>,
): Step<ReplicatedState, Effect> {
  const heapBytes = options.host.heap.limitBytes;
  const maxKeepBytes = Math.min(DEFAULT_TUNING.maxKeepBytes, Math.floor(SIDE_SHARE * heapBytes));
  const tuning = { ...DEFAULT_TUNING, maxKeepBytes, ...options.tuning };
  const found = restoreOwnRecords(stored);
  const { self, applied, image, nextRecord, nextGeneration, cleanUp } = found;
  const member = self?.member ?? newMemberId(options.node, incarnation, entropy);
  if (image.snapshot !== undefined) codeAt(options.code, image.snapshot.state.version);
  const state: ReplicatedState = {
    tuning,
    founders: options.founders,
    host: options.host,
    run: incarnation,
    startedAt: now.monotonic,
    cluster: self?.cluster ?? 0,
    marks: firstMarks(member, incarnation, found),
    heard: {},
    raft: restoreRaft(
      { group: groupId(1), self: member, voters: [] },
      image,
      now.monotonic,
      drawElectionTimeout(tuning.electionTimeoutMs, entropy),
    ),
    replica: image.snapshot?.state,
    applied: image.snapshot?.index ?? 0,
    digest: 0,
    proposed: emptyFifo(),
    reads: emptyOrderedMap(),
    lastRead: 0,
    forwarded: emptyOrderedMap(),
    logBytes: 0,
    writing: undefined,
    receiving: undefined,
    sending: [],
    storedApplied: applied?.index ?? 0,
    nextRecord,
    nextGeneration,
    lastWrite: 0,
    durableWrite: 0,
    selfWrite: 0,
    unsent: [],
    timerAt: undefined,
    pause: undefined,
  };
  const work = open(options, state, { now, entropy, events: [] });
  work.changes.push(...cleanUp);
  if (self === undefined) joinCluster(work, 0);
  applyCommitted(work);
  if (applied?.index === work.state.applied) checkReplay(work, applied.digest);
  return close(work, undefined, true);
}

function open(
  { code, node, isObserved, supervisorOf, timeScale = 1 }: ReplicatedNode,
  before: ReplicatedState,
  { now, entropy, bend, copyForDebugger, interruptions }: AnyTurn,
): Work {
  const state = { ...before };
  state.pause = newestPause(before.pause, before.timerAt, now.monotonic, before.tuning);
  return {
    code,
    node,
    isForDebugger: copyForDebugger !== undefined,
    calls: isObserved === true ? [] : undefined,
    state,
    group: openTurn(before.raft, {
      options: before.tuning,
      now: now.monotonic,
      entropy,
      write: writeNumber(before.lastWrite + 1),
      pause: state.pause,
      cannotLead: (before.replica?.differsSince ?? 0) > 0 && !before.tuning.acceptsOtherState,
      reluctant: before.health?.isAvoided === true,
      bend,
    }),
    now,
    changes: [],
    outgoing: [],
    effects: [],
    staleReads: [],
    answeredBytes: 0,
    limiter: {
      electionTimeoutMs: before.tuning.electionTimeoutMs,
      leastLimitMs: before.host.leastLimitMs,
      isLenient: before.replica?.service?.isLenient ?? true,
      stateBytes: before.replica === undefined ? 0 : bytesOf(before.replica.contents),
      supervisorOf,
      given: interruptions,
      noted: undefined,
    },
    timeScale,
    readTimes: [],
  };
}

function step(
  options: ReplicatedNode,
  before: ReplicatedState,
  turn: AnyTurn,
): Step<ReplicatedState, Effect> {
  const work = open(options, before, turn);
  for (const event of turn.events)
    if (event.type === 'MessageReceived' && event.message.isToPassOn !== true)
      checkOwnFolder(work, event.message);
  let hasTimerFired = false;
  for (const event of turn.events) {
    if (event.type === 'WriteFailed')
      return { state: before, effects: [{ type: 'Halt', reason: event.reason }] };
    if (event.type === 'MessageReceived') messageReceived(work, event.message);
    else if (event.type === 'RequestReceived') requestReceived(work, event.token, event.request);
    else if (event.type === 'TimerFired') hasTimerFired = true;
    else if (event.type === 'WriteCompleted') writeCompleted(work, event.write);
  }
  allowForLongTurn(work);
  if (hasTimerFired) {
    tick(work.group);
    probeIfDue(work);
  }
  return close(work, before, hasTimerFired);
}

/** Every vote and answer waits for this number. A report covers all earlier writes, so a late one changes nothing. */
function writeCompleted({ state, group }: Work, write: WriteNumber): void {
  assert(
    write <= state.lastWrite,
    () => `the host reports write ${write} durable, but only ${state.lastWrite} were issued`,
  );
  state.durableWrite = Math.max(state.durableWrite, write);
  advanceOwnMark(state);
  writesCompleted(group, write);
}

function messageReceived(work: Work, message: Message): void {
  const { state, group } = work;
  const { cluster, from, to, busyMs, body } = message;
  if (message.isToPassOn === true) return passOn(work, message);
  if (noteStranger(work, message))
    return body.type === 'Identity' ? undefined : post(work, from, { type: 'Identity' });
  if (isOutdated(work, message)) return post(work, from, { type: 'Identity' });
  noteSender(work, message);
  if (body.type === 'Identity' || withholdsConsent(work, message)) return;
  if (
    body.type === 'Identify' ||
    to !== group.raft.self ||
    (state.cluster !== 0 && cluster !== state.cluster)
  )
    return post(work, from, { type: 'Identity' });
  if (state.cluster === 0) joinCluster(work, cluster);
  dropOlderCopy(work);
  noteMarks(work, message);
  if (busyMs !== undefined) excuseLinks(work, [from], busyMs);
  if (from === group.raft.leader) compareWithLeader(work, message);
  if (body.type === 'OfferSnapshot') snapshotOffered(work, from, body);
  else if (body.type === 'WantPart') partWanted(work, from, body);
  else if (body.type === 'Part') partReceived(work, from, body);
  else if (body.type === 'Probe') probed(work, from, body.probe);
  else if (body.type === 'Forward') serve(work, body.asker, body.request);
  else if (body.type === 'Answer') answerReceived(work, body.asker, body.answer);
  else receive(group, from, body);
}

function noteSender({ state, now }: Work, message: Message): void {
  const { cluster, from, to, version, wall, heap, diskFullAtBytes, founders, busyMs } = message;
  // A late message from before the sender joined must not hide that it has.
  if (cluster !== 0 || state.heard[nodeOf(from)]?.from !== from || state.heard[nodeOf(from)]?.cluster === 0)
    state.heard = {
      ...state.heard,
      [nodeOf(from)]: {
        cluster,
        from,
        to,
        version,
        wall,
        heap,
        ...(diskFullAtBytes !== undefined && { diskFullAtBytes }),
        ...(founders !== undefined && { founders }),
        ...(busyMs && { busyMs }),
        at: now.monotonic,
      },
    };
}

/** Under load the indexes seldom meet, and the entries carry this comparison (`results.ts`). */
function compareWithLeader({ state }: Work, { applied, digest }: Message): void {
  if (applied !== state.applied || state.replica === undefined) return;
  const differsSince = digest === state.digest ? 0 : state.replica.differsSince || applied;
  if (differsSince !== state.replica.differsSince) state.replica = { ...state.replica, differsSince };
}

function passOn({ state, node, effects }: Work, { isToPassOn: _, ...message }: Message): void {
  const to = nodeOf(message.to);
  if (message.cluster === state.cluster && to !== node)
    effects.push({ type: 'Send', to, messages: [message] });
}

/** @param before undefined at the start. */
function close(work: Work, before: ReplicatedState | undefined, hasTimerFired: boolean): ReplicatedStep {
  const { state, effects, calls, limiter, readTimes } = work;
  if (state.cluster === 0) tryFounding(work, hasTimerFired);
  const { raft } = work.group;
  if (hasTimerFired && raft.role === 'leader') {
    applyCommitted(work);
    followRoster(work, replicaOf(work));
  }
  closeReads(work.group);
  applyCommitted(work);
  if (state.replica !== undefined && state.replica.service?.shape !== before?.replica?.service?.shape)
    checkShape(work.code, state.replica);
  answerReads(work);
  giveUpProposals(work);
  if (raft.role === 'leader') {
    proposeResults(work);
    serveWatches(work);
  }
  endMigration(work);
  const hasLeaderChanged = before?.raft.leader !== NO_NODE && before?.raft.leader !== raft.leader;
  if (hasTimerFired || hasLeaderChanged) giveUpRequests(work, hasLeaderChanged);
  endTransfers(work);
  advanceSnapshot(work);
  if (state.replica !== undefined && state.replica !== before?.replica)
    state.digest = digestOf(state.replica.contents);
  persist(work, hasTimerFired);
  sendDurable(work);
  setTimer(work, hasTimerFired);
  return {
    state: Object.assign(state, { raft }),
    effects,
    ...(calls !== undefined && calls.length > 0 && { notices: calls }),
    ...(readTimes.length > 0 && { readTimes }),
    ...(limiter.noted && { interruptions: limiter.noted }),
  };
}

function persist(work: Work, hasTimerFired: boolean): void {
  const { state, group, changes, effects } = work;
  const { hardState, append } = closeTurn(group) ?? {};
  if (hardState !== undefined) changes.push(put({ type: 'Vote', ...hardState }));
  if (append !== undefined) changes.push(put({ type: 'Log', number: state.nextRecord++, ...append }));
  if (state.applied > state.storedApplied && (changes.length > 0 || hasTimerFired)) {
    changes.push(put({ type: 'Applied', index: state.applied, digest: state.digest }));
    state.storedApplied = state.applied;
  }
  saveMarks(work, hasTimerFired);
  if (changes.length === 0) return;
  state.lastWrite = group.context.write;
  effects.push({ type: 'Persist', write: group.context.write, changes });
}

function sendDurable(work: Work): void {
  const { state, group, code, now } = work;
  for (const { to, message, after } of group.outgoing) {
    if (message.type === 'InstallSnapshot') offerSnapshot(work, to, message);
    else post(work, to, message, after);
  }
  const frames = new Map<NodeId, Message[]>();
  const unsent: Unsent[] = [];
  const busyMs = busyMsOf(work);
  const diskFullAtBytes = state.host.diskFullAtBytes;
  const founders = hasFeature(work, 'reportedFounders') ? state.founders.length : 0;
  if (busyMs !== undefined) excuseLinks(work, membersOf(group.raft.config), busyMs);
  for (const each of [...state.unsent, ...work.outgoing]) {
    const { to, after } = each;
    const body = bodyFor(state, each);
    if (Math.max(after, state.selfWrite) > state.durableWrite) unsent.push(each);
    else if (nodeOf(to) !== work.node) {
      const via = body.type === 'Probe' ? undefined : detourTo(state.health, to);
      const frame = frames.get(nodeOf(via ?? to)) ?? [];
      frame.push({
        cluster: state.cluster,
        from: group.raft.self,
        to,
        version: code.version,
        wall: now.wall,
        applied: state.applied,
        digest: state.digest,
        heap: state.host.heap,
        ...(diskFullAtBytes !== undefined && { diskFullAtBytes }),
        ...(founders > 0 && { founders }),
        ...(busyMs && { busyMs }),
        marks: marksFor(work, to, body),
        ...(via !== undefined && { isToPassOn: true }),
        body,
      });
      frames.set(nodeOf(via ?? to), frame);
    }
  }
  state.unsent = unsent;
  for (const [to, messages] of frames) work.effects.push({ type: 'Send', to, messages });
}

/** A timer that is set for too early a time stays, because each message of the leader moves a follower's deadline. */
function setTimer(work: Work, hasTimerFired: boolean): void {
  const { state, group, now, effects } = work;
  const ofRaft =
    (state.cluster === 0 ? undefined : nextDeadline(group.raft)) ??
    monotonicMs(now.monotonic + state.tuning.heartbeatIntervalMs);
  const at = monotonicMs(Math.min(ofRaft, nextTurnAt(work), state.health?.probeAt ?? Infinity));
  if (!hasTimerFired && state.timerAt !== undefined && state.timerAt <= at) return;
  state.timerAt = at;
  effects.push({ type: 'SetTimer', at });
}
