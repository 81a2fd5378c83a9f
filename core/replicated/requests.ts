/** The way of a request: any node takes it, the leader proposes it or confirms its read, and the answer goes back the same way. */

import { fifoPeek, fifoPop, fifoPush } from '../collections/fifo.js';
import { mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import { present } from '../machine/assert.js';
import type { Caller } from '../machine/caller.js';
import { NO_NODE } from '../machine/units.js';
import { entryAt } from '../raft/log.js';
import type { Entry } from '../raft/messages.js';
import { busyUntil } from '../raft/pause.js';
import { requestRead } from '../raft/read-index.js';
import { propose } from '../raft/replication.js';
import { attemptEnded } from './calls.js';
import { whyNoLeader, whyUnsafeGrowth } from './founding.js';
import { withReport } from './host-facts.js';
import type { OpenRead } from './lead.js';
import { endFormerLead, replicaOf, respond, wallOfMajority } from './leading.js';
import { codeOfUnsendable, encodeWithin, MAX_REQUEST_BYTES } from './limits.js';
import { expectSilence } from './long-turns.js';
import { describeMembers, handOver, handOverTo } from './members.js';
import { mend } from './mending.js';
import { encodeChange } from './proposals.js';
import { enqueue } from './proposing.js';
import { refused, retry, type Answer, type Asker, type Request } from './protocol.js';
import { serveReads } from './reads.js';
import { encodeAnswer, type Result } from './replica.js';
import { applyEntry } from './results.js';
import { post, type Work } from './state.js';
import { limitMsOf } from './time-limits.js';
import { longWaitMsOf } from './watches.js';

/** In election timeouts. */
const FORWARD_TIMEOUT = 8;
/** What an entry counts besides its payload. */
const ENTRY_BYTES = 128;

export function requestReceived(work: Work, token: number, request: Request): void {
  const { state } = work;
  const { self, leader } = work.group.raft;
  const reply = (answer: Answer): void => void work.effects.push({ type: 'Reply', token, answer });
  if ('host' in request) {
    state.host = withReport(state.host, request.host, state.replica);
    if (request.host.busy !== undefined) expectSilence(work, request.host.busy);
    return reply({ type: 'Done' });
  }
  if ('attempt' in request) {
    if (leader === self) attemptEnded(work, request.attempt);
    return reply({ type: 'Done' });
  }
  if ('handOver' in request) return reply(handOver(work) ? retry('this node still leads') : { type: 'Done' });
  const isStale = 'read' in request && request.stale === true;
  const trouble = isStale ? whyNoOwnState(work) : leader === NO_NODE ? whyNoLeader(state) : undefined;
  if (trouble !== undefined) return reply(retry(trouble));
  // The network may repeat a forwarded command.
  const needsSession = leader !== self && 'command' in request && request.idempotencyKey === undefined;
  const { caller, ...sent }: Request & { readonly caller?: Caller } = request;
  const whole = needsSession
    ? { ...sent, session: { id: `${state.run} ${token}`, number: 1, since: state.applied } }
    : sent;
  let text: string;
  try {
    text = encodeWithin(whole, 'the request', MAX_REQUEST_BYTES, 'send less at once');
  } catch (error) {
    return reply(refused(codeOfUnsendable(error), (error as Error).message));
  }
  // The caller does not count for the limit.
  if (caller !== undefined) text = `${text.slice(0, -1)},"caller":${writeValue(caller)}}`;
  const asker = { member: self, run: state.run, token };
  if (isStale) return void work.staleReads.push({ asker, request: text });
  if (leader === self) return serve(work, asker, text, request);
  state.forwarded = mapSet(state.forwarded, String(token), work.now.monotonic + longWaitMsOf(request));
  post(work, leader, { type: 'Forward', asker, request: text });
}

/** Why this node cannot answer a stale read. */
function whyNoOwnState({ state: { replica, tuning } }: Work): string | undefined {
  if (replica === undefined) return 'this node has no data yet';
  return replica.differsSince > 0 && !tuning.acceptsOtherState
    ? "this node's state is not the leader's: see its log"
    : undefined;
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
  if ('read' in request || 'members' in request || 'position' in request || 'mend' in request) {
    state.lastRead += 1;
    state.reads = mapSet(state.reads, String(state.lastRead), { asker, request: text });
    return requestRead(group, state.lastRead);
  }
  if ('command' in request || 'commands' in request) return enqueue(work, asker, request, text.length);
  const unsafe = 'change' in request ? whyUnsafeGrowth(work, replicaOf(work), request.change) : undefined;
  if (unsafe !== undefined) return respond(work, asker, encodeAnswer(refused('limitReached', unsafe)));
  const proposal = propose(group, encodeChange(wallOfMajority(work), replicaOf(work), text));
  if (proposal.type === 'Refused') respond(work, asker, encodeAnswer(retry(proposal.why)));
  else state.proposed = fifoPush(state.proposed, { index: proposal.index, term: proposal.term, asker });
}

export function applyCommitted(work: Work): void {
  const { state } = work;
  const { raft } = work.group;
  while (state.applied < raft.commit) {
    const index = state.applied + 1;
    const entry = entryAt(raft.log, index);
    const [replica, answer] =
      takeAhead(work, index, entry) ?? applyEntry(work, replicaOf(work), index, entry);
    state.replica = replica;
    state.applied = index;
    state.logBytes += ENTRY_BYTES + entry.payload.length;
    const waiting = fifoPeek(state.proposed);
    if (answer === undefined || waiting?.index !== index || waiting.term !== entry.term) continue;
    state.proposed = fifoPop(state.proposed);
    respond(work, waiting.asker, answer);
  }
}

/** The leader has the state after its own entry already. An index and a term identify an entry, also after it has stepped down. */
function takeAhead(work: Work, index: number, entry: Entry): Result | undefined {
  const { lead } = work.state;
  const own = lead && fifoPeek(lead.ahead);
  if (own?.index !== index || lead?.term !== entry.term) return undefined;
  // Observers and debuggers need the single calls.
  if (work.calls !== undefined || work.isForDebugger) applyEntry(work, replicaOf(work), index, entry);
  work.state.lead = {
    ...lead,
    ahead: fifoPop(lead.ahead),
    newest: lead.newest?.index === index ? undefined : lead.newest,
  };
  for (const [asker, answer] of own.answers) respond(work, asker, answer);
  return [own.replica];
}

/** All committed entries must be applied. */
export function answerReads(work: Work): void {
  const { state, group } = work;
  const take = (number: number): OpenRead => {
    const open = present(mapGet(state.reads, String(number)), () => `read ${number} is not open`);
    state.reads = mapDelete(state.reads, String(number));
    return open;
  };
  const ready = group.readsReady.flatMap(({ tokens }) => tokens.map(take));
  serveReads(work, [...ready, ...work.staleReads.splice(0)], (request) => answerOwn(work, request));
  for (const number of group.readsRefused)
    respond(work, take(number).asker, encodeAnswer(retry('the leader has changed')));
}

/** Answers a request that needs no code of the user. */
function answerOwn(work: Work, request: Request): Answer {
  if ('mend' in request) return mend(work, request.mend);
  if ('transferTo' in request) handOverTo(work, request.transferTo);
  if ('members' in request) return describeMembers(work, replicaOf(work));
  return { type: 'Batch', outcomes: [], index: work.state.applied, leader: work.node };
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
  const isLeaderBusy = now.monotonic < busyUntil(state.pause, work.group.raft.leader);
  const patienceMs =
    FORWARD_TIMEOUT * state.tuning.electionTimeoutMs +
    (isLeaderBusy ? limitMsOf(work.limiter, 'commands') : 0);
  mapForEach(state.forwarded, (token, sentAt) => {
    if (!hasLeaderChanged && now.monotonic - sentAt < patienceMs) return;
    state.forwarded = mapDelete(state.forwarded, token);
    work.effects.push({ type: 'Reply', token: Number(token), answer });
  });
}

/** A node that no longer leads cannot tell what becomes of its proposals. */
export function giveUpProposals(work: Work): void {
  const { state } = work;
  const { role, term } = work.group.raft;
  endFormerLead(work);
  for (
    let open = fifoPeek(state.proposed);
    open !== undefined && (role !== 'leader' || open.term !== term);
    open = fifoPeek(state.proposed)
  ) {
    state.proposed = fifoPop(state.proposed);
    respond(work, open.asker, encodeAnswer(retry('the leader has changed', true)));
  }
}
