/** The rules for the confirmation of a read: by a majority, by a lease, or by the read index of the leader. */

import type { MonotonicMs } from '../../../core/machine/units.js';
import type { Outcome } from '../../../core/operations/command.js';
import { nameIn } from '../../../core/operations/operation-table.js';
import { holdsLease } from '../../../core/raft/lease.js';
import type { HeartbeatAnswer, ReadIndexAnswer } from '../../../core/raft/messages.js';
import { PropertyBroken } from '../../world/state.js';
import { isEphemeral, type AnswerContext, type SeenRequest, type Served } from './answer-context.js';
import { isQuorum } from './raft/quorum.js';
import { isOfRequest } from './reference.js';

/** A follower's request for a read index, and the answer to it. */
interface IndexRequest {
  readonly atUs: number;
  told: number | undefined;
}

/** The followers that last answered a leader's heartbeats in a term, and when they sent those answers. */
interface Confirmations {
  term: number;
  readonly sentAtUs: Map<number, number>;
}

/** The messages by which leaders confirm reads, as far as the rules have seen them. */
export interface ReadState {
  readonly context: AnswerContext;
  readonly sentAtUs: WeakMap<HeartbeatAnswer, number>;
  /** For each `ReadIndexAnswer`: when the leader received the request that it answers. */
  readonly askedAtUs: WeakMap<ReadIndexAnswer, number>;
  /** By leader and group: when each follower last answered a heartbeat. */
  readonly confirmations: Map<number, Map<number, Confirmations>>;
  /** By follower and group: its requests to leaders, by the number of the batch. */
  readonly indexes: Map<string, Map<number, IndexRequest>>;
  /** By leader, follower and batch: when the request arrived, and the commit index at that time. */
  readonly asks: Map<string, { readonly atUs: number; readonly floor: number }>;
}

export function noteConfirmation(
  reads: ReadState,
  node: number,
  from: number,
  group: number,
  answer: HeartbeatAnswer,
): void {
  const { context, sentAtUs, confirmations } = reads;
  // A heartbeat answer with round 0 confirms no read. It only reports a newer term. Ignore it, because the leader may still
  // answer reads of its old term in this turn.
  if (answer.round === 0) return;
  let own = confirmations.get(node);
  if (own === undefined) confirmations.set(node, (own = new Map()));
  let known = own.get(group);
  if (known === undefined) own.set(group, (known = { term: 0, sentAtUs: new Map() }));
  if (answer.term < known.term) return;
  if (answer.term > known.term) known.sentAtUs.clear();
  known.term = answer.term;
  const atUs = sentAtUs.get(answer) ?? context.nowUs();
  known.sentAtUs.set(from, Math.max(known.sentAtUs.get(from) ?? 0, atUs));
}

function checkConfirmed(
  reads: ReadState,
  node: number,
  group: number,
  atUs: number,
  what: string,
  turn: Served,
): void {
  const { confirmations } = reads;
  const before = turn.before(group);
  const after = turn.after(group);
  if (before === undefined || after === undefined) return;
  const known = confirmations.get(node)?.get(group);
  const led = [before, after].some(({ role, term }) => role === 'leader' && term === known?.term);
  const answered = led ? [...(known?.sentAtUs ?? [])].filter(([, sentUs]) => sentUs >= atUs) : [];
  const answerers = new Set(answered.map(([answerer]) => answerer));
  const stands = (voter: number): boolean => voter === after.self || answerers.has(voter);
  // Voters may have been added in this turn, after the read was confirmed, so the old configuration counts too.
  if (isQuorum(after.config, stands) || isQuorum(before.config, stands)) return;
  throw new PropertyBroken(
    'reads are confirmed',
    `group ${group}, node ${node}: it answers ${what}, but ${answerers.size} others answered it since the read came`,
  );
}

