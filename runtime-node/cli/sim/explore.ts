/** `wavetank explore`: checks every schedule within a bound, instead of many random ones, and reports whether all properties hold. */

import { Command, Option } from 'commander';
import { explore, type ExploreResult, type ExploreVerdict } from '../../../sim/explore/explore.js';
import { follow, parseSchedule, SCHEDULE_FORMAT, type Schedule } from '../../../sim/explore/schedule.js';
import {
  DEFAULT_SYSTEM_BOUND,
  inspectedModel,
  recordWay,
  type SystemBound,
} from '../../../sim/explore/system-model.js';
import { nameOf, type Finding } from '../../../sim/system/findings/finding.js';
import { formOf } from '../../../sim/system/form-of.js';
import { sourceFor } from '../../service/modules/trace-source.js';
import { quoted } from '../../adapter/support/quoted.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { createMeter } from '../../adapter/support/progress.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { requireSize } from '../shared/role-sizes.js';
import { traceText } from '../../service/sweep/failure-files.js';
import { withExploredStepLimit } from '../../service/sweep/step-limit.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import { createInspector } from '../../service/sweep/reads/inspector.js';
import { acceptOption } from './accept-option.js';
import { describeBreach, type ExploreFlags, type Subject } from './explore-subject.js';
import { trySystem, variantOption } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { writeOutput } from '../../adapter/support/output-file.js';

/** 0: all holds within the bound. 1: a property failed. 2: bad arguments. 3: a limit came first, or a check was left out. */
const EXIT_CODES: Readonly<Record<ExploreVerdict, number>> = { holds: 0, broken: 1, unknown: 3 };

/** More than this does not fit into the memory that Node.js takes by default. */
const DEFAULT_MAX_STATES = 10_000_000;

export function exploreCommand(): Command {
  const count = (flag: string, what: string, least = 0): Option =>
    new Option(`${flag} <count>`, what).argParser(wholeNumber(flag, least));
  return new Command('explore')
    .description('explore every schedule of a small cluster within a bound, and check the properties in each')
    .addOption(
      new Option('--model <name>', 'what to explore')
        .choices(['raft', 'node', 'transactions', 'two-phase-commit'])
        .default('raft'),
    )
    .option('--system <file>', 'explore the system that this .ts, .js or .mjs file exports, instead of ours')
    .addOption(variantOption().conflicts('replay'))
    .addOption(
      count('--seed', "with --system: the seed of its settings and of the clients' requests").default(1),
    )
    .addOption(count('--nodes', 'nodes, or resource managers (raft, node: 3; two-phase-commit: 7)', 1))
    .addOption(
      new Option('--order <order>', 'breadth finds a shortest counterexample, depth needs less memory')
        .choices(['breadth', 'depth'])
        .default('breadth'),
    )
    .addOption(count('--max-states', 'stop at this many distinct states', 1).default(DEFAULT_MAX_STATES))
    .addOption(count('--max-depth', 'follow no path longer than this many states', 1))
    .addOption(count('--timeouts', 'election timeouts (node: timers of any kind)'))
    .addOption(count('--heartbeats', 'heartbeat timeouts of leaders'))
    .addOption(count('--lapses', "expiries of a follower's trust in its leader, without a timeout"))
    .addOption(
      count(
        '--crashes',
        'crashes, each with every part of the writes under way surviving (transactions: of a coordinator)',
      ),
    )
    .addOption(count('--requests', "clients' writes"))
    .addOption(count('--clients', 'with --system: clients that take turns with the requests', 1))
    .addOption(count('--reads', "clients' reads, after the writes"))
    .addOption(count('--snapshots', 'snapshots, after the writes'))
    .addOption(
      count(
        '--losses',
        'messages that are lost (a message may be delayed forever in any case; transactions: answers)',
      ),
    )
    .addOption(count('--duplicates', 'messages that arrive twice'))
    .addOption(count('--messages', 'messages in flight at a time', 1))
    .addOption(
      new Option(
        '--overflow <how>',
        'when more are sent: lose some, in every combination, or cut the path off',
      ).choices(['cut', 'lose']),
    )
    .addOption(count('--max-term', 'terms', 1))
    .addOption(
      new Option('--disk <kind>', 'slow: a write is durable at any time later; instant: at once').choices([
        'slow',
        'instant',
      ]),
    )
    .option('--single-entries', 'an append message carries one entry')
    .option('--outcomes-only', "check only Raft's safety properties, not its internal invariants")
    .option('--symmetry', 'merge states that differ only by the names of nodes (the default for raft)')
    .option('--no-symmetry', 'keep states apart that differ only by the names of nodes')
    .option('--no-reduction', 'keep crashed nodes down, and messages that will be ignored')
    .option(
      '--trace <file>',
      'write the counterexample to this file (node, and with --system: as a trace for `wavetank replay`)',
    )
    .option('--replay <file>', 'follow a counterexample again, step by step; its settings count')
    .addOption(acceptOption('with --system: as a name in its `accept`, such as "a check is not explored"'))
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
"Holds" applies only to the bound: within this many timeouts, crashes and requests nothing breaks, in whatever
order they and all messages and disks act. It is exhaustive but for the chance, printed with it, that two states have
one fingerprint of 64 bits.

Of a system of your own, every \`always\` property is checked in every state, the clients' checker sees every history,
and every \`sometimes\` that was reached is named. Its bound is --nodes, --timeouts, --crashes, --requests, --clients,
--losses, --duplicates, --messages, --overflow and --disk.

Exit codes: 0 all holds within the bound, 1 a property failed, 2 bad arguments, 3 a limit came first or a
check was left out.

Examples:
  wavetank explore
  wavetank explore --timeouts 3 (two million states)
  wavetank explore --timeouts 2 --messages 4 --overflow cut --disk instant
  wavetank explore --order depth --max-states 100000 --trace broken.json
  wavetank explore --replay broken.json
  wavetank explore --model transactions (two of them on two partitions, and a crash)
  wavetank explore --model two-phase-commit --nodes 7
  wavetank explore --system ./my-system.ts --requests 2 --trace broken.jsonl`,
    )
    .action(async (flags: ExploreFlags, command: Command) => {
      process.exitCode = await trySystem(
        flags.system,
        command,
        () => (flags.replay === undefined ? runExplore(flags, command) : replay(flags.replay, command)),
        'cannot be explored:',
      );
    });
}

