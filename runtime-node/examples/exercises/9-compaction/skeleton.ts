/**
 * Our Raft, for any service, but without snapshots (Ongaro and Ousterhout, 2014, figure 2). Indexes count from 1.
 *
 * It is shorter than the paper's in two ways. A node ignores a message of an older term, whose sender soon hears from the newer
 * leader or candidate. And a follower never refuses: it reports the last index at which its log is known to match the leader's.
 * If it knows no better, that is its commit index, because a leader has all committed entries.
 *
 * In every state, `commit <= lastIndex(state)`, and `data` is the result of the entries up to `commit`.
 */

import type { Actor, ProtocolContext } from 'wavetank';
import type { Entry, Service, Status } from '../given/contract.js';

const HEARTBEAT_MS = 100;
const ELECTION_MS = 300;

type RequestVote = { type: 'RequestVote'; lastIndex: number; lastTerm: number };
type Append = { type: 'Append'; previous: number; previousTerm: number; entries: Entry[]; commit: number };
type Matched = { type: 'Matched'; index: number };
type Body = RequestVote | { type: 'Vote' } | Append | Matched;
type Message = Body & { to: 'raft'; term: number };

interface State {
  term: number;
  /** 0 for nobody; also in `leader`. */
  votedFor: number;
  log: Entry[];
  role: 'follower' | 'candidate' | 'leader';
  leader: number;
  commit: number;
  data: unknown;
  votes: number[];
  /** For each follower that has answered this leader: the last index at which its log matches. */
  match: Record<number, number>;
  /** By index: the token of the client that waits for this leader's entry. */
  waiting: Record<number, number>;
}

type Timer = 'election' | 'heartbeat';
type Context = ProtocolContext<Message, unknown, Timer>;

/** @param _limit the most committed entries that the log may keep. */
export function raft(service: Service, _limit: number): Actor<State, Message, unknown, unknown, Timer> {
  function onAppend(state: State, append: Append, context: Context): void {
    const { previous, previousTerm, entries, commit } = append;
    if (termAt(state, previous) !== previousTerm) return follow(state, state.commit, context);
    // A late message may lack entries that this node has acknowledged since. So only a difference cuts the log.
    if (entries.some(({ term }, i) => termAt(state, previous + i + 1) !== term))
      state.log.splice(previous, Infinity, ...entries);
    const last = previous + entries.length;
    commitUpTo(state, Math.min(commit, last), context);
    follow(state, last, context);
  }

  function onMatched(state: State, { index }: Matched, context: Context): void {
    if (state.role !== 'leader' || index <= (state.match[context.from] ?? -1)) return;
    state.match[context.from] = index;
    if (index < lastIndex(state)) replicate(state, context.from, context);
    const indexes = [lastIndex(state), ...Object.values(state.match)].sort((a, b) => b - a);
    const onMajority = indexes[context.nodes.length >> 1] ?? 0;
    if (termAt(state, onMajority) === state.term) commitUpTo(state, onMajority, context);
  }

  function commitUpTo(state: State, index: number, context: Context): void {
    while (state.commit < index) {
      const request = state.log[state.commit]?.request;
      state.commit += 1;
      if (request === undefined) continue;
      const [data, answer] = service.apply(state.data, request);
      state.data = data;
      const token = state.waiting[state.commit];
      if (token !== undefined) context.reply(token, answer);
      Reflect.deleteProperty(state.waiting, state.commit);
    }
  }

  return {
    initial: {
      term: 0,
      votedFor: 0,
      log: [],
      role: 'follower',
      leader: 0,
      commit: 0,
      data: service.initial,
      votes: [],
      match: {},
      waiting: {},
    },
    durableFields: ['term', 'votedFor', 'log'],
    start(_state, context) {
      resetElectionTimer(context);
    },
    timeout: (state, timer, context) => (timer === 'election' ? campaign : heartbeat)(state, context),
    request(state, request, token, context) {
      const { role, leader } = state;
      if (role !== 'leader')
        return context.reply(token, leader === 0 ? { type: 'NoLeader' } : { type: 'NotLeader', leader });
      state.log.push({ term: state.term, request });
      state.waiting[lastIndex(state)] = token;
      for (const peer of context.peers) replicate(state, peer, context);
    },
    receive(state, message, context) {
      if (message.term < state.term) return;
      if (message.term > state.term) stepDown(state, message.term, context);
      switch (message.type) {
        case 'RequestVote':
          return onRequestVote(state, message, context);
        case 'Vote':
          return onVote(state, context);
        case 'Append':
          return onAppend(state, message, context);
        case 'Matched':
          return onMatched(state, message, context);
      }
    },
  };
}

