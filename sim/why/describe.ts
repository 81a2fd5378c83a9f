/** The probability of a failure over time, and what happened where it jumps, as text. */

import type { Scenario } from '../scenario/scenario.js';
import { faultsOfRun } from '../story/watch.js';
import { describeFault } from '../story/fault-words.js';
import { describeSpan } from '../story/span.js';
import { subjectOf } from '../system/plain-subject.js';
import type { System } from '../system/system.js';
import { TRACE_FORMAT, type TraceLine } from '../trace/record.js';
import { describeHead, describeInput, describeTime } from '../trace/line-text.js';
import { buildTimeline } from '../trace/timeline.js';
import type { FailureProbability, ProbabilityPoint } from './probability.js';
import type { Suspects } from './suspects.js';

const BAR = 30;
const LINES_SHOWN = 6;
const WIDTH = 160;

/**
 * @param lines the trace of the failing run.
 * @param system if given, the steps at the jump are shown with their changes and messages.
 */
export function describeProbability<Settings, S, M, Q, A, D>(
  { failure, runs, points, jump }: FailureProbability,
  scenario: Scenario<Settings>,
  lines: readonly TraceLine[],
  system?: System<Settings, S, M, Q, A, D>,
): string {
  const percent = ({ failed }: ProbabilityPoint): string => `${Math.round((100 * failed) / runs)} %`;
  const table = [
    `broken     ${failure.property}, at ${describeTime(failure.atUs)}`,
    '',
    `How often it still fails with other random choices from a moment on (${runs} runs each):`,
    ...points.map((point) =>
      `${describeTime(point.atUs).padStart(15)} ${percent(point).padStart(6)}  ${'#'.repeat(Math.round((BAR * point.failed) / runs))}`.trimEnd(),
    ),
    '',
  ];
  if (jump === undefined) {
    const isCommon = 2 * (points[0]?.failed ?? 0) > runs;
    const why = isCommon
      ? 'most runs fail from the start, so it needs no rare event'
      : 'the probability rises in small steps';
    return [...table, `cause      no single moment: ${why}. A shrunk scenario may show more.`].join('\n');
  }
  const [from, to] = jump;
  const head = `cause      from ${percent(from)} to ${percent(to)} between ${describeTime(from.atUs)} and ${describeTime(to.atUs)}:`;
  if (system === undefined)
    return [...table, head, ...describeInputs(scenario, lines, from.atUs, to.atUs)].join('\n');
  const header = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: '',
    about: '',
    scenario,
    failure,
  } as const;
  const timeline = buildTimeline({ header, lines }, subjectOf(system, header.scenario));
  return [...table, head, ...describeSpan(timeline, faultsOfRun(system, scenario), from.atUs, to.atUs)].join(
    '\n',
  );
}

function describeInputs(
  { faults }: Scenario,
  lines: readonly TraceLine[],
  fromUs: number,
  untilUs: number,
): readonly string[] {
  const isInside = (atUs: number): boolean => atUs >= fromUs && atUs < untilUs;
  return [
    ...faults.filter(({ atMs }) => isInside(atMs * 1_000)).map((fault) => `  fault: ${describeFault(fault)}`),
    ...lines
      .filter(({ at }) => isInside(at))
      .slice(0, LINES_SHOWN)
      .map((line) => `${describeHead(line)}  ${describeInput(line)}`.slice(0, WIDTH)),
  ];
}

/** Describes for each fault, and each message with an explicit delay or loss, whether the property still breaks without it. */
export function describeSuspects({ tried, untried }: Suspects, property: string): string {
  if (tried.length === 0) return 'The scenario lists no fault before the failure, and no named message.';
  const rows = tried.map(({ text, atUs, without }) => {
    const verdict = without === property ? 'not needed' : 'needed';
    const other = without === null || without === property ? '' : ` (without it "${without}" breaks)`;
    return `  ${verdict.padEnd(10)} ${(atUs === undefined ? '' : describeTime(atUs)).padStart(13)}  ${text}${other}`;
  });
  const more = untried === 0 ? [] : [`  … and ${untried} more, which were not tried`];
  return ['The same run without one fault or named message at a time:', ...rows, ...more].join('\n');
}