async function subjectOf(flags: ExploreFlags, command: Command): Promise<Subject> {
  if (flags.system !== undefined) return systemSubject(flags.system, flags, command);
  if (flags.accept !== undefined) refuseArguments(command, '--accept needs --system');
  const { builtInSubject } = await import('./explore-models.js');
  return builtInSubject(flags, command);
}

/** The flags that only the built-in models support. */
const ONLY_OURS = [
  'model',
  'heartbeats',
  'lapses',
  'reads',
  'snapshots',
  'maxTerm',
  'singleEntries',
  'outcomesOnly',
  'symmetry',
] as const;

/** The default bound for the simplified model of an entity, which has messages but no timers. */
const ABSTRACT_BOUND: typeof DEFAULT_SYSTEM_BOUND = {
  ...DEFAULT_SYSTEM_BOUND,
  requests: 5,
  bounds: { timers: { timer: 0 }, inFlight: 100 },
};

async function systemSubject(file: string, flags: ExploreFlags, command: Command): Promise<Subject> {
  const stray = command.options.find(
    (option) =>
      ONLY_OURS.some((name) => name === option.attributeName()) &&
      command.getOptionValueSource(option.attributeName()) === 'cli',
  );
  if (stray !== undefined) refuseArguments(command, `${stray.long} knows only our own models; leave it out`);
  let whole: AnySystem;
  try {
    whole = await loadSystem(file, undefined, undefined, flags.variant);
  } catch (error) {
    return refuseCaught(command, error);
  }
  const { abstraction } = formOf(whole).exploring;
  const system = {
    ...(abstraction ?? withExploredStepLimit(whole)),
    accept: { ...whole.accept, ...flags.accept },
  };
  const isAbstract = abstraction !== undefined;
  const { bounds, ...base } = isAbstract ? ABSTRACT_BOUND : DEFAULT_SYSTEM_BOUND;
  const bound: SystemBound = {
    ...base,
    seed: flags.seed,
    nodes: requireSize(system, flags.nodes ?? (isAbstract ? 1 : fewestNodes(system)), command),
    disk: flags.disk ?? base.disk,
    bounds: {
      timers: { timer: flags.timeouts ?? bounds.timers?.['timer'] ?? 1 },
      crashes: flags.crashes ?? bounds.crashes ?? 0,
      losses: flags.losses ?? 0,
      duplicates: flags.duplicates ?? 0,
      inFlight: flags.messages ?? bounds.inFlight ?? 4,
      overflow: flags.overflow ?? 'cut',
    },
    requests: flags.requests ?? base.requests,
    ...(flags.clients === undefined ? {} : { clients: flags.clients }),
  };
  return {
    name: system.name,
    settings: { ...(flags.variant === undefined ? {} : { variant: flags.variant }), ...bound },
    use: (body) => {
      const run = (): ReturnType<typeof body> => body(inspectedModel(system, bound, createInspector()));
      return formOf(system).surround(run);
    },
    traceText: (actions, breach, traceFile) => {
      const { scenario, lines } = recordWay(system, bound, actions as Parameters<typeof recordWay>[2]);
      const failure = { ...breach, atUs: lines.at(-1)?.at ?? 0 };
      const header = {
        about: `exploration: ${breach.property}`,
        origin: 'exploration' as const,
        scenario,
        failure,
        ...sourceFor(traceFile, file),
      };
      return traceText(header, lines);
    },
  };
}

