/** Mistakes that make a sweep `valid` although it has seen a reason against it. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');
const SWEEP = 'runtime-node/service/sweep';

export const VERDICTS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/service/check/check.test.ts': [
    bug(
      'untested-is-valid',
      'an untested finding changes no verdict',
      edit('sim/system/findings/kinds.ts', "kinds.includes('untested')", 'false'),
    ),
    bug(
      'accept-excuses-any-gap',
      'any entry of `accept` excuses each untested finding',
      edit('sim/system/findings/finding.ts', 'Object.hasOwn(accept, name)', 'Object.keys(accept).length > 0'),
    ),
    bug(
      'default-sweep-misses-goal',
      'a default sweep ends before it has reached its goals',
      edit(`${SWEEP}/sweep.ts`, 'while (options.mayGoOn === true', 'while (false'),
    ),
    bug(
      'failure-named-late',
      'a failure is named only after it is shrunk',
      edit(`${SWEEP}/findings.ts`, '!isNamed &&', 'false &&'),
    ),
  ],
  'test/runtime-node/service/sweep/reads.test.ts': [
    bug(
      'stored-map-not-inspected',
      'a misspelt field in an entry of a replicated map is not found',
      edit(`${SWEEP}/reads/data.ts`, 'value instanceof StoredMap', 'StoredMap === undefined'),
    ),
    bug(
      'missing-flag-is-optional',
      'a check of a flag that no state has is taken for an optional one',
      edit('sim/sweep/blind-checks.ts', '!isUniform && !isAlone && ', ''),
    ),
    bug(
      'callback-loses-result',
      'a callback without `return` is not noticed',
      edit(`${SWEEP}/reads/inspector.ts`, ' ?? lostResult;', ';'),
    ),
    bug(
      'misspelt-text-passes',
      'a comparison with a misspelt text is not noticed',
      edit(`${SWEEP}/reads/inspector.ts`, 'isNearly(text, each)', 'false'),
    ),
    bug(
      'nan-passes',
      'a comparison with NaN is not noticed',
      edit(`${SWEEP}/reads/inspector.ts`, 'includes(Number.NaN)', 'includes(Infinity)'),
    ),
    bug(
      'fakes-not-inspected',
      'a misspelt field of a fake is not found',
      edit(`${SWEEP}/reads/source-reads.ts`, " || method === 'fake'", ''),
    ),
  ],
  'test/runtime-node/service/check/awaited.test.ts': [
    bug(
      'unawaited-check-passes',
      'a check that nothing awaits leaves the exit code 0',
      edit('runtime-node/service/check/awaited.ts', 'real.exitCode ||= 1;', ''),
    ),
  ],
  'test/runtime-node/cli/sim.test.ts': [
    bug(
      'store-tested-for-user',
      "`sim` tests the store in a user's project",
      edit('runtime-node/cli/sim/scenario-file.ts', 'if (isInUsersProject())', 'if (!isInUsersProject)'),
    ),
  ],
};
