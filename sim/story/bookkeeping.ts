/**
 * Finds the fields of a state that are only bookkeeping, so that a failure report can leave them out. The heuristics look only at
 * how a field behaves in the run, and know no protocol.
 */

import { isTimer } from '../system/timers.js';
import type { Moment } from '../trace/subject.js';
import { isObject, type StateChange } from './changes.js';

export interface ChangedMoment {
  readonly moment: Moment;
  readonly changes: readonly StateChange[];
}

interface Counts {
  changes: number;
  /** The number of new values that are finite and above 0. A deadline that is not set is often 0, -1 or infinite. */
  numbers: number;
  /** The number of new values that are a clock reading or a deadline. */
  times: number;
  /** How often the field's new value was the number of a disk write that the same step issued or saw completed. */
  writes: number;
  gains: number;
  /** How often the field gained an entry that is a timer, or that holds the token of the request which the step received. */
  notes: number;
  losses: number;
  /** How often the field lost an entry in a step that saw a disk write completed and sent a message or an answer. */
  releases: number;
  /** How often the field changed repeatedly while no request, answer or disk write occurred. */
  idle: number;
  /** How often the field increased in a step that only a timer started, and in which nothing notable happened (see `isNews`). */
  ticks: number;
  isStored: boolean;
}

/** A number counts as a time if it lies between `PAST_MS` before a clock's reading and `FUTURE_MS` after it. */
const [PAST_MS, FUTURE_MS] = [1_000, 60_000];
/** A value that changes this often without a notable step between counts as a heartbeat counter. */
const IDLE_CHANGES = 4;
const MIN_TICKS = 20;

/**
 * Finds the fields that are only bookkeeping in these steps.
 *
 * @param onlyOfWrites limits the result to the fields that hold numbers of disk writes, or output that waits for a disk write.
 */
export function bookkeepingFields(
  steps: readonly ChangedMoment[],
  onlyOfWrites: boolean,
): ReadonlySet<string> {
  const fields = new Map<string, Counts>();
  const sinceNews = new Map<string, number>();
  // If a run has no requests and writes, the changes from timers and messages are all that it can show, so no step counts as
  // idle.
  const hasWork = steps.some(({ moment }) => 'turn' in moment.line && isNews(moment, []));
  for (const { moment, changes } of steps) {
    const isIdle = hasWork && !isNews(moment, changes);
    if (!isIdle) sinceNews.clear();
    for (const change of changes) {
      // A node's start resets all sorts of fields, so its changes are not counted, unless the new value is a clock reading.
      if ('start' in moment.line && !(typeof change.value === 'number' && isTime(change.value, moment)))
        continue;
      const counts = fields.get(change.field) ?? noCounts();
      fields.set(change.field, counts);
      count(counts, change, moment);
      if (isIdle && change.how === 'rises' && moment.events.every(({ type }) => type === 'TimerFired'))
        counts.ticks += 1;
      const key = `${moment.line.node} ${change.path}`;
      const repeats = (sinceNews.get(key) ?? 0) + 1;
      sinceNews.set(key, repeats);
      if (repeats >= IDLE_CHANGES) counts.idle += repeats === IDLE_CHANGES ? repeats : 1;
    }
  }
  const withWrite = (type: string): number =>
    steps.filter(
      ({ moment }) =>
        'turn' in moment.line && [...moment.events, ...moment.effects].some((one) => one.type === type),
    ).length;
  const writeSteps = [withWrite('Persist'), withWrite('WriteCompleted')];
  return new Set(
    [...fields]
      .filter(([, counts]) => isOfWrites(counts, writeSteps) || (!onlyOfWrites && isRoutine(counts)))
      .map(([field]) => field),
  );
}

/** @param writeSteps the number of steps that issue a write, and the number that see one completed. */
function isOfWrites(
  { changes, writes, losses, releases, isStored }: Counts,
  writeSteps: readonly number[],
): boolean {
  return (
    !isStored && ((writes === changes && writeSteps.includes(changes)) || (losses > 0 && releases === losses))
  );
}

function isRoutine({ changes, numbers, times, gains, notes, idle, ticks, isStored }: Counts): boolean {
  if (times > 0 && 10 * times >= 9 * numbers) return true;
  if (isStored) return false;
  return (
    (gains > 0 && notes === gains) || 10 * idle > changes || (ticks >= MIN_TICKS && 10 * ticks >= 9 * changes)
  );
}

function noCounts(): Counts {
  return {
    changes: 0,
    numbers: 0,
    times: 0,
    writes: 0,
    gains: 0,
    notes: 0,
    losses: 0,
    releases: 0,
    idle: 0,
    ticks: 0,
    isStored: false,
  };
}

function count(counts: Counts, { path, how, value }: StateChange, moment: Moment): void {
  const { events, effects } = moment;
  counts.changes += 1;
  counts.isStored ||= effects.some(
    (effect) =>
      effect.type === 'Persist' &&
      effect.changes.some(
        (change) => change.type === 'Put' && (change.key === path || holdsField(change.value, path, value)),
      ),
  );
  if (typeof value === 'number') {
    if (value > 0 && value < Infinity) counts.numbers += 1;
    if (value > 0 && isTime(value, moment)) counts.times += 1;
    if ([...events, ...effects].some((one) => 'write' in one && one.write === value)) counts.writes += 1;
  } else if (how === 'gains') {
    counts.gains += 1;
    if (holdsNote(value, moment, NOTE_DEPTH)) counts.notes += 1;
  } else if (how === 'loses') {
    counts.losses += 1;
    const isReleased =
      events.some(({ type }) => type === 'WriteCompleted') &&
      effects.some(({ type }) => type === 'Send' || type === 'Reply');
    if (isReleased) counts.releases += 1;
  }
}

/** Whether a stored record holds `value` in a field that is named like the last part of the state's `path`. */
function holdsField(record: unknown, path: string, value: unknown): boolean {
  const name = path.slice(path.lastIndexOf('.') + 1);
  return isObject(record) && name in record && (record as Record<string, unknown>)[name] === value;
}

function isTime(value: number, { line }: Moment): boolean {
  if ('crash' in line) return false;
  const { monotonic, wall } = 'turn' in line ? line.turn : line.start;
  return [monotonic, wall].some((now) => value >= now - PAST_MS && value <= now + FUTURE_MS);
}

const NOTE_DEPTH = 3;

/** Whether `value` contains a timer, or the token of a request that this step received. Such entries are bookkeeping. */
function holdsNote(value: unknown, moment: Moment, depth: number): boolean {
  if (!isObject(value) || depth === 0) return false;
  return Object.entries(value).some(
    ([name, part]: [string, unknown]) =>
      (name === 'token' && moment.events.some((event) => 'token' in event && event.token === part)) ||
      isTimer(part) ||
      holdsNote(part, moment, depth - 1),
  );
}

/** Whether a step is notable: it is a start or a crash, gets a request, answers, writes, or sets a field to a word such as "leader". */
function isNews({ line, events, effects }: Moment, changes: readonly StateChange[]): boolean {
  return (
    !('turn' in line) ||
    events.some(({ type }) => type === 'RequestReceived') ||
    effects.some(({ type }) => type === 'Reply' || type === 'Persist') ||
    changes.some(({ value }) => typeof value === 'string' && /^[A-Za-z ]+$/.test(value))
  );
}
