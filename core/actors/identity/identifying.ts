/**
 * How a node establishes its identity, and answers the questions of others about theirs. `state.ts` describes the phases.
 *
 * To create a cluster, every named voter must have answered, and all folders must be empty. The voter with the lowest id then
 * decides who the founding members are, and writes that to its disk before it announces it. So the same nodes never create two
 * separate clusters.
 */

import { listWith } from '../../collections/list.js';
import { radixForEach, radixGet } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { unreachable } from '../../machine/assert.js';
import { COLD_PREFIX } from '../../machine/machine.js';
import { NOTHING } from '../../machine/refusals.js';
import { monotonicMs, NO_NODE, type GroupId, type MonotonicMs, type NodeId } from '../../machine/units.js';
import type { NodeAnswer } from '../../messages/admin.js';
import { putCommit } from '../../messages/commit-record.js';
import type { Founder, IdentityAnswer, IdentityAsk, IdentityMessage } from '../../messages/identity.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOfNode, rosterVoters } from '../../placement/roster.js';
import type { ToIdentity } from '../../messages/to-identity.js';
import { reply, sendAtOnce, sendWhenWritten, store } from '../outbox.js';
import type { Turn } from '../turn.js';
import { uniqueId } from '../unique-id.js';
import { rosterOf } from '../views.js';
import { exceptions, isSameCluster, newestRoster } from './clusters.js';
import { enrol, isFirstFolder, isInUse } from './enrolling.js';
import { askSoon } from './peers.js';
import {
  IDENTITY_RECORD,
  isFounder,
  mayFound,
  storedIdentity,
  withProgress,
  type Identity,
  type IdentityActor,
  type Stranger,
} from './state.js';
import { describeIdentity } from './status.js';

