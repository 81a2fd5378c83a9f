/** A key, a lock and a timer of 26 days must last that long under restarts, and not much longer. */

import { dataCodec } from '../../../core/data/codec.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import type { KeyValueScenario } from '../settings.js';
import { PropertyBroken } from '../../world/state.js';
import { OWNER, perform, setOf, tellAlarm, type Work } from './churn.js';
import { CHURN, DAY_MS } from './scenario.js';

/** 26 days: more milliseconds than a signed 32-bit integer holds. */
const LIFE_MS = 26 * DAY_MS;
/** The factor by which a lease may last too long, because of clock drift and because leaders record passed time only roughly. */
const LONGER_BY = 1.03;
/**
 * A restart may extend a lease by the time since the leader last logged the passage of time (at most this share of the lease),
 * and by an election of a few timeouts.
 */
const PART_BETWEEN_TICKS = 1 / 20;
const TIMEOUTS_OF_A_RESTART = 4;

/**
 * Returns a function that gives the requests for a round. The first round of churn creates the key, the lock and the timer, and
 * later rounds check whether they have ended.
 */
export function watchLifetimes(
  { faults, settings }: KeyValueScenario,
  nowMs: () => number,
): (round: number) => Work {
  const restartMs = LIFE_MS * PART_BETWEEN_TICKS + TIMEOUTS_OF_A_RESTART * settings.node.electionTimeoutMs;
  const longestMs = LIFE_MS * LONGER_BY + new Set(faults.map(({ atMs }) => atMs)).size * restartMs;
  let armed: { readonly fromMs: number; readonly untilMs: number } | undefined;

  function check(what: string, askedAtMs: number, isAlive: boolean): void {
    if (armed === undefined) return;
    const days = (ms: number): string => `${(ms / DAY_MS).toFixed(1)} days`;
    const told = `${what} of ${days(LIFE_MS)} ${isAlive ? 'still runs' : 'has ended'} after ${days(nowMs() - armed.fromMs)}`;
    if (!isAlive && nowMs() < armed.fromMs + LIFE_MS)
      throw new PropertyBroken('nothing ends before its time', told);
    if (isAlive && askedAtMs > armed.untilMs + longestMs)
      throw new PropertyBroken('a lease does not begin again', told);
  }

  return function* (round) {
    const fromMs = nowMs();
    if (round === CHURN.first) {
      yield* perform(setOf('long/key', { expiresMs: LIFE_MS }));
      yield* perform({ type: 'AcquireLock', resource: 'long/lock', owner: OWNER, expiresMs: LIFE_MS });
      yield* tellAlarm(LIFE_MS);
      armed = { fromMs, untilMs: nowMs() };
      return;
    }
    check(
      'a time to live',
      fromMs,
      (yield* perform({ type: 'Get', key: 'long/key' })).code === KeyValueCode.got,
    );
    check(
      'a lock',
      fromMs,
      (yield* perform({ type: 'GetLock', resource: 'long/lock' })).code === LockCode.got,
    );
    const told = yield* tellAlarm(null);
    const fired = told.family === undefined && valuesEqual(told.value, dataCodec().encode(LIFE_MS));
    check('a timer', fromMs, !fired);
  };
}
