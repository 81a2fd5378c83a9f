/** The rows in which a failure report shows the steps of a run (its "story"), as data and as text. */

import { assert } from '../../core/machine/assert.js';
import { fillLines } from '../check/fill-lines.js';
import { inUnits } from '../scenario/wording.js';

/** A step, a fault, or a remark between steps. */
export interface StoryRow {
  /** The number of the step. Absent for a fault or a remark. */
  readonly step?: number;
  /** The row's line in the trace, if that differs from `step`. Entities count their own steps. */
  readonly line?: number;
  /** The id of a step that has no trace line of its own: a call of the user's code, or a step that has thrown. They count from 1. */
  readonly taken?: number;
  /** The trace line in which the step's write became durable, if this row also stands for that line. */
  readonly syncStep?: number;
  /** The steps that sent the messages which this step got. */
  readonly sentIn?: readonly number[];
  readonly atMs: number;
  /** A node, a host, an entity or an effect; `FAULT` for a fault, and empty for a remark. */
  readonly who: string;
  /** The parts of the row's text: first the input, and then its results. */
  readonly parts: readonly string[];
  /** The role of the step in the failure, such as `the wrong answer`. */
  readonly mark?: string;
  /** For programs: the request that has caused the step, such as `r2`. */
  readonly request?: string;
  /** For programs: the user's source lines, the innermost first. */
  readonly source?: string;
  /** For programs: how a fault has affected the step. */
  readonly fault?: string;
  /** The later steps that are like this one, and have no rows of their own. */
  readonly folded?: readonly number[];
}

/** A row with its place in the run. */
export interface Entry extends StoryRow {
  readonly atUs: number;
  /** The position in the run, which orders entries of the same time. */
  readonly place: number;
  /** Whether a remark says that the end of a process or a power cut has interrupted the step. */
  readonly isCutByEnd?: boolean;
  readonly traits?: Traits;
  /** The earlier steps that the row's text names. */
  readonly cites?: readonly number[];
}

/** What the search for repeated steps needs to know about a step. */
export interface Traits {
  /** For a machine: the nodes whose messages it gets. */
  readonly senders?: readonly number[];
  /** The parts without remarks on how messages have travelled. */
  readonly plain?: readonly string[];
  /** Whether a timer without a name fires, and nothing follows. */
  readonly isIdleTimer?: boolean;
  /** The names and values that make steps alike, whatever numbers they hold. Without them, only equal steps are alike. */
  readonly shapes?: readonly string[];
  /** Whether the step only receives, sends or logs, and has no HTTP request that writes. */
  readonly mayBeHeartbeat?: boolean;
  /** Whether one of its messages is lost, late or out of order. */
  readonly isDisturbed?: boolean;
}

export interface Story {
  readonly entries: readonly Entry[];
  readonly leftOut: readonly string[];
  /** The rows for `--verbose`, if they are more. */
  readonly all?: readonly Entry[];
}

export const FAULT = 'FAULT';
/** The text for bytes that are an incomplete message. */
export const PIECE = 'a part of a frame';

/** A run of up to this number of steps is shown in full. */
export const MAX_STEPS = 130;
/** The number of steps that are chosen from a longer run. */
export const CHOSEN_STEPS = 40;

const WIDTH = 120;
const MAX_NAMED_STEPS = 4;
const [MAX_PART_CHARS, MAX_PARTS, MAX_WHO_CHARS] = [320, 30, 40];

export function entryAt(atUs: number, place: number, who: string, parts: readonly string[]): Entry {
  return { atUs, atMs: atUs / 1_000, place, who, parts };
}