export function receive(turn: Turn, own: IdentityActor, message: ToIdentity): void {
  switch (message.type) {
    case 'MessageReceived':
      return messageReceived(turn, own, message.from, message.message);
    case 'RosterChanged':
      return rosterChanged(turn, own);
    case 'Refuse':
      return refuse(turn, own, message.token, message.answer);
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

function messageReceived(turn: Turn, own: IdentityActor, from: NodeId, message: IdentityMessage): void {
  const { state } = own;
  // A node that does not check identities does not answer. Nor does a node that runs on another node's folder.
  if (state === undefined || state.phase === 'refused') return;
  switch (message.type) {
    case 'IdentityAsk':
      return asked(turn, own, state, from, message);
    case 'IdentityAnswer':
      return answered(turn, own, state, from, message);
    case 'ProgressNote':
      return heardProgress(turn, own, from, message.member, message.progress);
  }
}

/** Refuses a client's request, with the reason why this node takes no part in the cluster. */
function refuse(turn: Turn, own: IdentityActor, token: number, answer: NodeAnswer): void {
  const { options, published, isMuted } = turn;
  const { roster } = published.membership.state;
  const hint = `${NOTHING.doneHere}: ask another node`;
  const known = { identity: own.state, membership: { roster } };
  const described = isMuted ? describeIdentity(options, known) : undefined;
  const name = `node ${nodeOfMember(options.node)}`;
  const why =
    described !== undefined && described.reason !== ''
      ? described.reason
      : roster === undefined
        ? `${name} has not joined the cluster yet`
        : `${name} is no member of the cluster (roster version ${roster.version})`;
  reply(turn, token, { ...answer, reason: `${why}; ${hint}` });
}

// Asking the peers about this node's identity.

/** At the start, the node asks its peers for its identity, unless it can determine that alone. */
export function identityStarted(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state === undefined) return;
  // The folder's id must be on the disk before any other node hears of it. A folder that has data is not touched yet.
  if (state.phase === 'seeking' && state.isUnsaved) save(turn, own, state);
  const { foundingWaitMs } = turn.options;
  if (own.state?.phase === 'seeking' && foundingWaitMs !== undefined)
    own.state = { ...own.state, listensUntil: monotonicMs(turn.now.monotonic + foundingWaitMs) };
  decide(turn, own);
}

/**
 * Does what is due: asks the peers about this node's identity again, reports how much it has written to its disk, or stores its
 * commit indexes.
 */
function timerDue(turn: Turn, own: IdentityActor): void {
  const now = turn.now.monotonic;
  if (own.state?.listensUntil !== undefined && own.state.listensUntil <= now) {
    own.state = { ...own.state, listensUntil: undefined };
    decide(turn, own);
  }
  const { askAt, tellAt, commitAt } = own.state ?? {};
  if (askAt !== undefined && askAt <= now) askOthers(turn, own);
  if (tellAt !== undefined && tellAt <= now) reportProgress(turn, own);
  if (commitAt !== undefined && commitAt <= now) keepCommits(turn, own);
}

export function identityAlarm({ askAt, tellAt, commitAt, listensUntil }: Identity): number {
  const never = Number.POSITIVE_INFINITY;
  return Math.min(askAt ?? never, tellAt ?? never, commitAt ?? never, listensUntil ?? never);
}

function askOthers(turn: Turn, own: IdentityActor): void {
  const { options, now } = turn;
  const { state } = own;
  if (state === undefined) return;
  const { storage, cluster, member, progress, address } = state;
  const isDone = !turn.isMuted && isRecorded(turn, state);
  const askAt = monotonicMs(now.monotonic + 2 * options.heartbeatIntervalMs);
  const others = isDone ? state.met.filter((node) => !state.verified.includes(node)) : othersOf(turn, state);
  const met = state.phase === 'running' ? [] : state.met;
  own.state = { ...state, met, askAt: isDone && others.length === 0 ? undefined : askAt };
  const ask: IdentityAsk = {
    type: 'IdentityAsk',
    storage,
    cluster,
    member,
    progress,
    address,
    run: turn.incarnation,
  };
  for (const other of others) sendWhenDurable(turn, other, ask);
  // Handle the request locally too, because this node may be the leader of the meta partition.
  if (!isDone && !turn.isMuted) enrol(turn, state.node, ask);
}

/** Whether the roster names this node's folder, or does not name this node at all. */
function isRecorded(turn: Turn, { node, storage }: Identity): boolean {
  const known = memberOfNode(rosterOf(turn), node);
  return known === undefined || known.storage === storage;
}

/** A running node has learnt of a new roster. */
function rosterChanged(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state === undefined || turn.isMuted) return;
  const { cluster = '' } = rosterOf(turn);
  const isNamed = state.cluster === '' && cluster !== '';
  const isDone = isRecorded(turn, state);
  if (!isNamed && isDone) return;
  own.state = {
    ...state,
    cluster: isNamed ? cluster : state.cluster,
    isUnsaved: state.isUnsaved || isNamed,
    askAt: isDone ? state.askAt : (state.askAt ?? turn.now.monotonic),
  };
}

/**
 * Every node that may have information: the voters named at the start, the members of any roster, and the nodes that have
 * contacted this one.
 */
function othersOf(turn: Turn, { node, named, met, answers }: Identity): readonly NodeId[] {
  const { book } = turn.published.membership.state;
  const rosters = [rosterOf(turn), book, ...answers.map(({ answer }) => answer.roster)];
  const members = rosters
    .flatMap((roster) => roster?.members ?? [])
    .map((member) => nodeOfMember(member.node));
  const all = new Set([...named, ...met, ...members]);
  all.delete(node);
  return [...all].sort((a, b) => a - b);
}

// Answering the identity questions of peers.

