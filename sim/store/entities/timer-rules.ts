/** The rules for the timers of entities: each fires once, never early, and eventually. */

import type { EntityRecord } from '../../../core/entities/record.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import { EPOCH_MS } from '../../world/clock.js';
import { PropertyBroken } from '../../world/state.js';
import { ONCE } from './answer-rules.js';
import type { Commit } from './commits.js';
import { TERMINATES } from './handlers.js';

export interface TimerSettings {
  /** The microseconds of simulated time that one millisecond in the records stands for. */
  readonly usPerMs: number;
  /** Whether the clocks stay within the drift that the nodes assume. */
  readonly areClocksSound: boolean;
  /** How far a wall clock may now be ahead of the true time. */
  readonly wallErrorMs: () => number;
}

export interface TimerRules {
  committed(commit: Commit, before: EntityRecord): void;
  /** Whether some timer has not fired yet. */
  hasTimers(): boolean;
  /**
   * Describes a timer that the run must still wait for; undefined if there is none. That is a timer without a delay, or a short
   * one that was set by `untilUs`.
   */
  awaited(untilUs: number): string | undefined;
}

interface SetTimer {
  readonly atUs: number;
  readonly delayMs: number;
  /** The due time of a timer that follows the wall clock. */
  readonly date: number | undefined;
}

const NOT_EARLY = 'timers never fire early';
const LONGEST_CHAIN = 1_000;
const LONGEST_AWAITED_MS = 10_000;

export function createTimerRules(
  { usPerMs, areClocksSound, wallErrorMs }: TimerSettings,
  nowUs: () => number,
): TimerRules {
  const timers = new Map<string, SetTimer>();
  /** By key: how many timers without a delay have fired in a row. */
  const chains = new Map<string, number>();

  function committed({ key, record, proposedAtUs }: Commit, before: EntityRecord): void {
    const nameOf = (number: number): string => `timer ${number} of ${describeEntityKey(key)}`;
    const fired = timers.get(nameOf(record.timer));
    const atUs = nowUs();
    if (record.timer !== 0) {
      if (fired === undefined)
        throw new PropertyBroken(ONCE, `timer ${record.timer} fired again, or after its end`);
      const passedMs = (atUs - fired.atUs) / usPerMs;
      if (areClocksSound && fired.date === undefined && passedMs < fired.delayMs)
        throw new PropertyBroken(NOT_EARLY, `a timer of ${fired.delayMs} ms fired after ${passedMs} ms`);
      const earlyMs = (fired.date ?? 0) - EPOCH_MS - atUs / usPerMs;
      if (earlyMs > wallErrorMs())
        throw new PropertyBroken(
          NOT_EARLY,
          `a timer fired ${earlyMs} ms before its date, and the clocks err by ${wallErrorMs()} ms at most`,
        );
    }
    const kept = new Set(record.timers.map(({ number }) => number));
    for (const { number } of before.timers) if (!kept.has(number)) timers.delete(nameOf(number));
    const chain = fired?.delayMs === 0 ? (chains.get(key) ?? 0) + 1 : 0;
    chains.set(key, chain);
    if (chain === LONGEST_CHAIN) {
      throw new PropertyBroken(
        TERMINATES,
        `${chain} timers without a delay have set one another. If that is meant, give them a delay of 1 ms`,
      );
    }
    for (const { number, delayMs, dueAt, isDate } of record.timers) {
      if (number <= before.timersSet) continue;
      const ms = isDate ? Math.max(0, dueAt - record.now) : delayMs;
      timers.set(nameOf(number), { atUs: proposedAtUs, delayMs: ms, date: isDate ? dueAt : undefined });
    }
  }

  return {
    committed,
    hasTimers: () => timers.size > 0,
    awaited(untilUs) {
      for (const [name, { atUs, delayMs, date }] of timers) {
        if (date !== undefined) continue;
        if (delayMs === 0 || (atUs <= untilUs && delayMs <= LONGEST_AWAITED_MS))
          return `${name} has not fired`;
      }
      return undefined;
    },
  };
}
