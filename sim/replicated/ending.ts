/**
 * What happens after a run, without the cluster and its faults: the open calls end, and the timers fire in their order. So a check of the
 * last state does not depend on how long the run was.
 */

import { emptyFifo, fifoToArray } from '../../core/collections/fifo.js';
import { term } from '../../core/machine/units.js';
import { dueTimer, type EffectCall } from '../../core/replicated/agenda.js';
import { effectFor, encodeFailure, encodeSuccess } from '../../core/replicated/calls.js';
import { digestOf } from '../../core/replicated/contents.js';
import { decideOwn, itemOfResult, type OwnItem } from '../../core/replicated/deciding.js';
import type { Applied, Replica } from '../../core/replicated/replica.js';
import { applyEntry, beginEntry, encodeResults } from '../../core/replicated/results.js';
import { rowAfter } from '../../core/replicated/table.js';
import { failureBy } from '../world/state.js';
import { endChecksOf } from './check-views.js';
import type { TestedCode } from './definition.js';
import { withoutClocks } from './model.js';
import type { Oracle } from './oracle.js';
import type { Outside } from './outside.js';

/** Timers may set each other for ever. This many follow those of the run in any case, and the larger number until `eventually` holds. */
const FURTHER_STEPS = 20;
const MAX_FURTHER_STEPS = 5_000;
/** A call whose fake fails this often stays open, unless it has a limit. */
const MAX_ATTEMPTS = 16;
const NEVER = { clockMs: Number.MAX_SAFE_INTEGER, now: Number.MAX_SAFE_INTEGER };

type Item = OwnItem & { readonly clockMs?: number };

/** @throws PropertyBroken */
export function judgeEnding(oracle: Oracle, outside: Outside, atUs: number): void {
  const { code } = oracle.latest;
  let { replica } = oracle;
  let lastCall = '';
  outside.finish();

  function nextResult({ service }: Replica): Item | undefined {
    for (;;) {
      const row = service && rowAfter(service.agenda.calls, lastCall);
      if (row === undefined) return undefined;
      lastCall = row.place;
      const item = resultOf(code, outside, JSON.parse(row.value) as EffectCall);
      if (item !== undefined) return item;
    }
  }

  const { timers, calls } = replica?.service?.agenda ?? {};
  const open = (timers?.rows.size ?? 0) + (calls?.rows.size ?? 0);
  const awaited = endChecksOf(code).filter(({ kind }) => kind === 'eventually');
  const holds = (): boolean => failureBy(() => oracle.judgeEnd(awaited, outside), atUs) === undefined;
  for (let steps = -open; replica?.service !== undefined && steps < MAX_FURTHER_STEPS + open; steps += 1) {
    const result = nextResult(replica);
    const item = result ?? dueTimer(replica.service.agenda, NEVER);
    if (item === undefined || (result === undefined && steps >= FURTHER_STEPS && holds())) break;
    const applied: Applied[] = [];
    replica = applyItem(code, replica, item, applied);
    for (const call of applied) oracle.follow(call, atUs);
  }
  if (replica?.service !== undefined) oracle.agenda.checkKept(replica.service.agenda);
  oracle.judgeEnd(endChecksOf(code), outside);
}

function resultOf(code: TestedCode, outside: Outside, call: EffectCall): Item | undefined {
  const { attempts } = effectFor(code, call) ?? {};
  let reason = '';
  for (let i = Math.min(attempts ?? Infinity, MAX_ATTEMPTS); i > 0; i -= 1) {
    const outcome = outside.attempt(call);
    if (typeof outcome === 'string') return itemOfResult(call, encodeSuccess(outcome));
    const { isFinal = false, isUnstorable = false } = outcome;
    ({ reason } = outcome);
    if (isFinal || isUnstorable) return itemOfResult(call, encodeFailure(reason, isUnstorable));
  }
  if (attempts === undefined && call.deadline === undefined) return undefined;
  return { ...itemOfResult(call, encodeFailure(reason, true)), now: call.deadline ?? 0 };
}

/** Makes the entry as a leader does, and applies it as a follower does. */
function applyItem(code: TestedCode, before: Replica, item: Item, calls: Applied[]): Replica {
  const now = Math.max(before.now, item.now ?? 0);
  const clockMs = Math.max((before.service?.clockMs ?? 0) + now - before.now, item.clockMs ?? 0);
  const heading = { now, clockMs, leader: 'last', maxSessionBytes: 0, maxKeyBytes: 0 };
  const node = { code: withoutClocks(code), node: 1, isForDebugger: false };
  const { replica, decisions } = decideOwn(
    { ...node, index: 0, heading, maxBytes: code.maxBytes, isHeapLimit: false },
    {
      replica: beginEntry(before, heading),
      queue: emptyFifo(),
      queuedBytes: 0,
      open: undefined,
      decisions: emptyFifo(),
      answers: emptyFifo(),
      bytes: 0,
    },
    item,
  );
  const payload = encodeResults({
    ...heading,
    decisions: fifoToArray(decisions),
    digest: digestOf(replica.contents),
  });
  return applyEntry({ ...node, calls }, before, 0, { term: term(0), payload })[0];
}
