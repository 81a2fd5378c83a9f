/** Missing assertions, and mistakes in their handling. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');

export const ASSERTIONS: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/replicated/disk.test.ts': [
    bug(
      'replicated-lost-identity',
      'a log without its member is used',
      edit('core/replicated/records.ts', '(vote === undefined && lastIndex === 0)', 'true'),
    ),
    bug(
      'replicated-lost-record',
      'a missing record of the log is not noticed',
      edit('core/replicated/records.ts', 'record.number === firstRecord + place', 'true'),
    ),
    bug(
      'replicated-lost-tail',
      'a node starts without entries that it has applied',
      edit('core/replicated/records.ts', '(applied?.index ?? 0) <= lastIndex', 'true'),
    ),
    bug(
      'replicated-unissued-write',
      'a write counts as durable before it is issued',
      edit('core/replicated/machine.ts', 'write <= state.lastWrite', 'true'),
    ),
    bug(
      'replicated-late-report',
      'a late report lowers the durable write',
      edit('core/replicated/machine.ts', 'Math.max(state.durableWrite, write)', 'write'),
    ),
  ],
  'test/sim/check/isolation/anomalies.test.ts': [
    bug(
      'isolation-budget-hides-cycle',
      'a history is valid because the budget ends before its first forbidden cycle',
      edit('sim/check/isolation/cycle-search.ts', "rule === 'nonadjacent' && isCut", 'false'),
    ),
  ],
  'test/core/node/ranges.test.ts': [],
  'test/runtime-node/tester/programs/all-failures.test.ts': [
    bug(
      'emitter-by-text',
      "an error's own message decides whether it is an unheard event",
      edit(
        'sim/tester/processes/host-failure.ts',
        'unheard?.emitter',
        '/event on (\\S+) instance/.exec(detail)?.[1]',
      ),
    ),
  ],
  'test/runtime-node/tester/comparison/sweep.test.ts': [
    bug(
      'confirmed-failure-passes',
      'the run of a confirmed failure ends as valid',
      edit(
        'runtime-node/tester/comparison/runs.ts',
        'if (broken === undefined) return decided',
        'if (broken !== null) return decided',
      ),
    ),
    bug(
      'experiments-without-result',
      'a batch counts as done although its last experiments have not run',
      edit('runtime-node/tester/comparison/screen.ts', 'return examined;', 'return examined.slice(0, 1);'),
      edit('runtime-node/tester/comparison/sweep/experiments.ts', 'open.length === 0 ?', 'true ?'),
    ),
  ],
  'test/core/entities/run-assertions.test.ts': [
    bug(
      'assertion-fails-run',
      'an assertion of Wavetank fails the run',
      edit('core/workflows/assertions.ts', 'error instanceof ImpossibleRun', 'false'),
    ),
    bug(
      'step-ends-twice',
      'a step can end twice',
      edit('core/workflows/branches.ts', 'branch.waitsFor === step', 'true'),
    ),
  ],
};
