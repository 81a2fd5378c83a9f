/** The process in which `grade` runs a solution. It gets its job as an argument, and reports each stage when it is done. */

import { MAX_WARNINGS } from '../../../sim/system/outcome.js';
import { thrownInWords } from '../../../sim/world/authored.js';
import { ownFaultIn } from '../../adapter/support/own-fault.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { findStage } from './define.js';
import type { Exercise, ExerciseStage } from './exercise.js';
import { explainStage, writeStageFile } from './explain.js';
import { loadExercise } from './folder.js';
import { LOADS, RUNS, type GraderJob, type GraderWord } from './grader-words.js';
import { codeOf, loadSolution, redirectImports } from './load-solution.js';
import { NoGrade } from './no-grade.js';
import { limitedSystem, runStage, type FailedStage } from './stage.js';

const job = JSON.parse(process.argv[2] ?? '') as GraderJob;
const send = process.send?.bind(process);
// A solution has no use for the channel, and what it sent would count as a result.
delete process.send;

/** Sends a message and waits until it has left, because the next step of the solution may end the process. */
function say(word: GraderWord): Promise<void> {
  return new Promise((resolve) => {
    send?.(word, (error: Error | null) => (error === null ? resolve() : process.exit(1)));
  });
}

const warned = new Set<string>();

function warnOnce(text: string): void {
  if (warned.has(text) || warned.size >= MAX_WARNINGS) return;
  warned.add(text);
  process.stderr.write(`warning: ${text}\n`);
}

async function gradeStages(exercise: Exercise, stages: readonly ExerciseStage[]): Promise<void> {
  let systems;
  try {
    const solution = await loadSolution(job.solution);
    const code = codeOf(job);
    systems = stages
      .slice(job.done)
      .map((stage) => ({ stage, system: limitedSystem(exercise, stage, solution, code) }));
  } catch (error) {
    if (error instanceof NoGrade || ownFaultIn(error) !== undefined) throw error;
    return say({ type: 'unloadable', failure: { property: LOADS, detail: reasonOf(error) } });
  }
  await say({ type: 'loaded' });
  let explains = job.explains;
  for (const { stage, system } of systems) {
    if (job.explains && !job.isTemporary) offerStage(stage.name);
    let failed: FailedStage | undefined;
    try {
      failed = runStage(system, stage, job.from, warnOnce);
    } catch (error) {
      if (error instanceof NoGrade || ownFaultIn(error) !== undefined) throw error;
      failed = { failure: { property: RUNS, detail: thrownInWords(error) } };
    }
    await say({ type: 'graded', failure: failed?.failure });
    if (failed === undefined || !explains) continue;
    explains = false;
    await say({ type: 'story', text: explainStage(stage.name, system, failed, job) });
  }
}

/** Writes the system file of a stage, so that a student can inspect the stage even if it passes. */
function offerStage(stage: string): void {
  try {
    writeStageFile(stage, job);
  } catch (error) {
    process.stderr.write(`note: the file of the stage "${stage}" was not written: ${reasonOf(error)}\n`);
  }
}

try {
  redirectImports(job);
  const exercise = await loadExercise(job.exercise);
  const stages = job.stage === undefined ? exercise.stages : [findStage(exercise, job.stage)];
  await say({ type: 'exercise', name: exercise.name, stages });
  await gradeStages(exercise, stages);
} catch (error) {
  const fault = ownFaultIn(error);
  if (error instanceof NoGrade) await say({ type: 'no grade', reason: error.message });
  else await say({ type: 'error', message: reasonOf(fault ?? error), isOwnFault: fault !== undefined });
}
// Flush the output and exit explicitly, because a timer or socket of the solution could keep the process alive.
process.stdout.write('', () => process.exit(0));
