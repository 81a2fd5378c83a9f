/**
 * `wavetank replay`: feeds a trace's inputs to the machines again and compares their outputs bit for bit. It also has the tools
 * for inspecting a trace: the debugger, causes, comparisons and exports.
 */

import { Command, Option } from 'commander';
import { migrateTrace } from '../../../sim/scenario/migrations/migrate.js';
import { openRecordingOfMachines } from '../../../sim/recording/of-machines.js';
import type { OpenedRecording } from '../../../sim/recording/open.js';
import { DEFAULT_MAX_EVENTS } from '../../../sim/recording/window.js';
import { formOf } from '../../../sim/system/form-of.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { openSession } from '../../../sim/trace/debugger/session.js';
import { tolerantSubject, withRecordedEvents } from '../../../sim/trace/old-trace.js';
import { FORMAT_WITHOUT_HASHES, type TraceLine } from '../../../sim/trace/record.js';
import { doubtAboutEnd, parseTrace, walkTrace, type Trace, type Walk } from '../../../sim/trace/replay.js';
import type { SystemSubject } from '../../../sim/trace/subject.js';
import { describeInput, describeNode } from '../../../sim/trace/line-text.js';
import { buildTimeline, lastLine, type Timeline } from '../../../sim/trace/timeline.js';
import { hasChanged } from '../../service/modules/trace-source.js';
import { readRecording } from '../../adapter/recorder/files.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { packageVersion } from '../../adapter/support/version.js';
import { seconds, wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { quoted } from '../../adapter/support/quoted.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { debug } from './debug.js';
import { inspectLine } from './inspect.js';
import { isRecordingPath, recordedSystem } from './recording-source.js';
import {
  breakView,
  checkView,
  diffView,
  EXPORTS,
  readCondition,
  readRange,
  VIEW_CODES,
  whyView,
  type ExportFormat,
  type View,
} from './replay-views.js';
import { loadRecordedSystem, loadSystem } from '../../tools/systems/load-system.js';
import { trySystem } from './system-file.js';
import { withStoryWords } from '../../../sim/story/debugger-words.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { filledInRun } from '../../adapter/support/hiding.js';
import { systemFileFor } from './scenario-file.js';

interface ReplayFlags {
  readonly system?: string;
  readonly from?: number;
  readonly to?: number;
  readonly state?: boolean;
  readonly json?: boolean;
  readonly debug?: boolean;
  readonly check?: boolean;
  readonly inspect?: number;
  readonly break?: string;
  readonly why?: number;
  readonly diff?: string;
  readonly export?: ExportFormat;
  readonly out?: string;
  readonly until?: number;
  readonly events?: number;
}

/** Lines of the story that are shown before the point where a replay ends. */
const SHOWN_LINES = 10;

export function replayCommand(): Command {
  return new Command('replay')
    .description('replay a trace, check that the code still does the same, and inspect it')
    .argument(
      '<file>',
      'a trace, as written by `wavetank sim`; or a file or folder of `wavetank serve --record`',
    )
    .argument('[more...]', 'further files or folders of the recording, such as those of other nodes')
    .option('--system <file>', 'the file that exports its system, if it has moved or is outside your project')
    .option('--to <n>', 'stop at line N', wholeNumber('--to', 0))
    .option('--state', "show each node's state where the replay ends")
    .option('--json', 'print one JSON object')
    .addOption(
      new Option('--debug', 'go through the trace, forward and back').conflicts(['why', 'diff', 'export']),
    )
    .addOption(
      new Option('--inspect <n>', "stop at line N in Node's debugger")
        .argParser(wholeNumber('--inspect', 1))
        .conflicts(['debug', 'break', 'why', 'diff', 'export', 'to']),
    )
    .addOption(
      new Option(
        '--check',
        'find the first command that breaks an invariant of a replicated state machine',
      ).conflicts(['debug', 'inspect', 'break', 'why', 'diff', 'export']),
    )
    .option('--break <condition>', 'find the first line at which a condition holds; with --debug: stop there')
    .addOption(
      new Option('--why <n>', 'show the events that led to line N')
        .argParser(wholeNumber('--why', 1))
        .conflicts(['diff', 'export']),
    )
    .addOption(
      new Option('--diff <file>', 'show where this trace and another one diverge').conflicts(['export']),
    )
    .addOption(
      new Option('--export <format>', 'export the trace for another program').choices(Object.keys(EXPORTS)),
    )
    .option('--out <file>', 'with --export: write to this file')
    .option('--from <n>', 'with --export, --break and --check: begin at line N', wholeNumber('--from', 1))
    .option(
      '--until <seconds>',
      'of a recording: the timeline ends this long after its beginning',
      seconds('--until'),
    )
    .option(
      '--events <n>',
      `of a recording: the timeline has about the last N events (default: ${DEFAULT_MAX_EVENTS})`,
      wholeNumber('--events', 1),
    )
    .addHelpText(
      'after',
      `
--export svg is a space-time diagram (the last 200 lines, unless --from and --to say which), perfetto is for
https://ui.perfetto.dev, shiviz for https://bestchai.bitbucket.io/shiviz. In the debugger, help lists the commands and
help break shows how conditions are written; commands can be piped in, one a line.

The trace of another system than ours names the file that exports it, as seen from the folder of the trace.

Exit codes: 0 the replay matches (the traces are equal, the condition holds, all was understood), 1 the replay diverges
from the record (the traces diverge, an invariant is broken), 2 the file is no trace or an argument is wrong (a piped command was not
understood), 3 the condition never holds (--check had nothing to check).

Examples:
  wavetank replay wavetank-failure-files/42.jsonl
  wavetank replay wavetank-failure-files/42.jsonl --to 1200 --state
  wavetank replay wavetank-failure-files/42.jsonl --debug
  wavetank replay wavetank-failure-files/42.jsonl --break 'count(role, leader) > 1' --state
  wavetank replay wavetank-failure-files/42.jsonl --why 1200
  wavetank replay wavetank-failure-files/42.jsonl --export svg --from 1100 --to 1200 --out storm.svg
  wavetank replay data/node-1-recording data/node-2-recording --debug`,
    )
    .action(async (file: string, more: readonly string[], flags: ReplayFlags, command: Command) => {
      if (flags.out !== undefined && flags.export === undefined) {
        refuseArguments(command, '--out needs --export, such as --export svg --out storm.svg');
      }
      const open = await openPaths(file, more, flags, command);
      process.exitCode = await trySystem(open.systemFile, command, async () => {
        if (flags.debug === true) return runDebugger(openTimeline(open, command), flags, command);
        if (flags.inspect !== undefined) return inspect(open, flags.inspect, command);
        if (!wantsView(flags)) return replay(open, flags, command);
        return showView(await viewOf(openTimeline(open, command), flags, command), flags);
      });
    });
}

function wantsView(flags: ReplayFlags): boolean {
  return [flags.why, flags.diff, flags.export, flags.break, flags.check].some((flag) => flag !== undefined);
}

/** A trace from a file, with what is known of its system. */
interface OpenTrace {
  readonly trace: Trace;
  readonly file: string;
  readonly subject: SystemSubject;
  /** The user's file that defines the traced system; undefined for the built-in store. */
  readonly systemFile: string | undefined;
  /** A known change, other than the machine's code, that may explain a diverging replay; undefined if there is none. */
  readonly changed: string | undefined;
  readonly recording?: Pick<OpenedRecording, 'notes' | 'verified'>;
}

async function openPaths(
  file: string,
  more: readonly string[],
  flags: ReplayFlags,
  command: Command,
): Promise<OpenTrace> {
  if (!orRefuse(file, command, () => isRecordingPath(file))) {
    if (more.length === 0 && flags.until === undefined && flags.events === undefined)
      return openTrace(file, flags.system, command);
    refuseArguments(
      command,
      `${file} is no recording, and only recordings take further files, --until and --events`,
    );
  }
  try {
    const files = readRecording([file, ...more]);
    const { systemFile, isChanged } = recordedSystem(files, flags.system);
    const options = {
      systems: systemFile === undefined ? [] : [await loadRecordedSystem(systemFile)],
      maxEvents: flags.events,
      untilUs: flags.until && Math.round(flags.until * 1_000_000),
      verifiesAll: flags.debug !== true && !wantsView(flags),
    };
    const { trace, subject, ...recording } =
      openRecordingOfMachines(files, options) ??
      (await import('../../../sim/store/recording.js')).openRecording(files, options);
    for (const note of recording.notes) process.stderr.write(`${pc.yellow('note:')} ${note}\n`);
    const changed = isChanged ? `${systemFile} has changed since the recording` : undefined;
    return { trace: trace as Trace, file, subject, systemFile, changed, recording };
  } catch (error) {
    return refuseCaught(command, error);
  }
}

/** @param named the file that exports the system. Default: the file that the trace names. */
async function openTrace(file: string, named: string | undefined, command: Command): Promise<OpenTrace> {
  const text = orRefuse(file, command, () => readTextFile(file));
  const marked = orRefuse(file, command, () => parseTrace(text));
  const systemFile = named ?? systemFileFor(file, undefined, command).system;
  const whole = await loadSystem(systemFile).catch((error: unknown) => refuseCaught(command, error));
  // Only the loaded system knows the values for the marks.
  const filled = orRefuse(file, command, () => filledInRun(text));
  const stored = filled === text ? marked : parseTrace(filled);
  const { header } = stored;
  const doubt = doubtAboutEnd(stored);
  if (doubt !== undefined) process.stderr.write(`${pc.yellow('note:')} ${doubt}\n`);
  try {
    const { abstraction } = formOf(whole).exploring;
    const system = abstraction?.name === header.scenario.system ? abstraction : whole;
    if (system.name !== header.scenario.system) {
      throw new Error(
        `${file} is of the system "${header.scenario.system}", but ${systemFile} exports "${system.name}"`,
      );
    }
    const changed =
      systemFile !== undefined && hasChanged(systemFile, header)
        ? `${systemFile}${header.source?.importsSha256 === undefined ? '' : ', or a file that it imports,'} has changed since the trace was recorded`
        : undefined;
    const trace = migrateTrace(stored, system.rules);
    const subject = subjectOf(system, trace.header.scenario);
    if (header.version === packageVersion()) return { trace, file, subject, systemFile, changed };
    const ours = `Wavetank has changed since the trace was recorded (this is version ${packageVersion()})`;
    return {
      trace,
      file,
      subject: tolerantSubject(subject),
      systemFile,
      changed: changed === undefined ? ours : `${ours}, and ${changed}`,
    };
  } catch (error) {
    return refuseCaught(command, error);
  }
}

/** The default behaviour, without a view: reports whether the replay matches. */
function replay(open: OpenTrace, flags: ReplayFlags, command: Command): number {
  const { trace, file, subject } = open;
  const states = new Map<number, unknown>();
  const walk = orRefuse(file, command, () =>
    walkTrace(subject, trace, flags.to ?? Number.MAX_SAFE_INTEGER, ({ line, after }) => {
      if (after === undefined) states.delete(line.node);
      else states.set(line.node, after);
    }),
  );
  const shown = flags.state === true ? [...states].sort(([a], [b]) => a - b) : undefined;
  if (flags.json === true) printJson(open, walk, shown);
  else printText(open, walk, shown, flags.to);
  return walk.parted === undefined ? VIEW_CODES.ok : VIEW_CODES.parts;
}

function inspect(open: OpenTrace, n: number, command: Command): number {
  const { length } = open.trace.lines;
  if (n > length) refuseArguments(command, `--inspect ${n} is beyond the last line, ${length}`);
  const walk = orRefuse(open.file, command, () => inspectLine(open.subject, open.trace, n));
  printText(open, walk, undefined, n);
  return walk.parted === undefined ? VIEW_CODES.ok : VIEW_CODES.parts;
}

function openTimeline(open: OpenTrace, command: Command): Timeline {
  const { trace, file, subject, changed, recording } = open;
  const timeline = orRefuse(file, command, () => buildTimeline(trace, subject));
  const { parted } = timeline;
  if (parted !== undefined) {
    const where = `the replay diverges from the record at line ${parted.n}, node ${parted.node}: ${parted.how}`;
    const why = changed === undefined ? '' : ` (${changed})`;
    const rest =
      recording === undefined
        ? `later lines show the recorded events, without states. To run its scenario: ${scenarioCommand(open)}`
        : 'what comes after it is not shown';
    process.stderr.write(`${pc.yellow('note:')} ${where}${why}; ${rest}\n`);
  }
  return withStoryWords(recording === undefined ? withRecordedEvents(timeline) : timeline);
}

function scenarioCommand({ file, systemFile }: OpenTrace): string {
  const system = systemFile === undefined ? '' : ` --system ${quoted(systemFile)}`;
  return `wavetank sim${system} --scenario ${quoted(file)} --trace NEW.jsonl`;
}

async function runDebugger(timeline: Timeline, flags: ReplayFlags, command: Command): Promise<number> {
  const read = flags.break === undefined ? undefined : readCondition(timeline, flags.break);
  if (read !== undefined && 'problem' in read)
    refuseArguments(command, `--break cannot be read:\n${read.problem}`);
  const at = Math.min(flags.to ?? 0, lastLine(timeline));
  const session = { ...openSession(timeline), at, breaks: read === undefined ? [] : [read.condition] };
  const interactive = process.stdin.isTTY && process.stdout.isTTY;
  const misunderstood = await debug(session, { input: process.stdin, output: process.stdout, interactive });
  return misunderstood === 0 || interactive ? VIEW_CODES.ok : VIEW_CODES.bad;
}

async function viewOf(timeline: Timeline, flags: ReplayFlags, command: Command): Promise<View> {
  const json = flags.json === true;
  if (flags.why !== undefined) {
    const last = lastLine(timeline);
    if (flags.why > last) refuseArguments(command, `--why ${flags.why} is beyond the last line, ${last}`);
    return whyView(timeline, flags.why, json);
  }
  if (flags.diff !== undefined) {
    const other = await openPaths(flags.diff, [], flags, command);
    return diffView(timeline, openTimeline(other, command), json);
  }
  const asked = {
    ...(flags.from === undefined ? {} : { from: flags.from }),
    ...(flags.to === undefined ? {} : { to: flags.to }),
  };
  const lines = readRange(timeline, asked);
  if ('problem' in lines) return refuseArguments(command, lines.problem);
  if (flags.export !== undefined)
    return { text: EXPORTS[flags.export](timeline, asked), exitCode: VIEW_CODES.ok };
  if (flags.check === true && !('checkStep' in timeline.subject))
    refuseArguments(
      command,
      '--check needs a system of defineReplicated. For another one, use --break CONDITION',
    );
  if (flags.check === true) return checkView(timeline, lines.range, json);
  const read = readCondition(timeline, flags.break ?? '');
  if ('problem' in read) return refuseArguments(command, `--break cannot be read:\n${read.problem}`);
  return breakView(timeline, read.condition, lines.range, { json, states: flags.state === true });
}

function showView({ text, exitCode }: View, { out }: ReplayFlags): number {
  if (out === undefined) process.stdout.write(text);
  else {
    writeOutput(out, text);
    process.stdout.write(`written    ${out} (${Math.ceil(text.length / 1_024)} KiB)\n`);
  }
  return exitCode;
}

/** Turns an unreadable file into an error message instead of a stack trace. */
function orRefuse<T>(file: string, command: Command, read: () => T): T {
  try {
    return read();
  } catch (error) {
    return refuseCaught(command, error, `cannot read ${file}: `);
  }
}

/** Nodes and their states. */
type States = readonly (readonly [node: number, state: unknown])[];

function printJson(
  { trace, subject, recording, changed }: OpenTrace,
  { replayed, parted }: Walk,
  shown: States | undefined,
): void {
  const states =
    shown === undefined
      ? {}
      : { nodes: shown.map(([node, state]) => subject.summarize?.(node, state) ?? { node, state }) };
  process.stdout.write(
    `${JSON.stringify({ matches: parted === undefined, replayed, events: trace.lines.length, parted: parted ?? null, changed: parted && changed, variant: trace.header.scenario.variant, ...recording, ...states })}\n`,
  );
}

function printText(
  open: OpenTrace,
  { replayed, parted }: Walk,
  shown: States | undefined,
  to = open.trace.lines.length,
): void {
  const { trace, subject, changed, recording } = open;
  const { header, lines } = trace;
  const print = (text: string): void => void process.stdout.write(`${text}\n`);
  // Some traces of format 2 name no version.
  const recorded = header.version === undefined ? '' : ` (recorded by version ${header.version})`;
  print(`trace      ${header.about}${recorded}`);
  if (header.scenario.variant !== undefined) print(`variant    ${header.scenario.variant}`);
  for (const server of new Set(
    lines.flatMap((line) => ('server' in line ? `${line.name}: ${line.server}` : [])),
  ))
    print(`server     ${server}, as recorded`);
  if (header.failure !== null) print(`broken     ${header.failure.property}: ${header.failure.detail}`);
  const end = parted?.n ?? replayed;
  for (const line of lines.slice(Math.max(0, end - SHOWN_LINES), end)) print(describeLine(line));
  if (parted === undefined && recording !== undefined) {
    print(`timeline   ${replayed} of ${lines.length} lines`);
    const { verified } = recording;
    if (verified !== null)
      print(
        `${pc.green('matches')}    the hashes of ${verified.turns} turns and ${verified.states} whole states of the live nodes`,
      );
  } else if (parted === undefined) {
    const how = header.format === FORMAT_WITHOUT_HASHES ? 'effect for effect' : 'bit for bit';
    print(`${pc.green('matches')}    ${replayed} of ${lines.length} events replayed, ${how}`);
    if (header.failure !== null && header.origin === undefined && changed !== undefined) {
      print(`unchecked  a replay runs no checks, and ${changed}`);
      print(`run again  ${scenarioCommand(open)}`);
    }
  } else {
    print(`${pc.red('parts')}      at event ${parted.n}, node ${parted.node}: ${parted.how}`);
    const remedy =
      recording === undefined
        ? 'record a new trace with `wavetank sim --trace FILE`'
        : 'name the earlier code with --system FILE';
    if (changed !== undefined) print(`changed    ${changed}; ${remedy}`);
  }
  for (const [node, state] of shown ?? []) print(subject.describeState(node, state).join('\n'));
  if (parted === undefined || recording !== undefined) return;
  const later = lines.slice(end, to).slice(-SHOWN_LINES);
  if (later.length > 0)
    print('recorded   these later events are not replayed; --to N and --debug show the others');
  for (const line of later) print(describeLine(line));
  print(`run again  ${scenarioCommand(open)}`);
}

function describeLine(line: TraceLine): string {
  const head = pc.dim(
    `${String(line.n).padStart(6)} ${(line.at / 1_000).toFixed(3).padStart(10)} ms  ${describeNode(line)}`,
  );
  const saw = describeInput(line);
  if ('crash' in line) return `${head}  ${saw}`;
  const did = line.did.length === 0 ? '' : `\n${' '.repeat(28)}-> ${line.did.join('; ')}`;
  return `${head}  ${saw}${did}`;
}
