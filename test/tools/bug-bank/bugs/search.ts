/** Mistakes in the default sweep, in roles and in the driver of tests. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const SWEEP = 'runtime-node/service/sweep';
const ASSUMPTIONS = 'sim/faults/assumptions.ts';
const DRIVER = 'sim/hand/driver.ts';

export const SEARCH: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/service/sweep/budget.test.ts': [
    bug(
      'budget-drops-least-seeds',
      'a large system gets fewer than the least seeds',
      edit(`${SWEEP}/budget.ts`, 'this.#seeds / this.leastSeeds', '1'),
    ),
    bug(
      'budget-ignores-extra-runs',
      'the events of extra runs do not count',
      edit(`${SWEEP}/budget.ts`, '(next.extraEvents ?? 0)', '0'),
    ),
    bug(
      'extra-failure-is-lost',
      'a sweep passes although a burst fails',
      edit('sim/sweep/extra-runs.ts', 'const result = failed ?? ', 'const result = '),
    ),
    bug(
      'extra-runs-of-copied-system',
      'a system with its own storms gets bursts',
      edit('sim/system/sweep-storm.ts', 'this.storm === storm ? extrasOf', 'true ? extrasOf'),
    ),
  ],
  'test/runtime-node/service/sweep/stalls.test.ts': [
    bug(
      'repeats-are-a-stall',
      'a slow recovery fails because its steps repeat',
      edit('sim/sweep/purity-sample.ts', 'mayRepeat(early) || mayBeCut', 'false && mayBeCut'),
    ),
    bug(
      'saved-stall-is-cut',
      'the saved scenario of a stall has a short limit',
      edit('sim/system/repetition.ts', 'repeatsMs === undefined ? scenario', 'true ? scenario'),
    ),
  ],
  'test/sim/faults/inject.test.ts': [
    bug(
      'cut-spares-flight',
      'a cut spares the messages in flight in every scenario',
      edit('sim/world/network.ts', 'cutsLoseInFlight === true', 'cutsLoseInFlight === false'),
    ),
  ],
  'test/sim/search/bursts.test.ts': [
    bug(
      'repeat-overtakes-held',
      'a repeat overtakes the held message',
      edit('sim/world/late-types.ts', 'periodUs - (shiftedUs % periodUs)', 'periodUs'),
    ),
    bug(
      'load-without-restart',
      'no node restarts under load',
      edit('sim/faults/lasting-storms.ts', '{ restarts: true }', '{}'),
    ),
  ],
  'test/sim/system/roles.test.ts': [
    bug(
      'role-crashes-freely',
      "a role's `maxDown` is ignored",
      edit(ASSUMPTIONS, 'nodesOf(role, nodes), role.maxDown', 'nodesOf(role, nodes)'),
    ),
    bug(
      'role-loses-any-disk',
      "a role's `disks` is ignored",
      edit(ASSUMPTIONS, 'roleOf(assumptions.roles, node)?.disks ?? ', ''),
    ),
    bug(
      'role-is-asked',
      'clients ask a role that takes no requests',
      edit('sim/scenario/roles.ts', '?.takesRequests !== false', '!== null'),
    ),
    bug(
      'chain-spares-small-role',
      'no chain cuts off a role of one node',
      edit('sim/faults/chain.ts', 'world.roles !== undefined && this.#chance(HALF)', 'false'),
    ),
  ],
  'test/runtime-node/service/check/drive.test.ts': [
    bug(
      'drawn-write-repairs-test',
      'a drawn write follows the last step of a test',
      edit('runtime-node/service/check/drive.ts', "finalRequests: 'reads', ", ''),
    ),
    bug(
      'timer-syncs-held-writes',
      'an overdue timer makes held writes durable',
      edit(DRIVER, 'while (own.dueUs < atUs)', 'while (false)'),
    ),
    bug(
      'refused-step-passes',
      'a step that `assumes` rules out is silently left out',
      edit(DRIVER, 'throw new Error(refusal);', 'void refusal;'),
    ),
    bug(
      'test-writes-value-twice',
      'a value that a test writes twice gives a false alarm',
      edit('sim/hand/given-operation.ts', 'isUnique && ', 'false && '),
    ),
  ],
};