function asked(turn: Turn, own: IdentityActor, state: Identity, from: NodeId, ask: IdentityAsk): void {
  const { options } = turn;
  const isOurs = isSameCluster(state.cluster, ask.cluster);
  const roster = rosterOf(turn);
  const known = memberOfNode(roster, from);
  const inUse =
    known !== undefined &&
    known.storage !== ask.storage &&
    !isFirstFolder(known, ask) &&
    isInUse(turn, known.node);
  // The sender may know this node's identity.
  if (turn.isMuted) askSoon(turn, own, from);
  else {
    if (isOurs) enrol(turn, from, ask);
    if (isOurs && ask.member !== NO_NODE) heardProgress(turn, own, from, ask.member, ask.progress);
    noteStranger(own, from, ask, isOurs ? (inUse ? 'in use' : undefined) : 'other cluster');
  }
  const answer: IdentityAnswer = {
    type: 'IdentityAnswer',
    storage: state.storage,
    cluster: state.cluster,
    member: state.member,
    holdsData: !mayFound(state),
    progress: state.heard.find(({ member }) => member === ask.member)?.progress ?? 0,
    isInUse: inUse,
    without: options.bootstrapWithout ?? [],
    founders: state.founders,
    ...(options.meta && state.member !== NO_NODE && roster.members.length > 0 ? { roster } : {}),
    ...(ask.run !== undefined && { run: ask.run }),
  };
  sendWhenDurable(turn, from, answer);
}

/** Records a node that does not belong to this cluster, for the log and for the status. */
function noteStranger(
  own: IdentityActor,
  node: NodeId,
  { storage, cluster }: IdentityAsk | IdentityAnswer,
  why: Stranger['why'] | undefined,
): void {
  const { state } = own;
  if (state === undefined) return;
  const known = state.strangers.find((one) => one.node === node);
  if (known?.why === why && known?.storage === (why === undefined ? undefined : storage)) return;
  const others = state.strangers.filter((one) => one !== known);
  const strangers = why === undefined ? others : [...others, { node, why, storage, cluster }];
  own.state = { ...state, strangers };
}

/**
 * Records how much a member has written to its disk (`Identity.progress`), so that an older copy of its folder can be detected.
 * The value is saved with the next write, so it costs no write of its own.
 */
function heardProgress(turn: Turn, own: IdentityActor, from: NodeId, member: NodeId, progress: number): void {
  const { state } = own;
  if (state === undefined || turn.isMuted || nodeOfMember(member) !== from) return;
  const heard = withProgress(state.heard, { member, progress });
  if (heard !== state.heard) own.state = withFields(state, { heard, isUnsaved: true });
}

function reportProgress(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state === undefined) return;
  const { member, progress } = state;
  own.state = withFields(state, { tellAt: undefined });
  for (const other of rosterOf(turn).members) {
    const node = nodeOfMember(other.node);
    if (node !== state.node) sendWhenDurable(turn, node, { type: 'ProgressNote', member, progress });
  }
}

/**
 * At the end of a turn, adds its writes to `Identity.progress` (the amount written to this folder), and schedules a report of it
 * to the peers. Also notes the groups whose commit index must be stored.
 */
export function noteProgress(
  turn: Turn,
  own: IdentityActor,
  written: number,
  committed: readonly GroupId[],
): void {
  const { state } = own;
  if (state === undefined || turn.isMuted) return;
  let { committing } = state;
  for (const group of committed) if (!committing.includes(group)) committing = listWith(committing, group);
  if (written === 0 && committing === state.committing) return;
  const inMs = (ms: number): MonotonicMs => monotonicMs(turn.now.monotonic + ms);
  const { heartbeatIntervalMs, electionTimeoutMs } = turn.options;
  const progress = state.progress + written;
  // Align the report of progress with the next heartbeat, so that it needs no turn and no network frame of its own.
  const earlierMs = turn.now.monotonic % heartbeatIntervalMs;
  const tellAt = state.tellAt ?? inMs(heartbeatIntervalMs - earlierMs);
  const commitAt = committing.length === 0 ? undefined : (state.commitAt ?? inMs(electionTimeoutMs));
  own.state = withFields(state, { progress, committing, tellAt, commitAt });
}

