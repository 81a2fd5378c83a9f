/**
 * What an operator can do about stuck calls, stuck timers and a time that is ahead. The leader only notes an order, and its next entry
 * carries it out. A new leader knows nothing of it. So the host repeats the order until the committed state shows that it is done.
 */

import { askedOf, timersBefore, timersOfDates, type Agenda, type EffectCall, type Timer } from './agenda.js';
import { withCallTaken } from './call-windows.js';
import { encodeFailure } from './calls.js';
import { aheadMsOf } from './clocks.js';
import { LONGEST_OWN_PAUSE_MS } from './deciding.js';
import type { Lead, OpenCall } from './lead.js';
import { changeLead, leadOf, replicaOf } from './leading.js';
import { refused, retry, type Answer, type Mend } from './protocol.js';
import type { Replica } from './replica.js';
import type { Work } from './state.js';
import { valueIn } from './table.js';

export interface Stuck {
  readonly id: string;
  readonly kind: 'effect' | 'timer';
  /** The effect, or the name of the timer. */
  readonly to: string;
  readonly error: string;
}

/** `value` of the answer: whether the committed state still needs the order. */
export type Mended = 'ordered' | 'absent';

/** A smaller difference is within the usual error of clocks, and passes by itself. */
const LEAST_RESET_MS = 1_000;
const SET_AHEAD = 'it was set while the clock was ahead, so its date may be wrong';

/** The calls whose last attempt has failed, and the timers that wait for an operator or for corrected code. */
export function listStuck({ calls }: Lead, replica: Replica): readonly Stuck[] {
  const ofCalls = calls.flatMap(({ call, error, phase }): readonly Stuck[] =>
    error === undefined || phase.type === 'Ended'
      ? []
      : [{ id: call.id, kind: 'effect', to: call.to, error }],
  );
  const ofTimers = stuckTimers(replica).map((timer): Stuck => ({
    id: timer.firstId ?? timer.id,
    kind: 'timer',
    to: timer.name ?? '',
    error: timer.failures === undefined ? SET_AHEAD : (timer.error ?? 'its command was refused: see the log'),
  }));
  return [...ofTimers, ...ofCalls];
}

function stuckTimers({ service, now }: Replica): readonly Timer[] {
  if (service === undefined) return [];
  const { agenda, clockMs } = service;
  const found: Timer[] = [];
  // A refused command is due again within the longest pause. Its own quotes are escaped, so the search finds only the field.
  for (const { value } of timersBefore(agenda, clockMs + LONGEST_OWN_PAUSE_MS + 1))
    if (value.includes('"failures":')) found.push(JSON.parse(value) as Timer);
  for (const { key, value } of agenda.resetAt === undefined ? [] : timersOfDates(agenda)) {
    const timer = askedOf(key) < (agenda.resetAt ?? 0) ? (JSON.parse(value) as Timer) : undefined;
    if (timer !== undefined && (timer.setAt ?? 0) > now) found.push(timer);
  }
  return found;
}

/** The node must lead, and Raft must have confirmed that. */
export function mend(work: Work, order: Mend): Answer {
  // The node may have stepped down in this turn.
  if (work.group.raft.role !== 'leader' || leadOf(work).clock === undefined)
    return retry('the leader is not ready yet');
  const replica = replicaOf(work);
  const answer = (isOrdered: boolean): Answer => ({
    type: 'Done',
    value: (isOrdered ? 'ordered' : 'absent') satisfies Mended,
  });
  if (order.type === 'ResetClock') {
    const isAhead = aheadMsOf(work.state, work.group.raft, work.now) > LEAST_RESET_MS;
    if (isAhead) changeLead(work, { resetsClock: true });
    return answer(isAhead);
  }
  const row = replica.service && valueIn(replica.service.agenda.calls, order.id);
  if (row !== undefined) return mendCall(work, JSON.parse(row) as EffectCall, order.type) ?? answer(true);
  const timer = stuckTimers(replica).find(({ id, firstId = id }) => firstId === order.id);
  if (timer === undefined) return answer(false);
  const { ordered = [] } = leadOf(work);
  const others = ordered.filter(({ id }) => id !== timer.id);
  changeLead(work, { ordered: [...others, { id: timer.id, type: order.type }] });
  return answer(true);
}

/** Undefined if the order is noted. */
function mendCall(work: Work, call: EffectCall, type: 'Retry' | 'Drop'): Answer | undefined {
  const lead = leadOf(work);
  const { calls, backlog } = withCallTaken({ calls: lead.calls, backlog: lead.backlog }, call);
  const place = calls.findIndex((open) => open.call.id === call.id);
  const open = calls[place];
  if (open === undefined) return retry('the leader has not loaded this call yet');
  if (open.phase.type === 'Ended' || (type === 'Retry' && open.phase.type === 'Running')) return undefined;
  if (type === 'Retry' && calls !== lead.calls)
    return refused('invalidInput', 'this call waits behind older calls of its effect: retry or drop those');
  const phase: OpenCall['phase'] =
    type === 'Retry'
      ? { type: 'Waiting', untilMs: 0 }
      : { type: 'Ended', result: encodeFailure('an operator has dropped the call', true) };
  changeLead(work, { calls: calls.with(place, { ...open, phase }), ...(backlog && { backlog }) });
  return undefined;
}

/** Forgets the orders whose timers are gone. */
export function endOrders(work: Work, { timers }: Agenda): void {
  const { ordered = [] } = leadOf(work);
  if (ordered.length > 0)
    changeLead(work, { ordered: ordered.filter(({ id }) => valueIn(timers, id) !== undefined) });
}
