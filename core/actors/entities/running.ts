/**
 * Running handlers. The messages of a turn are one batch under one time limit, because a limit costs more than most handlers do. Entities
 * take turns in it. Each result is proposed at once, and the next message builds on it without waiting for the commit.
 */

import { fifoPeek, fifoPop, type Fifo } from '../../collections/fifo.js';
import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { entityNamed } from '../../machine/entity.js';
import { failMessage, handleMessage, type EntityInput } from '../../entities/handle.js';
import type { EntityRecord } from '../../entities/record.js';
import { present } from '../../machine/assert.js';
import { revision } from '../../machine/units.js';
import { KeyValueCode, SetFlag, type RequestId, type SetOperation } from '../../operations/command.js';
import { parseEntityKey } from '../../operations/entity-command.js';
import { describeOperation, refusal } from '../../operations/operation.js';
import type { RetryRecord } from '../../partition/retry-table.js';
import { encodeEntityRecord } from '../../wire/records/entity-record.js';
import { setAlarm } from '../alarms.js';
import { executed } from '../answer.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import { advance, finish, forget, MAX_WRITES, submit } from './calls.js';
import {
  activationOf,
  callOf,
  changeActivation,
  type Call,
  type Entities,
  type EntityPlace,
  type Head,
} from './state.js';
import { leaseClockOf, wakeAt } from './timers.js';
import { findStoredRetry } from '../../wire/records/retry-blocks.js';

const MAX_JOBS = 256;
/** An entity whose handler was interrupted pauses for so many time limits, so that it cannot take the node's time. */
const PAUSE_IN_LIMITS = 10;

interface Job {
  readonly place: EntityPlace;
  readonly call: Call;
  /** The job before it for the same entity; -1 for none. */
  readonly previous: number;
  /** Set for a repetition. */
  readonly earlier: RetryRecord | undefined;
}

export function runBatch(turn: Turn, own: Entities): void {
  own.nextRun = undefined;
  const places = takeReady(turn, own);
  const jobs = jobsOf(turn, own, places);
  const records = compute(turn, own, jobs);
  records.forEach((record, i) => conclude(turn, own, jobs[i] as Job, record));
  const interrupted = jobs[records.length];
  // Only the first job of a batch has had the whole time. Another one is the first of the next batch.
  if (interrupted !== undefined && records.length === 0) timedOut(turn, own, interrupted);
  const next = interrupted?.place ?? fifoPeek(own.ready);
  if (next !== undefined) {
    own.nextRun = 'alarm';
    setAlarm(own, next.group, turn.now.monotonic + 1);
  }
  const first = interrupted === undefined ? 0 : places.indexOf(interrupted.place);
  for (const place of [...places.slice(first), ...places.slice(0, first)]) advance(turn, own, place);
}

function takeReady({ now }: Turn, own: Entities): readonly EntityPlace[] {
  const places: EntityPlace[] = [];
  for (
    let place = fifoPeek(own.ready);
    place !== undefined && places.length < MAX_JOBS;
    place = fifoPeek(own.ready)
  ) {
    own.ready = fifoPop(own.ready);
    // The leadership may have ended since.
    if (activationOf(own, place).waits !== 'run') continue;
    const { pausedUntil = 0 } = mapGet(own.timeouts, parseEntityKey(place.key).name) ?? {};
    if (pausedUntil > now.monotonic) {
      pause(own, place, pausedUntil);
      continue;
    }
    changeActivation(own, place, { waits: undefined });
    places.push(place);
  }
  return places;
}

interface Line {
  readonly place: EntityPlace;
  readonly queue: Fifo<RequestId>;
  readonly room: number;
  readonly previous: number;
}

/** The first message of every entity, then the second ones, and so on. */
function jobsOf(turn: Turn, own: Entities, places: readonly EntityPlace[]): readonly Job[] {
  const jobs: Job[] = [];
  const lines = places.map((place): Line => {
    const { queue, head, writing } = activationOf(own, place);
    return { place, queue, room: head === undefined ? 0 : MAX_WRITES - writing, previous: -1 };
  });
  for (const { place, queue, room, previous } of lines) {
    const requestId = fifoPeek(queue);
    if (requestId === undefined || room === 0 || jobs.length === MAX_JOBS) continue;
    const earlier = findStoredRetry(groupView(turn, place.group).partition.retries, requestId);
    lines.push({ place, queue: fifoPop(queue), room: room - 1, previous: jobs.length });
    jobs.push({ place, call: callOf(activationOf(own, place), requestId), previous, earlier });
  }
  return jobs;
}

