/**
 * The other views of `wavetank replay`: the causes of a line, where a condition first holds, where two traces diverge, and
 * exports to other formats. Each returns text and an exit code.
 */

import { findCauses } from '../../../sim/trace/causes.js';
import { compareTraces, tellComparison } from '../../../sim/trace/compare.js';
import { parseCondition, strikes, type Condition } from '../../../sim/trace/condition/condition.js';
import { ConditionError } from '../../../sim/trace/condition/lexer.js';
import { tellConditionError } from '../../../sim/trace/debugger/moves.js';
import { toPerfetto } from '../../../sim/trace/export/perfetto.js';
import type { Range } from '../../../sim/trace/export/range.js';
import { toShiViz } from '../../../sim/trace/export/shiviz.js';
import { toSpaceTime } from '../../../sim/trace/export/space-time.js';
import { NO_STATES, tellMoment } from '../../../sim/trace/line-text.js';
import { tellMissingPath } from '../../../sim/trace/missing-path.js';
import {
  describeStateAt,
  hasStates,
  lastLine,
  momentAt,
  type Timeline,
} from '../../../sim/trace/timeline.js';
import { chainTo, tellWhy } from '../../../sim/trace/why.js';
import type { CommandSubject } from '../../../sim/trace/subject.js';

export interface View {
  readonly text: string;
  readonly exitCode: number;
}

/** 0: success. 1: the traces diverge. 2: bad arguments or no trace. 3: the condition never holds. */
export const VIEW_CODES = { ok: 0, parts: 1, bad: 2, never: 3 } as const;

/** Lines of the story that are shown before the one at which a condition holds. */
const SHOWN_LINES = 5;

export const EXPORTS = {
  svg: toSpaceTime,
  perfetto: toPerfetto,
  shiviz: toShiViz,
} as const;

export type ExportFormat = keyof typeof EXPORTS;

function view(lines: readonly string[], exitCode: number): View {
  return { text: `${lines.join('\n')}\n`, exitCode };
}

function jsonView(value: unknown, exitCode: number): View {
  return view([JSON.stringify(value)], exitCode);
}

/** The causes of line `n`, which the timeline must have. */
export function whyView(timeline: Timeline, n: number, json: boolean): View {
  if (!json) return view(tellWhy(timeline, n), VIEW_CODES.ok);
  const { links, cutOff } = chainTo(findCauses(timeline), n);
  const told = links.map(({ n: line, causes }) => {
    const { node, at } = momentAt(timeline, line).line;
    return { n: line, node, at, causes };
  });
  return jsonView({ n, links: told, cutOff }, VIEW_CODES.ok);
}

/** The first line from `from` to `to` at which a condition becomes true, and the states of the nodes there. */
export function breakView(
  timeline: Timeline,
  condition: Condition,
  { from, to }: Range,
  options: { readonly json: boolean; readonly states: boolean },
): View {
  let hitNode: number | undefined;
  for (let n = from; n <= to && hitNode === undefined; n += 1) {
    if (strikes(condition, timeline, n)) hitNode = n;
  }
  const exitCode = hitNode === undefined ? VIEW_CODES.never : VIEW_CODES.ok;
  if (options.json) return jsonView({ condition: condition.text, struck: hitNode ?? null }, exitCode);
  const limit = hasStates(timeline, to) ? '' : `; states are unknown after line ${timeline.parted?.n}`;
  if (hitNode === undefined) {
    const warnings = condition.paths?.flatMap((path) => tellMissingPath(timeline, path)) ?? [];
    return view([`never      ${condition.text} (lines ${from} to ${to}${limit})`, ...warnings], exitCode);
  }
  const rows: string[] = [];
  for (let n = Math.max(1, hitNode - SHOWN_LINES); n <= hitNode; n += 1) {
    rows.push(...tellMoment(timeline, momentAt(timeline, n)));
  }
  rows.push(`holds      ${condition.text}, at line ${hitNode}`);
  if (options.states && !hasStates(timeline, hitNode)) rows.push(NO_STATES);
  else if (options.states)
    for (const node of timeline.nodes) rows.push(...describeStateAt(timeline, node, hitNode));
  return view(rows, exitCode);
}

/** Shows where two traces diverge. */
export function diffView(first: Timeline, second: Timeline, json: boolean): View {
  const comparison = compareTraces(first, second);
  const exitCode = comparison.firstLine === undefined ? VIEW_CODES.ok : VIEW_CODES.parts;
  if (json) return jsonView({ equal: comparison.firstLine === undefined, ...comparison }, exitCode);
  return view(tellComparison(first, second, comparison), exitCode);
}

/** Parses a condition, or describes the error. */
export function readCondition(
  timeline: Timeline,
  text: string,
): { readonly condition: Condition } | { readonly problem: string } {
  try {
    return { condition: parseCondition(text, timeline.subject) };
  } catch (error) {
    if (!(error instanceof ConditionError)) throw error;
    return { problem: tellConditionError(text, error).join('\n') };
  }
}

/** Parses a range of lines, or describes the error. */
export function readRange(
  timeline: Timeline,
  { from = 1, to = lastLine(timeline) }: Partial<Range>,
): { readonly range: Range } | { readonly problem: string } {
  const last = lastLine(timeline);
  if (from > to || from > last) return { problem: `lines ${from} to ${to} are none of the trace's ${last}` };
  return { range: { from: Math.max(1, from), to: Math.min(to, last) } };
}

/** The first line in which a command breaks an invariant. */
export function checkView(timeline: Timeline, { from, to }: Range, json: boolean): View {
  let checks = 0;
  for (let n = from; n <= to && hasStates(timeline, n); n += 1) {
    const moment = momentAt(timeline, n);
    const {
      checks: more = 0,
      failure,
      wasBrokenBefore = false,
    } = (timeline.subject as CommandSubject).checkStep?.(moment) ?? {};
    checks += more;
    if (failure === undefined) continue;
    const { property, detail } = failure;
    if (json)
      return jsonView({ checks, broken: { line: n, property, detail, wasBrokenBefore } }, VIEW_CODES.parts);
    if (wasBrokenBefore)
      return view(
        [
          `broken     ${property}, already before line ${n}: ${detail}`,
          'next       the cause is older than the checked lines. A higher --events or a lower --from looks further back, as far as the recording goes',
        ],
        VIEW_CODES.parts,
      );
    return view(
      [
        ...tellMoment(timeline, moment),
        `broken     ${property}, at line ${n}: ${detail}`,
        `next       --inspect ${n} stops in your code there`,
      ],
      VIEW_CODES.parts,
    );
  }
  const { parted } = timeline;
  const [exitCode, text] =
    parted !== undefined && parted.n <= to
      ? [
          VIEW_CODES.parts,
          `unknown    the replay diverges at line ${parted.n}; ${checks} checks passed before it`,
        ]
      : checks === 0
        ? [
            VIEW_CODES.never,
            `unknown    the system has no invariants, or lines ${from} to ${to} apply no command`,
          ]
        : [VIEW_CODES.ok, `holds      ${checks} checks of invariants passed in lines ${from} to ${to}`];
  return json ? jsonView({ checks, broken: null }, exitCode) : view([text], exitCode);
}
