/**
 * What commands have left to do: timers, and calls of effects. Both are rows of the replica, so they survive whatever it survives.
 *
 * Each id contains `asked`, which only grows. So no id comes twice, and a late result cannot end another call. A timer with a name has a
 * second row, which leads from the name to its id. The two come and go together.
 */

import { mapForEach } from '../collections/ordered-map.js';
import {
  EMPTY_TABLE,
  firstWithPrefix,
  rowAfter,
  valueIn,
  withoutRow,
  withRow,
  type Row,
  type Table,
} from './table.js';

export interface Agenda {
  /** The timers by their ids, and the id for each name. */
  readonly timers: Table;
  readonly calls: Table;
  /** The number of asks so far. */
  readonly asked: number;
  /** The last version to which all commands were converted (`converting.ts`). Absent until the first conversion. */
  readonly convertedTo?: number;
  /** The last version, up to `convertedTo`, that had a `migrateCommand`. */
  readonly convertedBy?: number;
  /** `asked` when an operator last took the time back. The dates of earlier timers may be wrong. */
  readonly resetAt?: number;
}

export const EMPTY_AGENDA: Agenda = { timers: EMPTY_TABLE, calls: EMPTY_TABLE, asked: 0 };

/** `clockMs` counts the time in which the cluster had a leader. `now` is the date. */
export interface Times {
  readonly clockMs: number;
  readonly now: number;
}

export interface Timer {
  readonly type: 'Timer';
  /** Sorts the timers of one clock by their time. */
  readonly id: string;
  readonly name?: string;
  /** It fires when the service's clock has passed this. Absent for a timer of `at`, which waits for `now`. */
  readonly clockMs?: number;
  /** Its command sees at least this date. */
  readonly now: number;
  /** Encoded. `versionOfCommand` gives its version. */
  readonly command: string;
  /** Of the code that has set it. */
  readonly version: number;
  readonly unconverted?: Unconverted;
  /** How often the command was refused. */
  readonly failures?: number;
  /** The last refusal, and the id at the first one, by which an operator knows the timer. Release 0.6.0 stored neither, and no `setAt`. */
  readonly error?: string;
  readonly firstId?: string;
  /** For a timer of `at`: `now` of the command that has set it. */
  readonly setAt?: number;
}

export interface EffectCall {
  readonly type: 'Call';
  /** Rises with each call. */
  readonly id: string;
  readonly to: string;
  readonly key: string;
  /** Encoded, like the command, which lacks its `result`. A call of `send` has no command. */
  readonly input: string;
  readonly command?: string;
  /** Of the code that has made the call. The input is never converted. */
  readonly version: number;
  readonly unconverted?: Unconverted;
  readonly deadline?: number;
}

/** A migration has left the command at this version. It `needs` the `migrateCommand` of those versions. */
export interface Unconverted {
  readonly version: number;
  readonly needs: readonly number[];
}

export type Waiting = Timer | EffectCall;

export type Ask = Waiting | { readonly type: 'Cancel'; readonly name: string };

const PREFIX = { after: 'a', call: 'c', at: 'd', name: 'n' } as const;

const DIGITS = 11;

export function sortable(number: number): string {
  return number.toString(36).padStart(DIGITS, '0');
}

/** The number of asks before the timer or the call with this id. */
export function askedOf(id: string): number {
  return Number.parseInt(id.slice(-DIGITS), 36);
}

export function newTimer({ asked }: Agenda, timer: Omit<Timer, 'type' | 'id'>): Timer {
  const prefix = timer.clockMs === undefined ? PREFIX.at : PREFIX.after;
  return { ...timer, type: 'Timer', id: prefix + sortable(timer.clockMs ?? timer.now) + sortable(asked) };
}

export function nextCallId({ asked }: Agenda): string {
  return PREFIX.call + sortable(asked);
}

export function withAsk(agenda: Agenda, ask: Ask): Agenda {
  const asked = agenda.asked + 1;
  if (ask.type === 'Call')
    return { ...agenda, asked, calls: withRow(agenda.calls, ask.id, JSON.stringify(ask)) };
  const replaced = ask.name === undefined ? undefined : valueIn(agenda.timers, PREFIX.name + ask.name);
  let { timers } = replaced === undefined ? agenda : withoutItem(agenda, replaced);
  if (ask.type === 'Timer') {
    timers = withRow(timers, ask.id, JSON.stringify(ask));
    if (ask.name !== undefined) timers = withRow(timers, PREFIX.name + ask.name, ask.id);
  }
  return { ...agenda, asked, timers };
}

/** Removes a timer or a call. */
export function withoutItem(agenda: Agenda, id: string): Agenda {
  const text = valueIn(agenda.timers, id);
  if (text === undefined) return { ...agenda, calls: withoutRow(agenda.calls, id) };
  const { name } = JSON.parse(text) as Timer;
  const timers = withoutRow(agenda.timers, id);
  return { ...agenda, timers: name === undefined ? timers : withoutRow(timers, PREFIX.name + name) };
}

/** The timer that is due for the longest time. */
export function dueTimer({ timers, resetAt = 0 }: Agenda, { clockMs, now }: Times): Timer | undefined {
  const first = (prefix: string, before: number): Timer | undefined => {
    const row = firstWithPrefix(timers, prefix);
    return row !== undefined && row.key < prefix + sortable(before)
      ? (JSON.parse(row.value) as Timer)
      : undefined;
  };
  if (timers.rows.size === 0) return undefined;
  let after = first(PREFIX.after, clockMs);
  // Its date would take `now` ahead again.
  if (after !== undefined && askedOf(after.id) < resetAt) after = { ...after, now: 0 };
  const at = first(PREFIX.at, now);
  return at === undefined || (after !== undefined && after.now <= at.now) ? after : at;
}

/** The rows of the timers of `after` that are due before the service's clock shows this. */
export function timersBefore({ timers }: Agenda, clockMs: number): readonly Row[] {
  return rowsBetween(timers, PREFIX.after, PREFIX.after + sortable(clockMs));
}

/** The rows of the timers of `at`. */
export function timersOfDates({ timers }: Agenda): readonly Row[] {
  return rowsBetween(timers, PREFIX.at, `${PREFIX.at}~`);
}

function rowsBetween({ rows }: Table, from: string, before: string): readonly Row[] {
  const found: Row[] = [];
  mapForEach(rows, (key, row) => key < before && found.push(row) > 0, from);
  return found;
}

/** A migration writes only the rows whose commands change. */
export function versionOfCommand(
  { convertedTo = 0 }: Agenda,
  { version, unconverted }: Pick<Waiting, 'version' | 'unconverted'>,
): number {
  return unconverted?.version ?? Math.max(version, convertedTo);
}

/** The version that the next `migrateCommand` is told. A version without one has left the command as it was, and does not count. */
export function lastWriterOf(
  { convertedBy = 0 }: Agenda,
  { version, unconverted }: Pick<Waiting, 'version' | 'unconverted'>,
): number {
  return unconverted?.version ?? Math.max(version, convertedBy);
}

/** The timers or the calls of a table, in the order in which they were asked for. */
export function* itemsOf(table: Table): Generator<Waiting> {
  for (let row = rowAfter(table, ''); row !== undefined; row = rowAfter(table, row.place))
    if (!row.key.startsWith(PREFIX.name)) yield JSON.parse(row.value) as Waiting;
}

export function bytesOfAgenda({ timers, calls }: Agenda): number {
  return timers.bytes + calls.bytes;
}
