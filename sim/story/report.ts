/** The report of a failure, as plain data. The terminal, a test and the page show the same one. */

import type { Scenario } from '../scenario/scenario.js';
import { isLimit } from '../system/cost-limits.js';
import { wordingOf } from '../system/form-of.js';
import type { Shrinking } from '../system/forms.js';
import type { System } from '../system/system.js';
import { lastLine, stateAt } from '../trace/timeline.js';
import type { Failure } from '../world/state.js';
import { describeConditions } from './conditions.js';
import { shortDetail } from './detail.js';
import { stalledUnder } from './facts.js';
import { foldLoops } from './folding.js';
import { reportFormOf } from './form.js';
import { plotOf, type SpikePlot } from './spike-plot.js';
import { lastingStory } from './lasting-story.js';
import { narratedStory } from './narrated.js';
import { many, oneLine, rowsOf, type Story, type StoryRow } from './rows.js';
import { machineStory } from './story.js';
import { waitsOf } from './waits.js';
import { watchRun, type WatchedRun, type WatchOptions } from './watch.js';

/** A failing run: what is broken, and the steps that led there. All times are on the scale that the user's code sees. */
export interface FailureReport {
  readonly seed: number;
  /** Set if the seed itself has passed, and the failure is that of an extra run of the sweep. */
  readonly extra?: { readonly profile: string; readonly seed: number };
  readonly property: string;
  readonly atMs: number;
  /** The check's message, without the states and steps that it quotes. */
  readonly detail: readonly string[];
  /** A description of the run's size: its participants and its length. */
  readonly size: string;
  /** Absent unless the run has just been shrunk. */
  readonly shrinking?: Shrinking;
  /** The settings that the steps depend on and do not show. Each line begins with its label. */
  readonly conditions: readonly string[];
  /** The successes around a spike of load. */
  readonly plot?: SpikePlot;
  readonly rows: readonly StoryRow[];
  /** For a long run: a summary of what the rows leave out. */
  readonly leftOut: readonly string[];
  /** For a stall: the operations and nodes that still wait, and for what. */
  readonly waits: readonly string[];
  /** For programs: the usual cause of such a failure, and its remedy. */
  readonly hint?: readonly string[];
  /** The commands that repeat the run and that show it. */
  readonly commands: readonly ReportCommand[];
  /** For `--verbose`: the whole text of the check, all settings, the last states, and the rows that are folded or, for programs, left out. */
  readonly verbose: Readonly<Record<'detail' | 'conditions' | 'states', readonly string[]>> & {
    readonly rows?: readonly StoryRow[];
    /** What even those rows leave out. */
    readonly leftOut?: readonly string[];
  };
}

export interface ReportCommand {
  /** A label such as `again` or `look`. */
  readonly label: string;
  readonly command: string;
}

/** Runs the scenario. Undefined if it does not fail. The caller adds `shrinking` and `commands`. */
export function reportFailure<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  options?: WatchOptions,
): FailureReport | undefined {
  const run = watchRun(system, scenario, options);
  const { failure } = run.timeline.trace.header;
  return failure === null ? undefined : reportOf(run, failure);
}

export function reportOf(run: WatchedRun, failure: Failure): FailureReport {
  const { timeline, facts } = run;
  const { subject, nodes } = timeline;
  const { scenario, origin } = timeline.trace.header;
  const form = reportFormOf(timeline);
  const own = form.storyOf?.(run, failure);
  // A failure of a cost limit (`atMost`) is explained by its message counts, so its report lists no steps.
  const hasStory = !isLimit(failure.property);
  const { entries, leftOut, all = entries } = own ?? (hasStory ? storyOf(run) : NO_STORY);
  const detail = [...shortDetail(run, failure), ...(own?.detail ?? [])];
  const rows = rowsOf(foldLoops(entries, detail.join('\n')));
  const spike = failure.lasting?.spike;
  const last = entries.findLast(({ atUs }) => atUs === failure.atUs);
  const conditions = (only?: readonly string[]): readonly string[] =>
    origin === undefined ? describeConditions(scenario, wordingOf(subject), only) : [];
  return {
    seed: scenario.seed,
    property: failure.property,
    atMs: last?.atMs ?? (failure.atUs * (facts.narration?.timeScale ?? 1)) / 1_000,
    detail,
    size: sizeOf(run),
    conditions: hasStory
      ? conditions([...(form.conditionsOf?.(timeline) ?? (nodes.length > 1 ? ['clocks'] : [])), ...OF_LOAD])
      : [],
    ...(spike !== undefined &&
      spike.arrivals.length > 0 && { plot: plotOf(spike, facts.spikeWithoutVariant) }),
    rows,
    leftOut,
    waits: waitsOf(run, failure),
    ...(own !== undefined && own.hint.length > 0 && { hint: own.hint.map((line) => oneLine(line)) }),
    commands: [],
    verbose: {
      detail: failure.detail.split('\n'),
      conditions: conditions(),
      ...((own !== undefined || all.length > rows.length) && { rows: rowsOf(all) }),
      ...(own === undefined && all.length > rows.length && { leftOut }),
      states: subject.describeCluster?.(nodes, (node) => stateAt(timeline, node, lastLine(timeline))) ?? [],
    },
  };
}

/** A report without any rows of steps, for a failure whose run cannot be shown. `reason` says why. */
export function bareReport(
  {
    seed,
    property,
    atMs,
    detail,
  }: Pick<FailureReport, 'seed' | 'property' | 'atMs'> & { readonly detail: string },
  reason: string,
): FailureReport {
  const lines = detail.split('\n');
  const verbose = { detail: lines, conditions: [], states: [] };
  const nothing = { conditions: [], rows: [], leftOut: [], waits: [], commands: [] };
  return { seed, property, atMs, detail: lines, size: `not shown, because ${reason}`, ...nothing, verbose };
}

/** No row shows these conditions, and few runs have them. */
const OF_LOAD = ['events', 'arrivals'];

const NO_STORY: Story = { entries: [], leftOut: [] };

function storyOf({ timeline, facts }: WatchedRun): Story {
  const lasting = stalledUnder(timeline.trace.header.failure);
  if (lasting !== undefined) return lastingStory(timeline, facts, lasting);
  return facts.narration !== undefined && facts.narration.steps.length > 0
    ? narratedStory(timeline, facts, facts.narration)
    : machineStory(timeline, facts);
}

function sizeOf({ timeline, facts: { narration, injected } }: WatchedRun): string {
  const { nodes, subject, moments, trace } = timeline;
  const count = injected.length + (narration?.steps.filter(({ step }) => step === undefined).length ?? 0);
  const lasting = trace.header.failure?.lasting;
  const faults =
    (count === 0 ? '' : `, ${many(count, 'fault')}`) +
    (lasting === undefined ? '' : `, and a lasting condition (${lasting.condition.type})`);
  const members = many(nodes.length, wordingOf(subject).noun);
  if (narration !== undefined)
    return `${many(narration.steps.filter(({ step }) => step !== undefined).length, narration.noun ?? 'step')}${nodes.length > 1 ? ` on ${members}` : ''}${faults}`;
  const calmUs = trace.header.scenario.calm.atMs * 1_000;
  const calm = moments.filter(({ line }) => line.at >= calmUs).length;
  if (lasting !== undefined || trace.header.origin !== undefined || calm === 0 || calm === moments.length)
    return `${many(moments.length, 'step')} on ${members}${faults}`;
  return `${many(moments.length - calm, 'step')} on ${members} (and ${calm} in the calm)${faults}`;
}