/** Scenarios draw their number of nodes. Returns the smallest among the first seeds. */
function fewestNodes(system: AnySystem): number {
  return Math.min(...Array.from({ length: 20 }, (_, seed) => system.storm(seed + 1).nodes));
}

async function runExplore(flags: ExploreFlags, command: Command): Promise<number> {
  const subject = await subjectOf(flags, command);
  const meter = createMeter(flags.json === true);
  const startedAt = performance.now();
  const { result, steps } = subject.use((model) => {
    const { order, maxStates, maxDepth } = flags;
    const found = explore(model, {
      order,
      maxStates,
      ...(maxDepth === undefined ? {} : { maxDepth }),
      onProgress: ({ states, generated, depth, waiting }) => {
        meter.show(
          (seconds) =>
            `${grouped(states)} states, ${grouped(generated)} generated, depth ${depth}, ` +
            `${grouped(waiting)} waiting, ${grouped(Math.round(states / seconds))} states/s`,
        );
        return true;
      },
    });
    return { result: found, steps: found.counterexample?.map((action) => model.describe(action)) };
  });
  meter.finish();
  const seconds = (performance.now() - startedAt) / 1_000;
  const file = steps === undefined ? undefined : flags.trace;
  if (file !== undefined) writeCounterexample(file, subject, result, steps ?? []);
  const peakMb = Math.round(process.resourceUsage().maxRSS / 1_024);
  const report = { model: subject.name, settings: subject.settings, steps, seconds, peakMb, file };
  const text = flags.json === true ? jsonOf(result, report, flags.system) : textOf(result, report);
  process.stdout.write(`${text}\n`);
  return EXIT_CODES[result.verdict];
}

interface Report {
  readonly model: string;
  readonly settings: Readonly<Record<string, unknown>>;
  readonly steps: readonly string[] | undefined;
  readonly seconds: number;
  readonly peakMb: number;
  readonly file: string | undefined;
}

function aboutOf({ breach }: ExploreResult<unknown>): string {
  return breach === undefined ? 'all holds' : describeBreach(breach);
}

function writeCounterexample(
  file: string,
  subject: Subject,
  result: ExploreResult<unknown>,
  steps: readonly string[],
): void {
  const schedule: Schedule = {
    wavetank: 'schedule',
    format: SCHEDULE_FORMAT,
    model: subject.name,
    settings: subject.settings,
    about: aboutOf(result),
    steps,
  };
  const { breach, counterexample = [] } = result;
  const trace = breach === undefined ? undefined : subject.traceText?.(counterexample, breach, file);
  const text = trace ?? `${JSON.stringify(schedule, undefined, 2)}\n`;
  writeOutput(file, text);
}

function jsonOf(
  result: ExploreResult<unknown>,
  { model, settings, steps, seconds, peakMb }: Report,
  systemFile: string | undefined,
): string {
  return JSON.stringify({
    verdict: result.verdict,
    model,
    settings,
    // The path is that from the working directory, where the output is usually saved.
    ...sourceFor('output.json', systemFile),
    states: result.states,
    generated: result.generated,
    depth: result.depth,
    limit: result.limit ?? null,
    breach: result.breach ?? null,
    steps: steps ?? null,
    reached: result.reached,
    ...result.checks,
    collisionPpb: result.collisionPpb,
    tableBytes: result.tableBytes,
    peakMb,
    seconds: Math.round(seconds * 1_000) / 1_000,
    statesPerSecond: Math.round(result.states / seconds),
  });
}

