/** Recognizes the kind of a file, and validates it. A file is data: nothing in it is run, and it cannot name code to load. */

import { parseJsonFile } from '../../core/data/json-file.js';
import { parseSchedule, SCHEDULE_FORMAT, type Schedule } from '../explore/schedule.js';
import { isRecording } from '../recording/format.js';
import { openRecordingOfMachines } from '../recording/of-machines.js';
import type { OpenedRecording, RecordingOptions } from '../recording/open.js';
import { count, microseconds } from '../scenario/fault-shapes.js';
import { migrateTrace } from '../scenario/migrations/migrate.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';
import type { Shape } from '../scenario/shape.js';
import { STORE_SYSTEM } from '../system/forms.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnySystem } from '../system/system.js';
import type { TraceLine } from '../trace/record.js';
import { parseTrace } from '../trace/replay.js';
import type { Failure } from '../world/state.js';
import { exploredIn, exploredSystemRun, exploredTraceRun } from './explored-system.js';
import { reasonOf, requireScenario, requireShape } from './problems.js';
import type { GivenFile, Probability, RecordingWindow } from './protocol.js';
import { replayedRun } from './replayed-run.js';
import { MAX_EVENTS, type Run } from './run.js';
import { simulatedRun } from './simulated-run.js';

export interface Opened {
  readonly title: string;
  readonly run: Run;
  /** The system and scenario with which the simulator can repeat the run. Absent if it cannot. */
  readonly origin?: Origin;
  readonly probability?: Probability;
}

export interface Origin {
  readonly system: AnySystem;
  readonly scenario: Scenario;
}

export type Decode = (bytes: Uint8Array) => string;

/** What opening a file may need of the store. */
export interface StoreFiles {
  readonly system: AnySystem;
  openRecording(files: readonly GivenFile[], options: RecordingOptions): OpenedRecording;
  exploredRun(schedule: Schedule): Run;
}

const KINDS =
  'The page opens traces and scenarios of sim and shrink, the output of "explore --trace" and "why --json", and recordings.';

