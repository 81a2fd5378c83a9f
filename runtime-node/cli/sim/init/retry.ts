/** `wavetank init --retry`: tries the system file as the user has edited it. It writes no file. */

import { resolve } from 'node:path';
import { REQUESTS_FILE } from '../../../simulator/requests/format.js';
import { readRequestFile } from '../../../simulator/requests/read.js';
import { printable } from '../../../support/terminal.js';
import { printResult, type JsonFlag } from '../../shared/json-option.js';
import { asTested, guessWithRequests } from './as-tested.js';
import { guessProject } from './guess.js';
import { readProject } from './project.js';
import { headlineOf, reportTrial, trialLines } from './report.js';
import { furtherEdits, guessOfEdited, loadEdited } from './trial/edited.js';
import { makeTrial } from './trial/trial.js';

export async function retry(folder: string, system: string | undefined, flags: JsonFlag): Promise<void> {
  if (system === undefined) throw new Error('there is no system file to try. Run `wavetank init --record`');
  const edited = await loadEdited(folder, system);
  const read =
    edited.clients.recorded === undefined ? undefined : readRequestFile(resolve(folder, REQUESTS_FILE));
  const project = asTested(readProject(resolve(folder), edited.server.bundle.file), read ?? {});
  const first = guessOfEdited(
    read === undefined ? guessProject(project, {}) : guessWithRequests(project, {}, read, {}),
    edited,
  );
  const tried = await makeTrial(project, first, undefined);
  const trial = reportTrial(project, tried);
  const edits = furtherEdits(first, tried, edited.clients);
  const lines = [
    headlineOf(trial, system) ?? [],
    trialLines(trial, system),
    edits.length === 0 ? [] : [`Set these options in ${system}:`, ...edits.map((line) => `  ${line}`)],
  ];
  printResult(flags, { trial, edits }, printable(lines.flat().join('\n')));
}
