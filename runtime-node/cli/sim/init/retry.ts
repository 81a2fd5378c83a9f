/**
 * `wavetank init --retry`: goes on after the user's edit, with the corrections of `init`. It writes a system file again that the user has
 * not edited. For an edited one it prints the changes.
 */

import { resolve } from 'node:path';
import { REQUESTS_FILE } from '../../../tester/requests/format.js';
import { readRequestFile } from '../../../tester/requests/read.js';
import { variablesOf } from '../../../tester/requests/recorded-env.js';
import { isUnedited } from '../../../tester/requests/seal.js';
import { printable } from '../../../adapter/support/terminal.js';
import { printResult, type JsonFlag } from '../../shared/json-option.js';
import { asTested, guessWithRequests } from '../../../tester/init/as-tested.js';
import { systemText } from '../../../tester/init/files.js';
import { setExitCode } from './exit-code.js';
import { guessProject } from '../../../tester/init/guess.js';
import { replace } from '../../../tester/init/old-files.js';
import { askForEntry, completedEntry } from '../../../tester/init/own-entry.js';
import { readProject, textIn } from '../../../tester/init/project.js';
import { headlineOf, reportTrial, trialLines } from '../../../tester/init/report.js';
import { furtherEdits, guessOfEdited, loadEdited } from '../../../tester/init/trial/edited.js';
import { makeTrial } from '../../../tester/init/trial/trial.js';

export async function retry(folder: string, system: string | undefined, flags: JsonFlag): Promise<void> {
  if (system === undefined) throw new Error('there is no system file to try. Run `wavetank init --record`');
  const edited = await loadEdited(folder, system);
  const file = resolve(folder, REQUESTS_FILE);
  const read = edited.clients.recorded === undefined ? undefined : readRequestFile(file);
  const entry = completedEntry(folder);
  const project = asTested(readProject(resolve(folder), entry ?? edited.server.bundle.file), read ?? {});
  const isRenewed = entry !== undefined && isUnedited(textIn(folder, system));
  const guessed =
    read === undefined
      ? guessProject(project, {})
      : guessWithRequests(project, {}, read, isRenewed ? variablesOf(read, file) : {});
  const first = isRenewed
    ? { ...guessed, isCommonJs: system.endsWith('.cjs') }
    : guessOfEdited(guessed, edited);
  const tried = await makeTrial(project, first);
  if (isRenewed) replace(folder, { [system]: systemText(tried.guess, tried.evidence.replay) });
  const trial = reportTrial(project, tried, askForEntry(folder, tried, read));
  const edits = isRenewed ? [] : furtherEdits(project, first, tried, edited);
  const lines = [
    headlineOf(trial, system) ?? [],
    isRenewed ? `Wrote ${system} again. It now starts ${entry}.` : [],
    trialLines(trial, system),
    edits.length === 0 ? [] : [`Set these options in ${system}:`, ...edits.map((line) => `  ${line}`)],
    trial.result === 'works' ? ['Search for bugs:', `  ${project.tool.exec} wavetank sim`] : [],
  ];
  printResult(flags, { trial, edits }, printable(lines.flat().join('\n')));
  setExitCode(trial);
}