export function status({ actors }: { actors: { raft: State } }): Status {
  const { term, votedFor, role, log, commit, data } = actors.raft;
  // Move the snapshot into the state. Its first `data` is `service.initial`.
  const snapshot = { index: 0, term: 0, data: undefined };
  return { term, votedFor, isLeader: role === 'leader', snapshot, log, commit, data };
}

/** Takes the sender as the leader, and tells it how far the logs match. */
function follow(state: State, index: number, context: Context): void {
  state.role = 'follower';
  state.leader = context.from;
  resetElectionTimer(context);
  send(state, context.from, { type: 'Matched', index }, context);
}

function campaign(state: State, context: Context): void {
  state.term += 1;
  state.role = 'candidate';
  state.leader = 0;
  state.votedFor = context.node;
  state.votes = [context.node];
  resetElectionTimer(context);
  const body: Body = { type: 'RequestVote', lastIndex: lastIndex(state), lastTerm: lastTerm(state) };
  for (const peer of context.peers) send(state, peer, body, context);
}

function onRequestVote(state: State, candidate: RequestVote, context: Context): void {
  const lead = candidate.lastTerm - lastTerm(state) || candidate.lastIndex - lastIndex(state);
  if (lead < 0 || state.votedFor !== 0) return;
  state.votedFor = context.from;
  resetElectionTimer(context);
  send(state, context.from, { type: 'Vote' }, context);
}

function onVote(state: State, context: Context): void {
  if (state.role !== 'candidate' || state.votes.includes(context.from)) return;
  state.votes.push(context.from);
  if (state.votes.length <= context.nodes.length >> 1) return;
  state.role = 'leader';
  state.match = {};
  // The commit of this entry also commits those of earlier terms.
  state.log.push({ term: state.term });
  context.cancelTimer('election');
  heartbeat(state, context);
}

function heartbeat(state: State, context: Context): void {
  context.setTimer('heartbeat', HEARTBEAT_MS);
  for (const peer of context.peers) replicate(state, peer, context);
}

/** Sends all that the follower may lack. A follower that has not answered yet gets no entries. */
function replicate(state: State, peer: number, context: Context): void {
  const { commit } = state;
  const previous = state.match[peer] ?? lastIndex(state);
  const previousTerm = termAt(state, previous) as number;
  const entries = state.log.slice(previous);
  send(state, peer, { type: 'Append', previous, previousTerm, entries, commit }, context);
}

/** Clients that still wait get no answer: their entries may or may not be committed later. */
function stepDown(state: State, term: number, context: Context): void {
  if (state.role === 'leader') resetElectionTimer(context);
  state.term = term;
  state.role = 'follower';
  state.votedFor = 0;
  state.leader = 0;
  state.waiting = {};
  context.cancelTimer('heartbeat');
}

function resetElectionTimer({ setTimer, random }: Context): void {
  setTimer('election', ELECTION_MS + random(ELECTION_MS));
}

function send({ term }: State, node: number, body: Body, { sendToNode }: Context): void {
  sendToNode(node, { to: 'raft', term, ...body });
}

function lastIndex({ log }: State): number {
  return log.length;
}

function lastTerm({ log }: State): number {
  return log.at(-1)?.term ?? 0;
}

/** Undefined for an index after the log. */
function termAt({ log }: State, index: number): number | undefined {
  return index === 0 ? 0 : log[index - 1]?.term;
}
