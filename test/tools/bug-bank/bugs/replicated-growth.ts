/** Mistakes in the ranges, watches, windows and clocks of a replicated service. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');
const core = (file: string, from: string, to: string): ReturnType<typeof edit> =>
  edit(`core/replicated/${file}.ts`, from, to);

export const REPLICATED_GROWTH: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/replicated/key-ranges.test.ts': [
    bug(
      'replicated-range-in-json-order',
      'a range has the order of the encoded keys',
      core('key-ranges', 'longer.sort(ascending).reverse()', 'longer.reverse()'),
    ),
  ],
  'test/core/replicated/watches.test.ts': [
    bug(
      'replicated-watch-misses-change-back',
      'a watch misses a value that changes back within a heartbeat',
      core(
        'watches',
        'if (reading !== undefined) markStale(work);',
        'if (leadOf(work).watched.basis === undefined) markStale(work);',
      ),
    ),
    bug(
      'replicated-kept-watch-trusted',
      'a kept watch is trusted without a look at the latest changes',
      core('watches', '  markStale(work);\n  const watch = mapGet', '  const watch = mapGet'),
    ),
    bug(
      'replicated-watch-ignores-last-key',
      'a range with a limit does not depend on its last key',
      core('stored-map', 'before: `${last}\\0`', 'before: last'),
    ),
    bug(
      'replicated-watch-ignores-size',
      'a watch of the size of a Map is not woken',
      core('uses', '(hasSize && change.hasOtherSize)', '(hasSize && false)'),
    ),
    bug(
      'replicated-every-watch-runs',
      'any change of a Map wakes all of its watches',
      core('uses', 'if (isWhole || (hasSize', 'if (true || isWhole || (hasSize'),
    ),
    bug(
      'replicated-long-watch-given-up',
      'a follower gives up a watch that waits for long',
      core('requests', 'work.now.monotonic + longWaitMsOf(request)', 'work.now.monotonic'),
    ),
  ],
  'test/runtime-node/service/machines/replicated-windows.test.ts': [
    bug(
      'replicated-call-begun-twice',
      'a call is loaded again when the backlog has ended',
      core('call-windows', 'if (before.backlog !== undefined) calls.sort', 'if (false) calls.sort'),
    ),
    bug(
      'replicated-waiting-call-outlives-deadline',
      'a call behind the window has no deadline',
      core('call-windows', 'if (call.deadline !== undefined) deadlines', 'if (false) deadlines'),
    ),
    bug(
      'replicated-stuck-timer-renamed',
      'a refused timer gets another id for the operator at each try',
      core('mending', 'id: timer.firstId ?? timer.id', 'id: timer.id'),
    ),
    bug(
      'replicated-timer-undoes-reset',
      'a timer from before a reset takes the time ahead again',
      core('agenda', 'askedOf(after.id) < resetAt', 'askedOf(after.id) < 0'),
    ),
    bug(
      'replicated-clock-undoes-reset',
      "the leader's clock takes the time ahead again after a reset",
      core('proposing', 'due: { ...clock.due, now }', 'due: clock.due'),
    ),
  ],
  'test/core/replicated/members.test.ts': [
    bug(
      'replicated-majority-left-to-dead-node',
      'a new leader removes a voter although the rest needs a dead one',
      core('members', 'if (haveAnswered(work, voters)) reconfigure', 'reconfigure'),
    ),
  ],
  'test/sim/replicated/growth.test.ts': [
    bug(
      'sweep-warns-of-bounded-cost',
      'a large cost that has stopped growing gets a warning',
      edit('sim/replicated/growth.ts', '2 * after.amount >= 3 * before.amount', 'true'),
    ),
    bug(
      'sweep-valid-at-limit',
      'a command that every node refuses fails no run',
      edit('sim/replicated/oracle.ts', 'this.#note(checkLimits(code, call));', ''),
    ),
  ],
};
