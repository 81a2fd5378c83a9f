/**
 * The attempts of effects. The leader begins them only for committed calls. Its host runs those that the state shows as running, and
 * reports how they end. A new leader begins all open calls again, with the same keys.
 */

import type { Effect } from '../machine/effect.js';
import { DEFAULT_CONCURRENCY, pauseAfter, whyGivenUp, type AttemptFailure } from '../machine/retries.js';
import type { EffectCall, Times } from './agenda.js';
import { countKnown, fillWindows, type Windows } from './call-windows.js';
import type { Code } from './code.js';
import { DEFAULT_LIMITS } from './internal-limits.js';
import type { Lead, OpenCall } from './lead.js';
import { changeLead, leadOf } from './leading.js';
import type { AttemptReport } from './protocol.js';
import type { Work } from './state.js';
import { valueIn, type Table } from './table.js';

/** The effects of this version and the later ones. The first of each name fits the calls of that version best. */
export function effectsFrom(code: Code | undefined, version: number = 0): readonly Effect[] {
  return code === undefined || code.version < version
    ? []
    : [...effectsFrom(code.previous, version), ...code.effects];
}

export function effectFor(code: Code, { to, version }: EffectCall): Effect | undefined {
  return effectsFrom(code, version).find(({ name }) => name === to);
}

/** @param isDue whether the times have advanced, so that pauses and attempts may have ended. */
export function advanceCalls(work: Work, committed: Table, times: Times, isDue: boolean): void {
  const { calls: before, backlog: known } = leadOf(work);
  if (before.length === 0 && committed.rows.size === 0) return;
  const kept = before.filter(
    ({ call, phase }) => phase.type !== 'Ended' || valueIn(committed, call.id) !== undefined,
  );
  const knowsAll = (windows: Windows): boolean => countKnown(windows) === committed.rows.size;
  if (!isDue && kept.length === before.length && knowsAll({ calls: kept, backlog: known })) return;
  const effectOf = effectFinder(work.code);
  const windowOf = (name: string): number =>
    work.state.tuning.callWindow ??
    Math.max(
      DEFAULT_LIMITS.callWindow,
      ...effectsFrom(work.code).map((each) => (each.name === name && each.concurrency) || 0),
    );
  const { calls, backlog } = fillWindows(
    { calls: kept, backlog: known },
    committed,
    times.now,
    windowOf,
    work.state.tuning,
  );
  const running = new Map<string, number>();
  const count = (name: string): void => void running.set(name, (running.get(name) ?? 0) + 1);
  for (const { call, phase } of calls) if (phase.type === 'Running') count(call.to);

  function advance(open: OpenCall): OpenCall {
    const { call, phase } = open;
    if (phase.type === 'Ended') return open;
    const effect = effectOf(call);
    const reason = whyGivenUp(call, effect ?? {}, open, times.now);
    if (reason !== undefined) return ended(open, encodeFailure(reason, true));
    if (phase.type === 'Running')
      return work.now.monotonic < phase.timeoutAt
        ? open
        : failed(work, open, { reason: 'the attempt has timed out' });
    // Without the effect, the host reports a failure at once.
    const { concurrency = DEFAULT_CONCURRENCY, timeoutMs = work.state.tuning.electionTimeoutMs } =
      effect ?? {};
    if (times.clockMs < phase.untilMs || (running.get(call.to) ?? 0) >= concurrency) return open;
    count(call.to);
    return {
      ...open,
      phase: { type: 'Running', timeoutAt: work.now.monotonic + Math.ceil(timeoutMs / work.timeScale) },
    };
  }

  changeLead(work, { calls: calls.map(advance) });
  if (known !== undefined || backlog !== undefined)
    changeLead(work, { backlog, hasBacklog: !knowsAll({ calls, backlog }) });
}

/** Like `effectFor`, for many calls. Most have the effect of the one before. */
function effectFinder(code: Code): (call: EffectCall) => Effect | undefined {
  let last: { readonly call: EffectCall; readonly effect: Effect | undefined } | undefined;
  return (call) => {
    if (last?.call.to !== call.to || last.call.version !== call.version)
      last = { call, effect: effectFor(code, call) };
    return last.effect;
  };
}

/** For hosts. Each attempt has its own name. */
export function runningAttempts(lead: Lead | undefined): ReadonlyMap<string, OpenCall> {
  const running = lead?.calls.filter(({ phase }) => phase.type === 'Running') ?? [];
  return new Map(running.map((open) => [`${lead?.term} ${open.call.id} ${open.failures}`, open]));
}

/** A success counts even if its attempt has timed out. A late failure may come from the abort, and must not end a newer attempt. */
export function attemptEnded(work: Work, { id, failures, outcome }: AttemptReport): void {
  const { calls } = leadOf(work);
  const place = calls.findIndex(({ call }) => call.id === id);
  const open = calls[place];
  if (open === undefined || open.phase.type === 'Ended') return;
  if (typeof outcome === 'string')
    changeLead(work, { calls: calls.with(place, ended(open, encodeSuccess(outcome))) });
  else if (open.phase.type === 'Running' && open.failures === failures)
    changeLead(work, { calls: calls.with(place, failed(work, open, outcome)) });
}

function failed(
  work: Work,
  open: OpenCall,
  { reason, isFinal = false, isUnstorable = false, retryAfterMs }: AttemptFailure,
): OpenCall {
  if (isFinal || isUnstorable) return ended(open, encodeFailure(reason, isUnstorable));
  const pauseMs = retryAfterMs ?? pauseAfter(open.failures, effectFor(work.code, open.call));
  const { ms = 0, at = work.now.monotonic } = leadOf(work).clock ?? {};
  const untilMs = ms + (work.now.monotonic - at) * work.timeScale + pauseMs;
  return { ...open, failures: open.failures + 1, error: reason, phase: { type: 'Waiting', untilMs } };
}

function ended(open: OpenCall, result: string): OpenCall {
  return { ...open, phase: { type: 'Ended', result } };
}

export function encodeSuccess(value: string): string {
  return `{"ok":true,"value":${value}}`;
}

export function encodeFailure(error: string, isOutcomeUnknown: boolean): string {
  return JSON.stringify({ ok: false, error, isOutcomeUnknown });
}