function textOf(result: ExploreResult<unknown>, report: Report): string {
  const { verdict, states, generated, depth, limit, breach, collisionPpb, tableBytes } = result;
  const colour = { holds: pc.green, broken: pc.red, unknown: pc.yellow }[verdict];
  const why = { states: '--max-states', depth: '--max-depth', interrupted: 'an interruption' };
  const gaps = new Set(result.checks?.untested.map(({ rule }) => rule));
  const empty = verdict === 'unknown' ? `: ${[...gaps].join(', ')}` : '';
  const lines = [
    `model      ${report.model}: ${describeSettings(report.settings)}`,
    `verdict    ${colour(verdict)}${limit === undefined ? empty : `: ${why[limit]} came before the end of the bound`}`,
    ...describeChecks(result),
    `states     ${grouped(states)} distinct, ${grouped(generated)} generated, depth ${depth}`,
    `took       ${report.seconds.toFixed(1)} s, ${grouped(Math.round(states / report.seconds))} states a second, ` +
      `table ${Math.ceil(tableBytes / 1_048_576)} MB, peak ${report.peakMb} MB`,
    `collision  at most ${grouped(collisionPpb)} in 1,000,000,000 that two states were taken for one`,
  ];
  if (result.reached.length > 0) lines.push(`saw        ${result.reached.join(', ')}`);
  if (breach !== undefined) lines.push('', `broken     ${breach.property}`, breach.detail);
  if (report.steps !== undefined) {
    lines.push('', ...report.steps.map((step, i) => `${String(i + 1).padStart(6)}  ${step}`));
  }
  if (report.file !== undefined) lines.push('', `written    ${report.file}`);
  return lines.join('\n');
}

function describeChecks({ checks, verdict, limit }: ExploreResult<unknown>): readonly string[] {
  if (checks === undefined) return [];
  const { checked, judge, notChecked, accepted, warnings, remedy } = checks;
  // Before the end of the bound, a check may only have had too little to see.
  const untested = verdict === 'unknown' && limit === undefined ? checks.untested : [];
  const describe = (name: string): string =>
    name === judge?.name
      ? `${name} (${grouped(judge.histories)} ${judge.histories === 1 ? 'history' : 'histories'} with answers)`
      : name;
  const rows = (label: string, texts: readonly string[]): readonly string[] =>
    texts.map((text, i) => `${(i === 0 ? label : '').padEnd(11)}${text}`);
  return [
    ...rows('checked', checked.map(describe)),
    ...(verdict === 'broken'
      ? []
      : rows(
          'unchecked',
          notChecked.map(({ name, why }) => `${name}: ${why}`),
        )),
    ...rows('remedy', remedy === null ? [] : [remedy]),
    ...rows('untested', linesOf(untested)),
    ...rows('accepted', accepted),
    ...rows('warning', warnings),
  ];
}

/** The checks that were left out have their own rows, so they share one line here. */
function linesOf(untested: readonly Finding[]): readonly string[] {
  const excuse = (name: string): string => `  if intended: --accept ${quoted(name)}`;
  const skipped = untested.filter(({ rule }) => rule === 'a check is not explored');
  const [first, second] = skipped;
  return [
    ...untested
      .filter((each) => !skipped.includes(each))
      .flatMap((each) => [each.text, excuse(nameOf(each))]),
    ...(first === undefined
      ? []
      : [
          skipped.map(({ place }) => place).join('; '),
          excuse(second === undefined ? nameOf(first) : first.rule),
        ]),
  ];
}

function describeSettings(settings: Readonly<Record<string, unknown>>): string {
  return Object.entries(settings)
    .filter(([, value]) => value !== 0 && value !== false)
    .map(([name, value]) =>
      value === true
        ? name
        : `${name === 'lapses' ? 'lease expiries' : name} ${typeof value === 'object' ? JSON.stringify(value) : String(value as string | number)}`,
    )
    .join(', ');
}

/** 1234567 as 1,234,567, whatever the locale. */
function grouped(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

async function replay(file: string, command: Command): Promise<number> {
  const { subjectFrom } = await import('./explore-models.js');
  let schedule: Schedule;
  let subject: Subject;
  try {
    schedule = parseSchedule(readTextFile(file));
    subject = subjectFrom(schedule.model, schedule.settings);
  } catch (error) {
    return refuseCaught(command, error, `cannot read ${file}: `);
  }
  return subject.use((model) => {
    const { states, actions, stuck } = follow(model, schedule.steps);
    const print = (text: string): void => void process.stdout.write(`${text}\n`);
    print(`schedule   ${schedule.about}`);
    actions.forEach((action, i) => {
      print(`${String(i + 1).padStart(6)}  ${model.describe(action)}`);
    });
    if (stuck !== undefined) {
      print(`${pc.yellow('parts')}      step ${actions.length + 1} cannot be taken: ${stuck.step}`);
      print(`possible   ${stuck.possible.join('\n           ')}`);
      return EXIT_CODES.unknown;
    }
    const last = states.at(-1);
    for (const property of model.properties) {
      const breach = property.type === 'Always' && last !== undefined ? property.breach(last) : undefined;
      if (breach === undefined) continue;
      print(`${pc.red('broken')}     ${breach.property}\n${breach.detail}`);
      return EXIT_CODES.broken;
    }
    print(`${pc.green('holds')}      nothing is broken at the end`);
    return EXIT_CODES.holds;
  });
}
