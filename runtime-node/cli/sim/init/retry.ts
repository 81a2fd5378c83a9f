/**
 * `wavetank init --retry`: goes on after the user's edit, with the corrections of `init`. It writes a system file again that the user has
 * not edited. For an edited one it prints the changes.
 */

import { resolve } from 'node:path';
import { REQUESTS_FILE } from '../../../simulator/requests/format.js';
import { readRequestFile } from '../../../simulator/requests/read.js';
import { variablesOf } from '../../../simulator/requests/recorded-env.js';
import { isUnedited } from '../../../simulator/requests/seal.js';
import { printable } from '../../../support/terminal.js';
import { printResult, type JsonFlag } from '../../shared/json-option.js';
import { asTested, guessWithRequests } from './as-tested.js';
import { systemText } from './files.js';
import { setExitCode } from './exit-code.js';
import { guessProject } from './guess.js';
import { replace } from './old-files.js';
import { askForEntry, completedEntry } from './own-entry.js';
import { readProject, textIn } from './project.js';
import { headlineOf, reportTrial, trialLines } from './report.js';
import { furtherEdits, guessOfEdited, loadEdited } from './trial/edited.js';
import { makeTrial } from './trial/trial.js';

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
