/**
 * Fails a step of a user's machine that does not return.
 *
 * Setting a time limit costs more than most steps do. So a run puts many steps under one limit (`System.timeLimit`). If that
 * limit is hit, the run begins again with a limit for each step. The cause may have been a pause of the computer, so the next run
 * shares limits again. Once a single step has hit its limit, all later runs limit each step, such as the run that records the trace.
 */

import inspector from 'node:inspector';
import { formOf } from '../../../sim/system/form-of.js';
import { restoringOutside } from '../../../sim/system/impurity.js';
import type { AnyHintedSystem, AnySystem } from '../../../sim/system/system.js';
import { PropertyBroken } from '../../../sim/world/state.js';
import { timeLimitOf } from '../../adapter/host/time-limit.js';

export const STEPS_END = 'steps terminate';

/** Far above what a correct step takes, so that a busy computer changes no verdict. */
const LIMIT_MS = 2_000;

/**
 * Adds the time limit for steps to a system of machines. Other systems are returned unchanged: entities and programs have their
 * own limits.
 */
export function withStepLimit(system: AnySystem, limitMs = LIMIT_MS): AnySystem {
  return limitedSystem(system, limitMs, false);
}

/**
 * Like `withStepLimit`, for an exhaustive exploration. That takes each distinct step only once, so each step gets its own limit
 * from the start.
 */
export function withExploredStepLimit(system: AnySystem, limitMs = LIMIT_MS): AnySystem {
  return limitedSystem(system, limitMs, true);
}

function limitedSystem(system: AnySystem, limitMs: number, isExplored: boolean): AnyHintedSystem {
  const { sweeping, shrinking, surround } = formOf(system);
  // No limit under a debugger, where a step may be paused for any time.
  if (!sweeping.timesSteps || inspector.url() !== undefined) return system;
  const limit = timeLimitOf(limitMs);
  const completes = (work: () => void): boolean => restoringOutside(() => limit(work));
  let hasEndlessStep = isExplored;
  /** A slice of this run was interrupted. */
  let isSuspect = false;
  /**
   * A machine that is always slow would have each run interrupted. So after two interruptions in a row, the next run limits each
   * step from its start. After three, the next 3 runs do so, then 7, and so on.
   */
  const slow = { runsLeft: 0, next: 0 };

  function limited<Result>(node: number, what: () => string, take: () => Result): Result {
    let result: Result | undefined;
    if (completes(() => void (result = take()))) return result as Result;
    hasEndlessStep = true;
    throw new PropertyBroken(
      STEPS_END,
      `node ${node} of "${system.name}", ${what()}: it has not returned after ${limitMs} real ms. Look for an endless loop`,
    );
  }

  const limiting =
    (machinesOf: AnySystem['machineOf']): AnySystem['machineOf'] =>
    (scenario) => {
      const machineOf = machinesOf(scenario);
      if (!hasEndlessStep && !isSuspect) return machineOf;
      return (node, version) => {
        const machine = machineOf(node, version);
        let steps = 0;
        return {
          ...machine,
          start(boot) {
            steps = 0;
            return limited(
              node,
              () => 'at its start',
              () => machine.start(boot),
            );
          },
          step(state, turn) {
            steps += 1;
            const what = (): string =>
              `${isExplored ? 'a step' : `step ${steps} since its start`} (${turn.events.map(({ type }) => type).join(', ')})`;
            return limited(node, what, () => machine.step(state, turn));
          },
        };
      };
    };

  return {
    ...system,
    machineOf: limiting((scenario) => system.machineOf(scenario)),
    ...(shrinking.uncheckedMachineOf && { uncheckedMachineOf: limiting(shrinking.uncheckedMachineOf) }),
    surround(run) {
      const before = isSuspect;
      const isSlow = !before && slow.runsLeft > 0;
      if (isSlow) [isSuspect, slow.runsLeft] = [true, slow.runsLeft - 1];
      try {
        return surround(run);
      } finally {
        if (!isSuspect) slow.next = 0;
        else if (!before && !isSlow) [slow.runsLeft, slow.next] = [slow.next, 2 * slow.next + 1];
        isSuspect = before;
      }
    },
    timeLimit(slice) {
      if (hasEndlessStep || isSuspect) {
        slice();
        return true;
      }
      // Count the calls to detect a timeout: after interrupting the work, the limit calls it again, and `slice` then returns at
      // once.
      let calls = 0;
      completes(() => {
        calls += 1;
        slice();
      });
      isSuspect = calls > 1;
      return !isSuspect;
    },
  };
}