/** Stores the commit indexes of all groups in one write, some time after they have advanced. */
function keepCommits(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state === undefined) return;
  const { groups } = turn.published.consensus;
  for (const group of state.committing) {
    const known = radixGet(groups, group);
    if (known !== undefined) store(turn, putCommit(group, known.raft.commit));
  }
  own.state = withFields(state, { committing: [], commitAt: undefined });
}

/** Saves the identity record if it has changed, such as by what other members have reported. Called in a turn that writes anyway. */
export function saveWhatWasHeard(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state?.isUnsaved === true && !turn.isMuted) save(turn, own, state);
}

/** Sends a message only when all earlier writes are durable, so that it reports nothing that a crash could undo. */
function sendWhenDurable(turn: Turn, to: NodeId, message: IdentityMessage): void {
  const { outbox, write, durableWrite } = turn;
  if (outbox.changes.length === 0 && write - 1 <= durableWrite) sendAtOnce(turn, to, message);
  else sendWhenWritten(turn, to, message);
}

// Deciding from the peers' answers whether this node may take part.

function answered(
  turn: Turn,
  own: IdentityActor,
  state: Identity,
  from: NodeId,
  answer: IdentityAnswer,
): void {
  // The node may have become running earlier in this turn.
  if (state.phase === 'running') {
    if (!isSameCluster(state.cluster, answer.cluster)) noteStranger(own, from, answer, 'other cluster');
    return;
  }
  // A late answer to an earlier run can say that a folder is empty, although that run has created a cluster with it since. It can
  // also have less progress than that run went on to report.
  if (answer.run !== undefined && answer.run !== turn.incarnation) return;
  const others = state.answers.filter(({ node }) => node !== from);
  const answers = [...others, { node: from, answer }].sort((a, b) => a.node - b.node);
  const hasOthers = answer.roster?.members.some(({ node }) => !state.named.includes(nodeOfMember(node)));
  own.state = { ...state, answers, hasMetCluster: state.hasMetCluster || hasOthers === true };
  decide(turn, own);
}

function decide(turn: Turn, own: IdentityActor): void {
  const { state } = own;
  if (state?.phase === 'seeking') seek(turn, own, state);
  else if (state?.phase === 'checking') check(turn, own, state);
}

function seek(turn: Turn, own: IdentityActor, state: Identity): void {
  const { node, storage, answers } = state;
  const members = answers.map(({ answer }) => answer).filter(({ member }) => member !== NO_NODE);
  for (const { cluster, roster, founders } of members) {
    const known = roster === undefined ? undefined : memberOfNode(roster, node);
    if (known?.storage !== storage) continue;
    // A founding member starts every group's log with the same initial members as the other founders. A later member learns the
    // configuration from the leaders.
    const began = isFounder(founders, known.node, storage) ? founders : [];
    const since = roster?.version ?? 0;
    return takePart(turn, own, { ...state, cluster, member: known.node, founders: began, since });
  }
  if (members.length > 0 || !mayFound(state)) return;
  const founders = foundersOf(turn, state);
  if (founders === undefined) return;
  const cluster = uniqueId(`cluster of ${turn.incarnation}`, turn.entropy);
  takePart(turn, own, { ...state, cluster, member: node, founders });
}

/** The founders of a new cluster, if this node is the one to decide and every voter has answered. */
function foundersOf(turn: Turn, state: Identity): readonly Founder[] | undefined {
  const { node, storage, named, answers } = state;
  const without = exceptions(turn.options, state);
  const needed = named.filter((other) => !without.includes(other));
  if (needed[0] !== node) return undefined;
  // The exceptions of several nodes may leave too few to elect a leader.
  if (2 * needed.length <= named.length) return undefined;
  const founders: Founder[] = [];
  for (const other of named) {
    const heard = answers.find((one) => one.node === other)?.answer;
    if (heard?.holdsData === true) return undefined;
    if (other !== node && heard === undefined && needed.includes(other)) return undefined;
    founders.push({ node: other, storage: other === node ? storage : (heard?.storage ?? '') });
  }
  const hasHeardAll = founders.length > 1 && founders.every((founder) => founder.storage !== '');
  return hasHeardAll || state.listensUntil === undefined ? founders : undefined;
}

