/** The way of a request: any node takes it, the leader proposes it or confirms its read, and the answer goes back the same way. */

import { fifoPeek, fifoPop, fifoPush } from '../collections/fifo.js';
import { mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { readValue } from '../data/tagged-json.js';
import { present } from '../machine/assert.js';
import { NO_NODE } from '../machine/units.js';
import { reachedByQuorum } from '../raft/configuration.js';
import { entryAt } from '../raft/log.js';
import { requestRead } from '../raft/read-index.js';
import { propose, type Proposal } from '../raft/replication.js';
import { codeAt, runRead } from './code.js';
import { whyNoLeader } from './founding.js';
import { withReport } from './host-facts.js';
import { encodeWithin, MAX_REQUEST_BYTES } from './limits.js';
import { describeMembers, handOver, handOverTo } from './members.js';
import { refused, retry, type Answer, type Request } from './protocol.js';
import {
  applyEntry,
  DEEPEST,
  encodeAnswer,
  encodePayload,
  mayUpgrade,
  tooNew,
  type Replica,
} from './replica.js';
import { roomOf } from './room.js';
import { nodeOf } from './roster.js';
import { post, type Asker, type Work } from './state.js';

/** In election timeouts. */
const FORWARD_TIMEOUT = 8;
/** What an entry counts besides its payload. */
const ENTRY_BYTES = 128;

export function requestReceived(work: Work, token: number, request: Request): void {
  const { state } = work;
  const { self, leader } = work.group.raft;
  const reply = (answer: Answer): void => void work.effects.push({ type: 'Reply', token, answer });
  if ('host' in request) {
    const facts = present(state.host, () => 'the host reports, but gave no facts at the start');
    state.host = withReport(facts, request.host, state.replica);
    return reply({ type: 'Done' });
  }
  if ('handOver' in request) return reply(handOver(work) ? retry('this node still leads') : { type: 'Done' });
  if (leader === NO_NODE) return reply(retry(whyNoLeader(state)));
  // The network may repeat a forwarded command.
  const needsSession = leader !== self && 'command' in request && request.idempotencyKey === undefined;
  const whole = needsSession
    ? { ...request, session: { id: `${state.run} ${token}`, number: 1, since: state.applied } }
    : request;
  let text: string;
  try {
    text = encodeWithin(whole, 'the request', MAX_REQUEST_BYTES, 'send less at once');
  } catch (error) {
    return reply(refused('invalidInput', (error as Error).message));
  }
  const asker = { member: self, run: state.run, token };
  if (leader === self) return serve(work, asker, text, request);
  state.forwarded = mapSet(state.forwarded, String(token), work.now.monotonic);
  post(work, leader, { type: 'Forward', asker, request: text });
}

export function serve(
  work: Work,
  asker: Asker,
  text: string,
  request: Request = readValue(text) as Request,
): void {
  const { state, group } = work;
  if (group.raft.role !== 'leader')
    return respond(work, asker, encodeAnswer(retry('the leader has changed')));
  if ('read' in request || 'members' in request || 'position' in request) {
    state.lastRead += 1;
    state.reads = mapSet(state.reads, String(state.lastRead), { asker, request: text });
    return requestRead(group, state.lastRead);
  }
  const proposal = proposeStamped(work, text);
  if (proposal.type === 'Refused') respond(work, asker, encodeAnswer(retry(proposal.why)));
  else state.proposed = fifoPush(state.proposed, { index: proposal.index, term: proposal.term, asker });
}

function proposeStamped(work: Work, text: string): Proposal {
  const { state, group, now, code } = work;
  // One wrong clock must not move the time, which never goes back.
  const wall = reachedByQuorum(group.raft.config, (member) => {
    if (member === group.raft.self) return now.wall;
    const heard = state.heard[nodeOf(member)];
    return heard === undefined ? 0 : heard.wall + now.monotonic - heard.at;
  });
  const { maxBytes, maxSessionBytes } = roomOf(code, state, now.monotonic);
  return propose(group, encodePayload([wall, maxBytes, maxSessionBytes, replicaOf(work).check], text));
}

/** The cluster changes to the leader's version when all nodes have just said that they have it. */
export function proposeUpgrade(work: Work, replica: Replica): void {
  const { state, code, now } = work;
  if (!mayUpgrade(replica, code.version) || state.applied < state.upgradeAt) return;
  const hasIt = (node: number): boolean => {
    const heard = state.heard[node];
    return (
      node === work.node ||
      (heard?.version === code.version && now.monotonic - heard.at < state.tuning.electionTimeoutMs)
    );
  };
  const nodes = [
    ...replica.roster.flatMap(({ node, role }) => (role === 'leaving' ? [] : node)),
    ...work.group.raft.peers.map(({ peer }) => nodeOf(peer)),
  ];
  if (!nodes.every(hasIt)) return;
  const proposal = proposeStamped(work, JSON.stringify({ upgrade: code.version }));
  if (proposal.type === 'Accepted') state.upgradeAt = proposal.index;
}

export function replicaOf({ state }: Work): Replica {
  return present(state.replica, () => 'the node has a log, but no snapshot before it');
}

export function applyCommitted(work: Work): void {
  const { state } = work;
  const { raft } = work.group;
  while (state.applied < raft.commit) {
    const index = state.applied + 1;
    const entry = entryAt(raft.log, index);
    const [replica, answer] = applyEntry(work, replicaOf(work), index, entry);
    state.replica = replica;
    state.applied = index;
    state.logBytes += ENTRY_BYTES + entry.payload.length;
    const waiting = fifoPeek(state.proposed);
    if (answer === undefined || waiting?.index !== index || waiting.term !== entry.term) continue;
    state.proposed = fifoPop(state.proposed);
    respond(work, waiting.asker, answer);
  }
}

/** All committed entries must be applied. */
export function answerReads(work: Work): void {
  const { state, group } = work;
  const finish = (number: number, answerOf: (request: string) => string): void => {
    const { asker, request } = present(
      mapGet(state.reads, String(number)),
      () => `read ${number} is not open`,
    );
    state.reads = mapDelete(state.reads, String(number));
    respond(work, asker, answerOf(request));
  };
  for (const { tokens } of group.readsReady)
    for (const number of tokens) finish(number, (request) => read(work, readValue(request) as Request));
  for (const number of group.readsRefused)
    finish(number, () => encodeAnswer(retry('the leader has changed')));
}

function read(work: Work, request: Request): string {
  const replica = replicaOf(work);
  if ('transferTo' in request) handOverTo(work, request.transferTo);
  if ('members' in request) return encodeAnswer(describeMembers(work, replica));
  if (!('read' in request))
    return encodeAnswer({ type: 'Batch', outcomes: [], index: work.state.applied, leader: work.node });
  const { version = replica.version } = request;
  if (version > replica.version) return tooNew(replica, version);
  return runRead(
    codeAt(work.code, replica.version),
    replica.contents,
    request.read,
    request.input,
    work.isForDebugger,
  );
}

function respond(work: Work, asker: Asker, answer: string): void {
  if (asker.member !== work.group.raft.self) post(work, asker.member, { type: 'Answer', asker, answer });
  else work.effects.push({ type: 'Reply', token: asker.token, answer: readValue(answer, DEEPEST) as Answer });
}

export function answerReceived(work: Work, asker: Asker, answer: string): void {
  const { state } = work;
  if (asker.run !== state.run || mapGet(state.forwarded, String(asker.token)) === undefined) return;
  state.forwarded = mapDelete(state.forwarded, String(asker.token));
  respond(work, asker, answer);
}

/** Tells clients to retry the requests that may never get an answer. */
export function giveUpRequests(work: Work, hasLeaderChanged: boolean): void {
  const { state, now } = work;
  const answer = retry(hasLeaderChanged ? 'the leader has changed' : 'the leader has not answered', true);
  mapForEach(state.forwarded, (token, sentAt) => {
    if (!hasLeaderChanged && now.monotonic - sentAt < FORWARD_TIMEOUT * state.tuning.electionTimeoutMs)
      return;
    state.forwarded = mapDelete(state.forwarded, token);
    work.effects.push({ type: 'Reply', token: Number(token), answer });
  });
}

/** A node that no longer leads cannot tell what becomes of its proposals. */
export function giveUpProposals(work: Work): void {
  const { state } = work;
  const { role, term } = work.group.raft;
  if (role !== 'leader') state.upgradeAt = 0;
  for (
    let open = fifoPeek(state.proposed);
    open !== undefined && (role !== 'leader' || open.term !== term);
    open = fifoPeek(state.proposed)
  ) {
    state.proposed = fifoPop(state.proposed);
    respond(work, open.asker, encodeAnswer(retry('the leader has changed', true)));
  }
}