/** @throws Error that names the file, the cause and the remedy. */
export function openFiles(
  files: readonly GivenFile[],
  systems: readonly AnySystem[],
  decode: Decode,
  store: () => StoreFiles,
  window: RecordingWindow = {},
): Opened {
  const [first] = files;
  if (first === undefined) throw new Error(`No file was given. ${KINDS}`);
  const title = files.length === 1 ? first.name : `${first.name} and ${files.length - 1} more`;
  try {
    if (files.some(({ bytes }) => isRecording(bytes)))
      return { title, run: recordedRun(files, { ...window, systems }, store) };
    if (files.length > 1)
      throw new Error('only the files of recordings can be opened together. Choose one file.');
    const text = decode(first.bytes);
    const isTrace = /^\s*\{[^\n]*?"wavetank"\s*:\s*"trace"/.test(text);
    return { title, ...(isTrace ? openTrace(text.trim(), systems, store) : openJson(text, systems, store)) };
  } catch (error) {
    throw new Error(`Cannot open ${title}: ${reasonOf(error)}`, { cause: error });
  }
}

function recordedRun(files: readonly GivenFile[], options: RecordingOptions, store: () => StoreFiles): Run {
  const { trace, subject, notes, verified } =
    openRecordingOfMachines(files, options) ?? store().openRecording(files, options);
  const run = replayedRun(trace, subject, verified !== null);
  run.record.notes.push(...notes);
  return run;
}

function systemNamed(
  name: string,
  systems: readonly AnySystem[],
  store: () => StoreFiles,
): AnySystem | undefined {
  return systems.find((one) => one.name === name) ?? (name === STORE_SYSTEM ? store().system : undefined);
}

function openTrace(
  text: string,
  systems: readonly AnySystem[],
  store: () => StoreFiles,
): Omit<Opened, 'title'> {
  const trace = parseTrace(text);
  const { header, lines } = trace;
  const { scenario, failure, origin } = header;
  if (lines.length > MAX_EVENTS)
    throw new Error(
      `it has ${lines.length} steps, and the page shows up to ${MAX_EVENTS}. Make it smaller with "wavetank shrink".`,
    );
  requireShape(count('Was the file changed?', 1, 128), machinesOf({ ...scenario }), 'scenario.nodes');
  if (failure !== null && !isFailure(failure))
    throw new Error('the failure in its first line is damaged; was the file changed?');
  const damaged = lines.findIndex((line, i) => !isWhole(line, machinesOf(scenario), lines[i - 1]?.at ?? 0));
  if (damaged >= 0) throw new Error(`line ${damaged + 2} of the trace is damaged; was the file changed?`);

  if (origin !== undefined && origin !== 'exploration')
    throw new Error('its first line is damaged; was the file changed?');

  const system = systemNamed(
    scenario.system,
    origin === undefined ? systems : systems.map(exploredIn),
    store,
  );
  if (system === undefined) {
    const run = replayedRun(migrateTrace(trace, undefined), undefined);
    run.record.notes.push(`Only the steps are shown, and no states: ${needsCode(scenario.system)}`);
    return { run };
  }
  const current = requireScenario(scenario, system);
  const migrated = { header: { ...header, scenario: current }, lines };
  if (origin !== undefined) return { run: exploredTraceRun(migrated, system) };
  return { run: replayedRun(migrated, subjectOf(system, current)), origin: { system, scenario: current } };
}

function openJson(
  text: string,
  systems: readonly AnySystem[],
  store: () => StoreFiles,
): Omit<Opened, 'title'> {
  let json: Readonly<Record<string, unknown>>;
  try {
    json = { ...(parseJsonFile(text) as object) };
  } catch (error) {
    const why = text.trim() === '' ? 'it is empty' : (error as Error).message;
    throw new Error(`${why}${why.endsWith('?') ? '' : '.'} ${KINDS}`, { cause: error });
  }
  if ('model' in json) {
    if (json['steps'] === null)
      throw new Error('the exploration found no counterexample, so there is no run to show.');
    // The output of `explore --json` is a schedule that lacks the header fields, so add them.
    const schedule = parseSchedule(
      JSON.stringify({ wavetank: 'schedule', format: SCHEDULE_FORMAT, about: 'broken', ...json }),
    );
    // Only the settings of a user's system have a seed.
    if (!('seed' in Object(schedule.settings))) return { run: store().exploredRun(schedule) };
    const system = systems.map(exploredIn).find(({ name }) => name === schedule.model);
    if (system === undefined) throw new Error(needsCode(schedule.model));
    return { run: exploredSystemRun(schedule, system) };
  }
  const given = json['scenario'] ?? json;
  const { system: name, faults } = given as Partial<Scenario>;
  if (typeof name !== 'string' || faults === undefined)
    throw new Error(`it holds no run. ${KINDS} "wavetank sim --seed N --trace FILE" writes a trace.`);
  const system = systemNamed(name, systems, store);
  if (system === undefined) throw new Error(needsCode(name));
  const scenario = requireScenario(given, system);
  const opened = { run: simulatedRun(system, scenario, true), origin: { system, scenario } };
  if (!('points' in json)) return opened;
  const probability = { runs: json['runs'], points: json['points'] };
  requireShape(PROBABILITY, probability, '');
  return { ...opened, probability: probability as Probability };
}

function needsCode(system: unknown): string {
  return `the page lacks the code of the system ${JSON.stringify(system)}. Open the file with "npx wavetank view FILE --system CODE".`;
}

const FROM_WHY = 'Write the file again with "wavetank why --json".';
const PROBABILITY: Shape = {
  type: 'record',
  about: FROM_WHY,
  fields: {
    runs: count(FROM_WHY, 1),
    points: {
      type: 'list',
      about: FROM_WHY,
      most: 1_000,
      of: {
        type: 'record',
        about: FROM_WHY,
        fields: { atUs: microseconds(FROM_WHY), failed: count(FROM_WHY) },
      },
    },
  },
};

function isFailure({ property, detail, atUs, operations = [] }: Failure): boolean {
  return (
    areTexts([property, detail]) &&
    Number.isFinite(atUs) &&
    Array.isArray(operations) &&
    operations.length <= 100 &&
    operations.every(
      (row) =>
        typeof row?.text === 'string' &&
        Number.isFinite(row.invokedAt) &&
        Number.isFinite(row.answeredAt ?? 0),
    )
  );
}

/** Validates the fields that the page reads without a replay. The replay validates the rest. */
function isWhole(line: TraceLine, nodes: number, earliestUs: number): boolean {
  const { at, node, says = '' } = line;
  if (typeof says !== 'string') return false;
  if (!Number.isFinite(at) || at < earliestUs || !Number.isInteger(node) || node < 1 || node > nodes)
    return false;
  if ('crash' in line) return true;
  if (!areTexts(line.did)) return false;
  if ('start' in line) return Array.isArray(line.start?.stored);
  return (
    areTexts(line.saw) &&
    Array.isArray(line.turn?.events) &&
    line.turn.events.every((event) => typeof event === 'object' && event !== null)
  );
}

function areTexts(list: unknown): boolean {
  return Array.isArray(list) && list.every((item) => typeof item === 'string');
}