/** Checks that a read was confirmed in the mode that it asked for, or in a stronger one. */
export function checkRested(
  reads: ReadState,
  node: number,
  group: number,
  index: number,
  told: Outcome,
  known: SeenRequest,
  turn: Served,
): void {
  const { context } = reads;
  const { operation, requestId } = known;
  if (known.rested.has(index)) return context.reach('read answered from the disk');
  // A read that is in the log is confirmed by its commit.
  if (isOfRequest(context.referenceOf(group), index, requestId, operation))
    return context.shown(node, group, operation, { index, told, nowMs: turn.nowMs, isLogged: true });
  const mode = 'mode' in operation ? operation.mode : undefined;
  if (mode === 'stale') return context.reach('stale read answered');
  if (mode !== 'follower' && !isEphemeral(operation)) {
    context.shown(node, group, operation, { index, told, nowMs: turn.nowMs, isLogged: false });
  }
  if (known.isConfirmed) context.reach('read waited for keys from the disk');
  else checkMode(reads, node, group, index, known, turn);
}

export function checkMode(
  reads: ReadState,
  node: number,
  group: number,
  index: number,
  { operation, atUs }: SeenRequest,
  turn: Served,
): void {
  const { context, indexes } = reads;
  const mode = 'mode' in operation ? operation.mode : undefined;
  if (mode === 'lease') {
    const before = turn.before(group);
    const after = turn.after(group);
    // Ignore a leadership transfer that began in this turn. Its target has not received the request to campaign yet, so the lease
    // still holds.
    const asWas = after && before && { ...after, askedToCampaign: before.askedToCampaign };
    const held = [before, asWas].some(
      (raft) => raft !== undefined && holdsLease(raft, turn.nowMs as MonotonicMs),
    );
    if (held) return context.reach('read by lease answered without asking');
    context.reach('read by lease asked for confirmation');
  }
  if (mode === 'follower') {
    for (const asked of indexes.get(`${node}/${group}`)?.values() ?? []) {
      if (asked.atUs < atUs || asked.told === undefined || asked.told > index) continue;
      return context.reach('read answered by a follower');
    }
  }
  if (isEphemeral(operation)) context.reach('ephemeral operation answered');
  checkConfirmed(reads, node, group, atUs, `${operation.type} of ${nameIn(operation)}`, turn);
}

/** A read index is at least the commit index at the time of the request, and the leader has confirmed its leadership since then. */
export function checkIndexTold(
  reads: ReadState,
  node: number,
  to: number,
  group: number,
  told: ReadIndexAnswer,
  turn: Served,
): void {
  const { askedAtUs, asks } = reads;
  const { batch, index } = told;
  const ask = asks.get(`${node}<${to}/${group}/${batch}`);
  if (ask === undefined) {
    throw new PropertyBroken(
      'answers are asked for',
      `group ${group}, node ${node} tells node ${to} a read index for batch ${batch}, which it never sent`,
    );
  }
  if (index < ask.floor) {
    throw new PropertyBroken(
      'reads are fresh',
      `group ${group}, node ${node} tells node ${to} the read index ${index}, but ${ask.floor} was committed before it was asked`,
    );
  }
  checkConfirmed(reads, node, group, ask.atUs, `node ${to}, which asks for a read index`, turn);
  askedAtUs.set(told, ask.atUs);
}

export function noteIndex(
  reads: ReadState,
  node: number,
  group: number,
  batch: number,
): Map<number, IndexRequest> {
  const { context, indexes } = reads;
  const place = `${node}/${group}`;
  let known = indexes.get(place);
  if (known === undefined) indexes.set(place, (known = new Map()));
  if (!known.has(batch)) known.set(batch, { atUs: context.nowUs(), told: undefined });
  return known;
}

/** An answer to a request from before the follower's restart does not count for a new request with the same number. */
export function noteTold(reads: ReadState, node: number, group: number, answer: ReadIndexAnswer): void {
  const { context, askedAtUs, indexes } = reads;
  const asked = indexes.get(`${node}/${group}`)?.get(answer.batch);
  const heardUs = askedAtUs.get(answer) ?? context.nowUs();
  if (asked !== undefined && heardUs >= asked.atUs) asked.told ??= answer.index;
}
