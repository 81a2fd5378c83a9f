/** The output of `wavetank init`: its guesses, the results of the trial run, and the next commands. */

import { many, oneLine } from '../../../sim/story/rows.js';
import { installedAt } from '../../service/modules/manifest.js';
import { quoted } from '../../adapter/support/quoted.js';
import { packageVersion } from '../../adapter/support/version.js';
import { packageFolder } from '../../adapter/support/package-folder.js';
import { MAX_REPLICAS, type Replicas } from './deployment/deployment.js';
import { loadingOfSchema, type Guess } from './guess.js';
import { OWN_ENTRY } from './own-entry.js';
import type { Project } from './project.js';
import { describeSchema } from './schema.js';
import { describeService } from './services.js';
import { adviceOf, outcomeOf } from './trial/advice.js';
import { isUseless, works } from './trial/evidence.js';
import type { Trial } from './trial/rounds.js';
import { KINDS } from './variables.js';

const MAX_CAUSE_CHARS = 200;

type Reason = readonly [label: string, text: string];

/** The field `trial` of `--json`. */
export interface TrialReport {
  readonly result: 'works' | 'fails' | 'not tried';
  readonly runs: number;
  readonly corrections: readonly string[];
  readonly outcome: readonly string[];
  readonly advice: readonly string[];
  /** The file that the user is asked to complete. */
  readonly entry?: string;
}

export function reasonsOf({ entry }: Project, guess: Guess): readonly Reason[] {
  const { services, port, runner } = guess;
  const { replicas, workers } = guess.deployment;
  return [
    ['program', `${[guess.entry, ...guess.argv].join(' ')}, from ${entry.source}`],
    ['port', `${port.number}, ${port.source}`],
    ...(replicas === undefined ? [] : [['replicas', describeReplicas(replicas)] as const]),
    ...workers.map((worker): Reason => [
      'worker',
      `${[worker.entry, ...worker.argv].join(' ')} on ${describeReplicas(worker)}`,
    ]),
    ...(guess.recorded === undefined ? [['request', `GET ${guess.path}`] as const] : []),
    ...KINDS.flatMap((kind): Reason[] =>
      services[kind] === undefined ? [] : [[kind, describeService(services[kind])]],
    ),
    ...(services.postgres === undefined ? [] : [['schema', describeSchema(guess.schema)] as const]),
    ['runner', `${runner === 'node' ? 'node:test' : runner}, ${guess.runnerSource}`],
    ...[...guess.envFiles, ...(services.postgres === undefined ? [] : loadingOfSchema(guess).envFiles)].map(
      (name): Reason => ['note', `the test reads ${name.replace(/^\.\//, '')}, so CI needs that file too`],
    ),
    ...guess.notes.map((text): Reason => ['note', text]),
  ];
}

function describeReplicas({ count, source }: Replicas): string {
  return `${many(Math.min(count, MAX_REPLICAS), 'host')}${count > MAX_REPLICAS ? ` in place of ${count}` : ''}, from ${source}`;
}

export function reportTrial(
  project: Project,
  { guess, evidence, corrections, runs }: Trial,
  asksForEntry = false,
): TrialReport {
  if (evidence.obstacle !== undefined)
    return { result: 'not tried', runs, corrections, outcome: evidence.obstacle.split('\n'), advice: [] };
  const round = { project, guess, evidence };
  return {
    result: works(evidence) && !isUseless(evidence.replay) ? 'works' : 'fails',
    runs,
    corrections,
    outcome: outcomeOf(round),
    advice: adviceOf(round),
    ...(asksForEntry && { entry: OWN_ENTRY }),
  };
}

/** The first line of the output if the trial does not work: the cause and the edit. */
export function headlineOf(
  { result, outcome, advice, entry }: TrialReport,
  system: string,
): string | undefined {
  const [first = ''] = outcome;
  const edit = entry === undefined ? advice[0] && `In ${system}: ${advice[0]}` : `Complete ${entry}.`;
  const cause = (edit === undefined ? first : oneLine(first, MAX_CAUSE_CHARS)).replace(/[.:]$/, '');
  return result === 'works' ? undefined : [`Not ready: ${cause}.`, edit ?? []].flat().join(' ');
}

export function trialLines(
  { result, corrections, outcome, advice, entry }: TrialReport,
  system: string,
): readonly string[] {
  const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);
  const [first, ...rest] = outcome;
  return [
    ...(corrections.length === 0
      ? []
      : ['Runs without faults led to these corrections:', ...indented(corrections)]),
    {
      works: `In a run without faults, ${first}`,
      fails: `A run without faults fails: ${first}`,
      'not tried': `The guesses are not tried: ${first}`,
    }[result],
    ...indented(rest),
    ...(result === 'not tried' ? ['To try them afterwards, run `wavetank init --force`.'] : []),
    ...(advice.length === 0
      ? []
      : [`${result === 'works' ? 'Check' : 'Correct'} this in ${system}:`, ...indented(advice)]),
    ...(entry === undefined
      ? []
      : [
          `Your tests may build the application in another way. Write that into ${entry}, which has an example.`,
        ]),
    ...(result === 'fails' ? ['After your edit, `wavetank init --retry` goes on from it.'] : []),
  ];
}

/** No registry has Wavetank, so the project gets a tarball of the package that runs this command. */
export function installCommands({ folder, tool }: Project, { recorded }: Guess): readonly string[] {
  const tarball = `./wavetank-${packageVersion()}.tgz`;
  const specs = Object.entries({
    wavetank: tool.name === 'yarn' ? `wavetank@file:${tarball}` : tarball,
    // The same version as Wavetank's, so that the project gets only one copy.
    ...(recorded === undefined && { 'fast-check': 'fast-check@4' }),
  }).filter(([name]) => installedAt(folder, name) === undefined);
  if (specs.length === 0) return [];
  return [
    // npm packs Wavetank whatever the project's package manager is: only npm can pack another folder, and it comes with Node.
    ...(specs[0]?.[0] === 'wavetank' ? [`npm pack ${quoted(packageFolder())}`] : []),
    `${tool.add} ${specs.map(([, spec]) => spec).join(' ')}`,
  ];
}
