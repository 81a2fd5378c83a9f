/**
 * Detects when the runs of a machine are too narrow to find a bug. Each text is a warning that is shown only if no run of the
 * sweep refutes it: see `Outcome.doubts`.
 */

import { limitsOnDown, mayBeDown, type Assumptions } from '../faults/assumptions.js';
import type { Scenario } from '../scenario/scenario.js';
import type { Outcome } from './outcome.js';

export const NO_PROPERTY =
  'nothing checks the states or the answers. Add `always`, `eventually`, `atEnd` or `clients.judge`; `sometimes` fails no run';
const ONE_NODE = 'every run had one node, so no message was sent. Give `nodes` a larger size, such as [3]';
const NO_CRASH = 'no node ever crashed, because `assumes.maxDown` lets none be down';
const SLOW_TIMERS =
  'the timers of the machine are far slower than `paceMs`, so the faults were too short for them. Give its longest timeout, in milliseconds';

/** A timer counts as slow if it is longer than this many times `paceMs`. That is half of the shortest ordinary fault phase. */
const SLOW_PACES = 12;

export class MachineBreadth {
  #hasTimer = false;
  #hasQuickTimer = false;

  constructor(
    readonly scenario: Scenario,
    readonly assumes: Assumptions,
    readonly paceMs: number,
  ) {}

  /** Records the timers that a step has set. @param nowMs the time of the step, by the monotonic clock of its node. */
  see(nowMs: number, effects: readonly { readonly type: string; readonly at?: number }[]): void {
    if (this.#hasQuickTimer) return;
    for (const { type, at = nowMs } of effects) {
      if (type !== 'SetTimer' || at <= nowMs) continue;
      this.#hasTimer = true;
      this.#hasQuickTimer ||= at - nowMs <= SLOW_PACES * this.paceMs;
    }
  }

  /**
   * The warnings and the disabled kinds of fault, for the run's report.
   *
   * @param isJudged whether the clients' answers are checked. It is undefined for a system without clients, which needs no
   * warning: without a property it gets no verdict anyway.
   */
  outcome(isJudged: boolean | undefined): Outcome {
    const { nodes } = this.scenario;
    const { clockJumps, maxClockErrorMs, linksLose, linkMs } = this.assumes;
    const limits = limitsOnDown(this.assumes, nodes);
    const hasJumps = clockJumps !== 'none' && maxClockErrorMs === undefined;
    return {
      doubts: {
        [ONE_NODE]: Number(nodes > 1),
        [NO_CRASH]: Number(
          Array.from({ length: nodes }, (_, i) => mayBeDown(limits, [i + 1])).includes(true),
        ),
        ...(this.#hasTimer && { [SLOW_TIMERS]: Number(this.#hasQuickTimer) }),
        ...(isJudged !== undefined && { [NO_PROPERTY]: Number(isJudged) }),
      },
      switchedOff: [
        ...(this.assumes.maxDown === 0 ? ['crashes'] : []),
        ...(hasJumps ? [] : ['clock jumps']),
        ...(linksLose === false ? ['lost and repeated messages'] : []),
        ...(linkMs === undefined ? [] : ['late messages, pauses and slow disks']),
      ],
    };
  }
}
