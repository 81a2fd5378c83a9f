/** Mistakes of workflows that show when an operator steps in, or in the sagas of `workflow-system.ts`. Its default sweep finds each of them. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('entities');

export const OPERATORS: readonly Bug[] = [
  bug(
    'run-step-without-input',
    'a recorded step is recognized by its target alone',
    edit(
      'core/workflows/replay.ts',
      'if (first !== undefined) throw otherInput',
      'if (first === null) throw otherInput',
    ),
  ),
  bug(
    'run-child-of-other-input',
    'a child gives the result of another input',
    edit('core/workflows/run.ts', 'status !== undefined && !beganWith(run, input)', 'status === null'),
  ),
  bug(
    'run-next-keeps-keys',
    'a continued run has the keys of the run before it',
    edit('core/workflows/advance.ts', 'originOfNextRun(handling.key, run)', 'run.origin'),
  ),
  bug(
    'run-erased-untold',
    'the parent of an erased child is not told',
    edit('core/entities/erasure.ts', 'return [...kept, ...added];', 'return kept;'),
  ),
  bug(
    'run-erased-loses-result',
    'an erasure loses the result that a child has not delivered yet',
    edit('core/entities/erasure.ts', 'return [...kept, ...added];', 'return added;'),
  ),
  bug(
    'run-clean-up-at-new-leader',
    'a new leader ends a cancelled call at once, although the attempt of the old one may still run',
    edit('core/actors/entities/dispatch.ts', 'if (waitMs > 0) {', 'if (waitMs === null) {'),
  ),
  bug(
    'run-error-overtakes-call',
    'the error of a branch does not wait for the calls of its siblings',
    edit(
      'core/workflows/branches.ts',
      "cause !== 'race' && waitsFor.isBegun",
      "cause !== 'race' && cause !== 'error' && waitsFor.isBegun",
    ),
    edit('core/workflows/steps.ts', 'beginLingering(run, step)', 'false'),
  ),
  bug(
    'run-branch-not-undone',
    'the error of a branch passes no `finally` block of its owner',
    edit(
      'core/workflows/branches.ts',
      'isCancelled || !all.keepsErrorsInBranches || branch',
      'isCancelled || branch',
    ),
  ),
  bug(
    'run-second-cancel-silent',
    'a second cancellation does nothing, and is answered as done',
    edit('core/workflows/control.ts', ' : explainCancelling(handling);', ' : undefined;'),
  ),
  bug(
    'run-step-used-twice',
    'a step that is used a second time ends at once',
    edit('core/workflows/flow.ts', 'if (rules > 1) markUsed(step);', ''),
    edit('core/workflows/branches.ts', "claimStep(step, kind === 'race')", 'void step'),
  ),
].map((mistake) => under('workflows', mistake));