function check(turn: Turn, own: IdentityActor, state: Identity): void {
  const { member, storage, cluster, progress, node } = state;
  const same = state.answers
    .map(({ answer }) => answer)
    .filter((answer) => answer.member !== NO_NODE && isSameCluster(cluster, answer.cluster));
  const roster = newestRoster([rosterOf(turn), ...same.map((answer) => answer.roster)]);
  const known = memberOfNode(roster, node);
  const isReplaced =
    known !== undefined &&
    roster.version >= state.since &&
    (known.node !== member || (known.storage ?? '') !== '') &&
    known.storage !== storage;
  if (isReplaced || same.some((answer) => answer.progress > progress)) return forget(turn, own, state);
  const isPresent = (voter: NodeId): boolean =>
    voter === member || same.some((answer) => answer.member === voter);
  const isEnough = (voters: readonly NodeId[]): boolean =>
    2 * voters.filter(isPresent).length > voters.length;
  // A majority by either list is enough: the roster's voters, or the actual voters of each group here. The two differ if this
  // node has missed a change of members, or is in the middle of a change.
  const here = votersHere(turn);
  if (!isEnough(rosterVoters(roster)) && (here.length === 0 || !here.every(isEnough))) return;
  takePart(turn, own, cluster === '' ? { ...state, cluster: roster.cluster ?? '' } : state);
}

/** The distinct sets of voters in this node's groups, as far as it knows them. */
function votersHere({ published }: Turn): readonly (readonly NodeId[])[] {
  const sets = new Map<string, readonly NodeId[]>();
  radixForEach(published.consensus.groups, ({ raft }) => {
    for (const voters of [raft.config.voters, raft.config.outgoing]) {
      if (voters.length > 0) sets.set(voters.join(), voters);
    }
  });
  return [...sets.values()];
}

/** Marks the folder as an older copy, which belongs to no member any more. Its data stays until the cluster has added the node. */
function forget(turn: Turn, own: IdentityActor, state: Identity): void {
  const storage = uniqueId(`storage of ${turn.incarnation}`, turn.entropy);
  const next: Identity = {
    ...state,
    phase: 'seeking',
    member: NO_NODE,
    storage,
    founders: [],
    isStale: true,
    askAt: turn.now.monotonic,
  };
  save(turn, own, next);
}

/**
 * Makes the node a running member under this identity, from the end of this turn on (`enter` in `node.ts`). Deletes the data of a
 * stale folder.
 */
function takePart(turn: Turn, own: IdentityActor, state: Identity): void {
  if (state.phase === 'seeking' && state.isStale) {
    for (const key of state.keys) store(turn, { type: 'Drop', key });
    const before = `${COLD_PREFIX.slice(0, -1)}0`;
    store(turn, { type: 'DropRange', from: COLD_PREFIX, before });
  }
  const isNew = state.phase === 'seeking' || state.isUnsaved;
  const next: Identity = {
    ...state,
    phase: 'running',
    isStale: false,
    answers: [],
    // The peers of a new member have not seen it with their cluster id yet.
    met: state.phase === 'seeking' ? othersOf(turn, state) : [],
    keys: [],
    // Ask the peers once more, so that the leader records this folder if the roster does not name it yet.
    askAt: turn.now.monotonic,
  };
  if (isNew) save(turn, own, next);
  else own.state = next;
}

function save(turn: Turn, own: IdentityActor, state: Identity): void {
  const value = storedIdentity(state);
  store(turn, { type: 'Put', key: IDENTITY_RECORD, value });
  own.state = withFields(state, { isUnsaved: false });
}
