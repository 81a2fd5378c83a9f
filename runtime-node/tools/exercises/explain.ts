/** The story of a failed stage, and the files with which a student opens it in the other commands. */

import { mkdirSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import { FAILURE_FOLDER, LOCAL_FOLDER } from '../../adapter/support/ignored-folder.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { failureText } from '../../../sim/story/report-text.js';
import { labelled } from '../../../sim/story/rows.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { pinFaults } from '../../../sim/system/pin.js';
import { runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { explainFailure, reportRun } from '../../service/sweep/explain.js';
import type { Finding } from '../../service/sweep/failure-files.js';
import { quoted } from '../../adapter/support/quoted.js';
import { slugOf } from './definition-checks.js';
import { MESSAGES_END } from './endless-messages.js';
import type { GraderJob } from './grader-words.js';
import { reasonText, storyOf } from './result.js';
import type { FailedStage } from './stage.js';
import { studentReport } from './student-report.js';

interface Files {
  readonly exercise: string;
  readonly solution: string;
}

/** If the files will not stay, the story has only the command that grades the stage again. */
type Told = Files & Partial<Pick<GraderJob, 'isTemporary' | 'from'>>;

const LEFTOVER_HINT =
  'A second run of this seed fails in another way. Look for a variable outside the state: all nodes and all runs share it.';

/** Writes a module that exports the stage as `system`, for `--system` and for traces to refer to. Returns its path. */
export function writeStageFile(stage: string, { exercise, solution }: Files): string {
  const file = `${LOCAL_FOLDER}/stages/${slugOf(stage)}.ts`;
  const from = (target: string): string =>
    JSON.stringify(
      `./${relative(dirname(file), target).split(sep).join('/')}`.replace(/^\.\/(?=\.\.\/)/, ''),
    );
  mkdirSync(dirname(file), { recursive: true });
  writeOutput(
    file,
    `// Written by \`wavetank grade\`. Give this file to --system.
import { exercise } from ${from(exercise)};
import * as solution from ${from(solution)};

export const system = exercise.systemOf(${JSON.stringify(stage)}, solution);
`,
  );
  return file;
}

/** Shrinks the failing run, and writes its scenario and its trace. The next failure of the stage replaces them. */
export function explainStage(stage: string, system: AnySystem, failed: FailedStage, files: Told): string {
  const { failure, finding } = failed;
  const again = `npx wavetank grade --stage ${slugOf(stage)} --from ${files.from ?? 1}`;
  try {
    const file = writeStageFile(stage, files);
    if (finding === undefined && files.isTemporary === true)
      return storyOf(stage, failure, [reasonText(failure), ...labelled('again', [again])].join('\n'));
    if (finding === undefined) {
      const record = `npx wavetank sim --system ${quoted(file)} --seed ${failure.seed} --trace run.jsonl`;
      const look = failure.seed === undefined ? [] : [record, 'npx wavetank view run.jsonl'];
      return storyOf(stage, failure, [reasonText(failure), ...labelled('look', look)].join('\n'));
    }
    // A run that exceeds the message limit is not shrunk, because no run with fewer messages would exceed it.
    const shrinks = failure.property !== MESSAGES_END;
    const options = {
      profile: ALL_PROFILES,
      system: file,
      quiet: true,
      ...(!shrinks && { shrinkSeconds: 0 }),
    };
    const pinned = { ...finding, scenario: pinFaults(system, withPlainEnd(system, finding)) };
    const { report, run } = explainFailure(pinned, system, options, `${FAILURE_FOLDER}/${slugOf(stage)}`);
    // The rerun has broken another property, because the solution kept state from the first run. Its report would describe the
    // wrong mistake, so only a hint is given.
    if (report.property !== failure.property) return storyOf(stage, { ...failure, hint: LEFTOVER_HINT });
    const commands =
      files.isTemporary === true
        ? [{ label: 'again', command: again }]
        : report.commands.filter(({ label }) => shrinks || label !== 'shrink');
    const text = failureText({ ...(run ? studentReport(report, run) : report), commands });
    return storyOf(stage, failure, text.replace(/\n{3,}/g, '\n\n'));
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    // A folder that cannot be written must not hide the failure.
    const told = finding
      ? failureText(reportRun(finding.failure, finding.scenario, system))
      : reasonText(failure);
    return storyOf(stage, failure, [told, ...labelled('files', [`none: ${message}`])].join('\n'));
  }
}

/**
 * After the faults, the clients ask every node once more before the final reads. Shrinking keeps those requests, and they would
 * clutter the report with other values. So they are removed first, if the run still fails in the same way without them.
 */
function withPlainEnd(system: AnySystem, { scenario, report: { failure } }: Finding): Scenario {
  if (failure?.operations === undefined || scenario.workload.finalRequests !== 'answers and reads')
    return scenario;
  const plain: Scenario = { ...scenario, workload: { ...scenario.workload, finalRequests: 'reads' } };
  return runSystem(system, plain).failure?.property === failure.property ? plain : scenario;
}