/** The record after each job, as far as the time lasted. The work can be interrupted anywhere: it only adds to the list. */
function compute(turn: Turn, own: Entities, jobs: readonly Job[]): readonly EntityRecord[] {
  const { types, timeLimit } = present(turn.options.entities, () => 'this node hosts no entities');
  const records: EntityRecord[] = [];
  const runFirst = (count: number): void => {
    for (const job of jobs.slice(records.length, count)) {
      const before = records[job.previous] ?? headOf(own, job.place).record;
      const input = inputOf(turn, job, before);
      const entity = entityNamed(types, parseEntityKey(job.place.key).name);
      records.push(
        input === undefined || entity === undefined ? before : handleMessage(entity, before, input),
      );
    }
  };
  const work = (): void => runFirst(jobs.length);
  if (timeLimit === undefined) work();
  else timeLimit(work, { completed: () => records.length, runFirst });
  return records;
}

/** Undefined where no handler runs: for a repetition, and for a timer that the record does not have. */
function inputOf(
  turn: Turn,
  { place, call: { message }, earlier }: Job,
  before: EntityRecord,
): EntityInput | undefined {
  if (earlier !== undefined) return undefined;
  const { id } = parseEntityKey(place.key);
  const times = { wallMs: turn.now.wall, clockMs: leaseClockOf(turn, place.group) };
  if (typeof message !== 'number') return { id, message, ...times };
  const timer = before.timers.find(({ number }) => number === message);
  return timer === undefined ? undefined : { id, message: timer.message, timer, ...times };
}

function headOf(own: Entities, place: EntityPlace): Head {
  return present(activationOf(own, place).head, () => `${place.key} is not loaded`);
}

/** Takes a job from its queue, and proposes its record if that is a new one. */
function conclude(turn: Turn, own: Entities, { place, call, earlier }: Job, record: EntityRecord): void {
  const { calls, queue, writing } = activationOf(own, place);
  const head = headOf(own, place);
  if (record === head.record) {
    changeActivation(own, place, { queue: fifoPop(queue) });
    return earlier === undefined ? forget(own, place, call) : recall(turn, own, place, call, earlier);
  }
  changeActivation(own, place, {
    queue: fifoPop(queue),
    head: { record, revision: revision(head.revision + 1) },
    calls: mapSet(calls, call.requestId, { ...call, result: record }),
    writing: writing + 1,
  });
  submit(turn, own, place, 'write', call, writeOf(place, head, encodeEntityRecord(record)));
}

function writeOf({ key }: EntityPlace, head: Head, value: SetOperation['value']): SetOperation {
  return {
    type: 'Set',
    key,
    value,
    flags: SetFlag.ifEqualToRevision,
    compareValue: null,
    compareRevision: head.revision,
  };
}

/** The retry table has the revision that the request wrote, and that revision has the reply. */
function recall(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  call: Call,
  { operation, outcome, index }: RetryRecord,
): void {
  if (
    outcome.family === undefined &&
    operation === describeOperation(writeOf(place, headOf(own, place), null))
  ) {
    return submit(turn, own, place, 'recall', call, {
      type: 'Get',
      key: place.key,
      revision: outcome.revision,
      mode: 'stale',
    });
  }
  const reason = `request id ${call.requestId} was already used for another operation (${operation})`;
  finish(turn, own, place, call, executed({ outcome: refusal(KeyValueCode.invalidInput), reason }, index));
}

function timedOut(turn: Turn, own: Entities, job: Job): void {
  const { place } = job;
  const { record } = headOf(own, place);
  const input = inputOf(turn, job, record);
  if (input === undefined) return;
  const limitMs = turn.options.entityTimeLimitMs;
  const reason = `the handler did not return within ${limitMs} ms (entityTimeLimitMs): look for an endless loop, or raise the limit if its state of ${record.state?.length ?? 0} bytes needs more`;
  conclude(turn, own, job, failMessage(record, input, reason));
  const at = turn.now.monotonic;
  pause(own, place, at + PAUSE_IN_LIMITS * limitMs);
  // A bug may loop in many entities of its type. Then the whole type leaves the others as much time as the loop has taken since `at`.
  const { name } = parseEntityKey(place.key);
  const last = mapGet(own.timeouts, name);
  const isRepeated = last !== undefined && at - last.at < PAUSE_IN_LIMITS * limitMs;
  own.timeouts = mapSet(own.timeouts, name, { at, pausedUntil: isRepeated ? at + 2 * limitMs : 0 });
}

function pause(own: Entities, place: EntityPlace, until: number): void {
  changeActivation(own, place, { waits: 'pause' });
  wakeAt(own, place.group, until, { type: 'Unpause', key: place.key });
}