/** Converts entries to rows in time order, and cuts long texts. */
export function rowsOf(entries: readonly Entry[]): readonly StoryRow[] {
  for (const { atUs, place, who } of entries)
    assert(
      !Number.isNaN(atUs) && !Number.isNaN(place),
      () => `a row of "${who}" cannot be ordered: its time is ${atUs}, and its place ${place}`,
    );
  return entries
    .toSorted((a, b) => a.atUs - b.atUs || a.place - b.place)
    .map(({ atUs: _atUs, place: _place, isCutByEnd: _isCut, traits: _traits, cites: _cites, ...row }) => ({
      ...row,
      who: oneLine(row.who, MAX_WHO_CHARS),
      parts: atMost(row.parts, MAX_PARTS, 'parts').map((part) => oneLine(part)),
      ...(row.request !== undefined && { request: oneLine(row.request, MAX_WHO_CHARS) }),
      ...(row.source !== undefined && { source: oneLine(row.source) }),
      ...(row.fault !== undefined && { fault: oneLine(row.fault) }),
      ...(row.mark !== undefined && { mark: oneLine(row.mark) }),
    }));
}

export function oneLine(text: string, maxChars: number = MAX_PART_CHARS): string {
  const flat = text.replaceAll(/\p{Cc}+/gu, ' ');
  return flat.length > maxChars ? `${flat.slice(0, maxChars - 1)}…` : flat;
}

export function atMost(texts: readonly string[], most: number, what: string): readonly string[] {
  return texts.length <= most + 1 ? texts : [...texts.slice(0, most), `${texts.length - most} more ${what}`];
}

export function many(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** A phrase with a count, or no phrase for a count of 0. */
export function counted(count: number, noun: string, rest: string): readonly string[] {
  return count <= 0 ? [] : [`${many(count, noun)} ${rest}`];
}

export function describeMs(ms: number): string {
  return inUnits(Math.ceil(ms));
}

export function describeFolded(steps: readonly number[]): string {
  return steps.length <= MAX_NAMED_STEPS
    ? `likewise ${steps.length === 1 ? 'step' : 'steps'} ${steps.join(', ')}`
    : `likewise ${steps.length} more steps, from ${steps[0]} to ${steps.at(-1)}`;
}

export function rowsText(
  rows: readonly StoryRow[],
  time: (ms: number) => string = describeMs,
): readonly string[] {
  const cells = rows.map(({ step, atMs, request = '', who }) => [
    String(step ?? ''),
    time(atMs),
    request,
    who,
  ]);
  const width = (column: number): number => Math.max(...cells.map((row) => row[column]?.length ?? 0));
  const [steps, times, requests, names] = [width(0), width(1), width(2), width(3)];
  return rows.flatMap(({ parts, source, fault, mark, folded }, i) => {
    const [step = '', at = '', request = '', who = ''] = cells[i] ?? [];
    const label = requests === 0 ? '' : `${request.padEnd(requests)}  `;
    const head = `  ${step.padStart(steps)}  ${at.padStart(times)}  ${label}${who.padEnd(names)}  `;
    const indent = ' '.repeat(head.length + 2);
    const lines = wrap(head, folded === undefined ? parts : [...parts, describeFolded(folded)], indent);
    return [
      ...(source === undefined ? lines : lines.with(-1, `${lines.at(-1)}; at ${source}`)),
      ...(fault === undefined ? [] : [`${indent}^ ${FAULT}: ${fault}`]),
      ...(mark === undefined ? [] : [`${indent}^ ${mark}`]),
    ];
  });
}

/** Joins `parts` into lines of limited width. A part is never split, so that a reader can search the report for a value. */
export function wrap(head: string, parts: readonly string[], indent: string): readonly string[] {
  const [first = '', ...others] = parts.map((text, i) => (i < parts.length - 1 ? `${text};` : text));
  return fillLines([head + first, ...others], WIDTH, indent);
}

const MAX_LABEL_CHARS = 11;

/** Indents the lines by a fixed width, and puts the label into the indentation of the first line. */
export function labelled(label: string, lines: readonly string[]): readonly string[] {
  return lines.map((line, i) => `${(i === 0 ? label : '').padEnd(MAX_LABEL_CHARS)}${line}`.trimEnd());
}
