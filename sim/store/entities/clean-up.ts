/** Finds out by a call whether a run of a workflow has clean-up steps, in whichever generator they are written. */

import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import type { Branch } from '../../../core/workflows/branches.js';
import { replayed } from '../../../core/workflows/replay.js';
import type { Run } from '../../../core/workflows/run-state.js';
import { codeOfWorkflow } from '../../../core/workflows/workflow.js';
import { isolated } from './handlers.js';
import { watching, type SeenStep } from './watched-steps.js';

export interface StoredRun {
  readonly id: string;
  readonly run: Run;
  readonly journal: readonly Uint8Array[];
}

/**
 * Whether the run waits in a `try` whose `finally` block makes a step. This replays a copy of the run, and calls `return` on its
 * generators. That skips `catch` blocks, so only a `finally` block can keep one from ending. A step that lacks its `yield*`
 * counts too.
 */
export function hasCleanUpAhead(
  workflow: Entity,
  { id, run, journal }: StoredRun,
  timeLimit: TimeLimit | undefined,
): boolean {
  const steps: SeenStep[] = [];
  const code = codeOfWorkflow(watching(workflow, steps, false));
  if (code === undefined) return false;
  let isFound = false;
  isolated(timeLimit)(() => {
    try {
      const { open } = replayed(code, id, run, journal, undefined).branches;
      const before = steps.length;
      isFound = [...open.values()].some(({ branch }) => takesStepOnReturn(branch)) || steps.length > before;
    } catch {
      // Only the copy has thrown. The rules for handlers report an error of the real run.
    }
  });
  return isFound;
}

function takesStepOnReturn({ code, group }: Branch): boolean {
  return code.return(undefined).done !== true || (group !== undefined && takesStepOnReturn(group.owner));
}
