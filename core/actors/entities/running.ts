/**
 * Runs the handlers of entities. The messages of a turn form one batch (`machine/supervision.ts`), because supervising one costs
 * more than most handlers do. Within a batch the entities take turns. Each result is proposed at once, and the entity's next
 * message builds on it without waiting for the commit.
 */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import { fifoPeek, fifoPop, type Fifo } from '../../collections/fifo.js';
import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { whyForbidden } from '../../entities/authorize.js';
import { didNotReturn, wasStopped } from '../../entities/errors.js';
import { failMessage, handleMessage, isRepeatedLater, withOutbox } from '../../entities/handle.js';
import type { EntityInput } from '../../entities/input.js';
import { idPrefix } from '../../entities/message-ids.js';
import { outboxChanges } from '../../entities/outbox-changes.js';
import { isOwnItem, type EntityRecord } from '../../entities/record.js';
import { replayAhead } from '../../entities/workflow-host.js';
import { present } from '../../machine/assert.js';
import { entityNamed, type Entity, type HandlerBatch } from '../../machine/entity.js';
import {
  ENTER_FREELY,
  FATAL,
  runSupervised,
  UNTRUSTED,
  type Declined,
  type Enter,
} from '../../machine/supervision.js';
import { wallMs, type GroupId } from '../../machine/units.js';
import { KeyValueCode, type RequestId } from '../../operations/command.js';
import { describeEntityKey, parseEntityKey, plainEnvelope } from '../../operations/entity-command.js';
import { findStoredRetry } from '../../wire/records/retry-blocks.js';
import { lacksExpiry, withExpiry } from '../../workflows/expiry.js';
import { codeOfWorkflow } from '../../workflows/workflow.js';
import { newNumber, setAlarm } from '../alarms.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import { claimOf } from './admission.js';
import { advance } from './calls.js';
import { conclude, type Job, type JobResult } from './concluding.js';
import type { OutboxMemory } from './courier-state.js';
import { mayHaveReply } from './kept-replies.js';
import { observe } from './lines.js';
import { whyOutboxesAreFull, withItems, type BatchMemory } from './outbox-room.js';
import { tidyOutbox } from './progress.js';
import { renewReserve, whatIsFull, whyNoRoom } from './reserve.js';
import {
  activationOf,
  callOf,
  changeActivation,
  changePartition,
  headOf,
  ledPartition,
  outboxOf,
  type Call,
  type Entities,
  type EntityPlace,
  type Head,
} from './state.js';
import { leaseClockOf, wakeAt } from './timers.js';

/** An entity whose handler was interrupted pauses for this multiple of the time limit, so that it cannot monopolize the node. */
const PAUSE_IN_LIMITS = 10;

/** A message to a run with a journal fails at the next interruption after this many. */
export const MAX_INTERRUPTIONS = 3;

export function runBatch(turn: Turn, own: Entities): void {
  own.nextRun = undefined;
  renewReserve(turn, own);
  const places = takeReady(turn, own);
  const jobs = jobsOf(turn, own, places);
  const { results, cause } = compute(turn, own, jobs);
  results.forEach((result, i) => conclude(turn, own, jobs[i] as Job, result));
  const interrupted = jobs[results.length];
  // An interrupted job has timed out only if it was the first of the batch, and so had the whole time limit. Any other
  // interrupted job runs again as the first of the next batch.
  if (interrupted !== undefined && results.length === 0) firstInterrupted(turn, own, interrupted, cause);
  else if (interrupted !== undefined && cause === undefined) setReplayed(own, interrupted.place, 0);
  const next =
    (interrupted ?? jobs.find(({ replays }) => replays !== undefined))?.place ?? fifoPeek(own.ready);
  if (next !== undefined) {
    own.nextRun = 'alarm';
    setAlarm(own, next.group, turn.now.monotonic + 1);
  }
  const first = interrupted === undefined ? 0 : places.indexOf(interrupted.place);
  for (const place of [...places.slice(first), ...places.slice(0, first)]) advance(turn, own, place);
}

function takeReady({ now, limits }: Turn, own: Entities): readonly EntityPlace[] {
  const places: EntityPlace[] = [];
  for (
    let place = fifoPeek(own.ready);
    place !== undefined && places.length < limits.entityJobsPerTurn;
    place = fifoPeek(own.ready)
  ) {
    own.ready = fifoPop(own.ready);
    // Skip an entity that no longer waits to run: this node's leadership may have ended since it was queued.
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
  readonly budget: number;
  readonly previous: number;
}

/** Builds a batch of jobs round robin: the first message of every entity, then the second message of every entity, and so on. */
function jobsOf(turn: Turn, own: Entities, places: readonly EntityPlace[]): readonly Job[] {
  const jobs: Job[] = [];
  const lines = places.map((place): Line => {
    const { queue, head, writing } = activationOf(own, place);
    return {
      place,
      queue,
      budget: head === undefined ? 0 : turn.limits.entityWrites - writing,
      previous: -1,
    };
  });
  for (const { place, queue, budget, previous } of lines) {
    const requestId = fifoPeek(queue);
    if (requestId === undefined || budget === 0 || jobs.length === turn.limits.entityJobsPerTurn) continue;
    const call = callOf(activationOf(own, place), requestId);
    const replays = call.message === 0 ? undefined : nextReplay(turn, headOf(own, place));
    if (replays !== undefined) {
      jobs.push({ place, call, previous, earlier: undefined, ids: '', replays });
      continue;
    }
    const earlier = earlierOf(turn, place, call);
    lines.push({ place, queue: fifoPop(queue), budget: budget - 1, previous: jobs.length });
    jobs.push({ place, call, previous, earlier, ids: newIds(turn, own, place.group) });
  }
  return jobs;
}

function earlierOf(turn: Turn, place: EntityPlace, call: Call): Job['earlier'] {
  if (mayHaveReply(turn, place, call)) return 'kept';
  const { requestId, callId, basis } = call;
  const { retries } = groupView(turn, place.group).partition;
  const handled = findStoredRetry(retries, requestId, basis);
  return handled ?? (callId === undefined ? undefined : findStoredRetry(retries, callId, basis));
}

/**
 * The row up to which the next job replays a workflow's journal; undefined when all rows are replayed. A long journal is replayed
 * over several turns, because a job has a time limit.
 */
function nextReplay(turn: Turn, { record: { journal = [] }, replayed, isSlow }: Head): number | undefined {
  if (replayed >= journal.length) return undefined;
  const last = Math.min(journal.length, replayed + (isSlow ? 1 : turn.limits.replayedRows));
  let rows = replayed;
  for (let bytes = 0; rows < last && bytes < turn.limits.replayedRowBytes; rows += 1)
    bytes += journal[rows]?.length ?? 0;
  return rows;
}

function setReplayed(own: Entities, place: EntityPlace, replayed: number): void {
  const head = headOf(own, place);
  if (head.replayed !== replayed) changeActivation(own, place, { head: { ...head, replayed } });
}

/**
 * A new prefix for the ids of the messages that one handler sends. It begins with this leader's epoch: a timestamp that is not
 * before the partition's newest change, and is before every write of this leader. So the ids of a later leader are higher than
 * all committed ids. The wall clock keeps that true for a cluster that was restored or recovered.
 */
function newIds(turn: Turn, own: Entities, group: GroupId): string {
  let { epoch } = ledPartition(own, group);
  if (epoch === undefined) {
    const { lastModified } = groupView(turn, group).partition;
    const wall = wallMs(Math.max(0, turn.now.wall - 1));
    epoch = lastModified.wall < wall ? { ...ZERO_TIMESTAMP, wall } : lastModified;
    observe(turn, epoch);
    changePartition(own, group, { epoch });
  }
  return idPrefix(epoch, newNumber(own));
}

/**
 * Runs the jobs in order under the time limit, and returns the results of the jobs that finished. The work can be interrupted
 * anywhere, because it only appends to the list of results.
 */
function compute(
  turn: Turn,
  own: Entities,
  jobs: readonly Job[],
): { readonly results: readonly JobResult[]; readonly cause: Declined | undefined } {
  const { timeLimit, supervise } = present(turn.options.entities, () => 'this node hosts no entities');
  const results: JobResult[] = [];
  const runFirst = (count: number, enter: Enter = ENTER_FREELY): void => {
    // An interruption may have left the sum unfinished, so each try computes it again.
    const batch = new Map<GroupId, OutboxMemory>();
    for (const [i, job] of jobs.slice(0, count).entries()) {
      const { group, key } = job.place;
      if (i === results.length)
        results.push(
          run(turn, own, job, results[job.previous]?.record ?? headOf(own, job.place).record, batch, enter),
        );
      const { added } = results[i] as JobResult;
      if (added !== undefined) batch.set(group, withItems(batch.get(group), key, added, 1));
    }
  };
  const handlers: HandlerBatch = { completed: () => results.length, runFirst };
  const work = (): void => {
    if (supervise === undefined) runFirst(jobs.length);
    else handlers.cause = runSupervised(supervise, (enter) => runFirst(jobs.length, enter));
  };
  if (timeLimit === undefined) work();
  else timeLimit(work, handlers);
  return { results, cause: handlers.cause };
}

function run(
  turn: Turn,
  own: Entities,
  job: Job,
  record: EntityRecord,
  batch: BatchMemory,
  enter: Enter,
): JobResult {
  const { name, id } = parseEntityKey(job.place.key);
  const entity = entityNamed(turn.options.entities?.types, name);
  if (entity !== undefined && job.replays !== undefined) {
    enter(`the handler of "${name}"`, () => [id]);
    replayAhead(entity, id, record, job.replays);
  }
  if (entity !== undefined && job.call.message === 0) return afterLoad(turn, job, entity, record);
  const input = inputOf(turn, job, record);
  if (input === undefined || entity === undefined) return { record };
  // These two kinds run no code of the user.
  if (input.envelope?.kind !== 'upkeep' && input.envelope?.kind !== 'erase')
    enter(`the handler of "${name}"`, () => [id, input.message]);
  const outbox = record.outbox && tidyOutbox(outboxOf(own, job.place), record.outbox);
  const before = outbox === undefined || outbox === record.outbox ? record : withOutbox(record, outbox);
  const isOfClient = input.envelope === undefined && input.timer === undefined;
  if (isOfClient && isFull(turn, entity, before)) {
    const reason = `${describeEntityKey(job.place.key)} has ${turn.limits.fullOutbox} undelivered messages and open calls: wait, or look for stuck ones`;
    return { record, refused: { code: KeyValueCode.mustRetry, reason } };
  }
  const reason = whyForbidden(entity, before, input);
  if (reason !== undefined) return { record, refused: { code: KeyValueCode.invalidInput, reason } };
  const full = whatIsFull(turn, job.place.group);
  if (full === undefined)
    return handleIfItFits(turn, own, job.place, { entity, record, before, input }, batch);
  const claim = claimOf(entity, before, input);
  const why = whyNoRoom(turn, own, { key: job.place.key, claim, full });
  return why === undefined
    ? { ...handle(entity, record, before, input), claim }
    : heldBack(record, before, input, why);
}

interface Handling {
  readonly entity: Entity;
  readonly record: EntityRecord;
  readonly before: EntityRecord;
  readonly input: EntityInput;
}

/** Runs the handler, and discards its result if the outboxes have no room for what it sends. */
function handleIfItFits(
  turn: Turn,
  own: Entities,
  { group }: EntityPlace,
  { entity, record, before, input }: Handling,
  batch: BatchMemory,
): JobResult {
  const result = handle(entity, record, before, input);
  if (result.record === record) return result;
  const changes = outboxChanges(before.outbox, result.record.outbox);
  if (changes.added.length === 0) return result;
  const why = whyOutboxesAreFull(turn, own, group, input, changes, batch);
  if (why === undefined || ['free', 'clean-up'].includes(claimOf(entity, before, input)))
    return { ...result, added: changes.added };
  return { ...heldBack(record, before, input, why), hasLostReplay: true };
}

/** @param before `record` with a tidy outbox. */
function handle(entity: Entity, record: EntityRecord, before: EntityRecord, input: EntityInput): JobResult {
  if (!entity.isWorkflow) return resultOf(record, handleMessage(entity, before, input));
  let hasLostReplay = false;
  const after = handleMessage(entity, before, { ...input, onReplayLost: () => void (hasLostReplay = true) });
  return { ...resultOf(record, after), hasLostReplay };
}

/** A message for which there is no room comes again. But the result of an effect is stored, or the effect would run again. */
function heldBack(record: EntityRecord, before: EntityRecord, input: EntityInput, reason: string): JobResult {
  const { envelope } = input;
  const call = envelope?.from === '' ? before.outbox?.find(({ id }) => id === envelope.id) : undefined;
  if (call === undefined)
    return { record, refused: { code: KeyValueCode.mustRetry, reason }, isHeldBack: true };
  if (call.result !== undefined)
    return { record, refused: { code: KeyValueCode.notSet, reason }, isHeldBack: true };
  // Only the item gets the reason, because a `failure` means that the user's code has thrown.
  const { failure: _, ...kept } = failMessage(before, input, reason);
  return { ...resultOf(record, kept), claim: 'free', isHeldBack: true };
}

/** Gives a run that has ended the timer for the `keepMs` of the deployed code, if it lacks that. */
function afterLoad(turn: Turn, { place }: Job, entity: Entity, record: EntityRecord): JobResult {
  const keepMs = codeOfWorkflow(entity)?.keepMs;
  if (keepMs === undefined || !lacksExpiry(record, keepMs)) return { record };
  const input = {
    id: '',
    message: new Uint8Array(0),
    envelope: plainEnvelope('upkeep', ''),
    wallMs: turn.now.wall,
    ids: '',
  };
  const same = handleMessage(entity, record, input);
  const timed = withExpiry(same, { keepMs, lastMessageAt: record.now }, leaseClockOf(turn, place.group));
  return whatIsFull(turn, place.group) === undefined ? { record: timed } : { record: timed, claim: 'free' };
}

function isFull(turn: Turn, { isWorkflow }: Entity, { outbox = [] }: EntityRecord): boolean {
  return (
    !isWorkflow &&
    outbox.length >= turn.limits.fullOutbox &&
    outbox.filter(isOwnItem).length >= turn.limits.fullOutbox
  );
}

function resultOf(before: EntityRecord, after: EntityRecord): JobResult {
  if (!isRepeatedLater(after)) return { record: after };
  return { record: before, refused: { code: KeyValueCode.notSet, reason: after.error } };
}

/**
 * The input for the entity's handler. Undefined if no handler is to run: for a retried message, for a replay, and for a timer
 * that the record no longer has.
 */
function inputOf(
  turn: Turn,
  { place, call: { message, envelope, caller }, earlier, ids, replays }: Job,
  before: EntityRecord,
): EntityInput | undefined {
  if (earlier !== undefined || replays !== undefined) return undefined;
  const { id } = parseEntityKey(place.key);
  const { types = [], onThrown: tell, onWarning } = turn.options.entities ?? {};
  const onThrown = (thrown: unknown): void => tell?.(place.key, thrown);
  const timer = before.timers.find(({ number }) => number === message);
  const bytes = typeof message === 'number' ? timer?.message : message;
  if (bytes === undefined) return undefined;
  const clockMs = leaseClockOf(turn, place.group);
  return {
    id,
    wallMs: turn.now.wall,
    clockMs,
    ids,
    limits: turn.limits,
    types,
    onThrown,
    onWarning: (text) => onWarning?.(place.key, text),
    message: bytes,
    envelope,
    timer,
    caller,
  };
}

/** @param cause undefined if a plain `TimeLimit` has interrupted the job. */
function firstInterrupted(turn: Turn, own: Entities, job: Job, cause: Declined | undefined): void {
  if (cause === undefined || cause === 'hung') return timedOut(turn, own, job, cause === 'hung');
  const { record } = headOf(own, job.place);
  const input = cause === 'fatal' && job.call.message !== 0 ? inputOf(turn, job, record) : undefined;
  if (input !== undefined)
    return conclude(turn, own, job, resultOf(record, failMessage(record, input, FATAL)));
  if (cause !== 'untrusted' || job.call.message === 0 || job.replays !== undefined)
    return pause(own, job.place, turn.now.monotonic + turn.options.entityTimeLimitMs);
  const refused = { code: KeyValueCode.mustRetry, reason: UNTRUSTED };
  conclude(turn, own, job, { record, refused, isHeldBack: true });
}

/** @param hasHung the host is sure of the loop. Otherwise the job may only have been slow, and a long run gets further tries. */
function timedOut(turn: Turn, own: Entities, job: Job, hasHung: boolean): void {
  const { place } = job;
  const head = headOf(own, place);
  const { record } = head;
  if (!hasHung && job.replays !== undefined && job.replays > head.replayed + 1)
    return changeActivation(own, place, { head: { ...head, replayed: 0, isSlow: true } });
  // The replay of a single row has timed out. Stop replaying ahead, and let the message itself run next. It then fails in the
  // same endless loop, unless it needs none of the workflow's code.
  if (job.replays !== undefined) setReplayed(own, place, record.journal?.length ?? 0);
  const input = inputOf(turn, job, record);
  if (input === undefined) return;
  // An interruption destroys the cached replay, so the host's further tries had to replay the whole run. They prove no loop.
  const { requestId, interruptions = 0 } = job.call;
  if (!hasHung && record.journal !== undefined && interruptions < MAX_INTERRUPTIONS) {
    const calls = mapSet(activationOf(own, place).calls, requestId, {
      ...job.call,
      interruptions: interruptions + 1,
    });
    changeActivation(own, place, { calls, head: { ...head, replayed: 0 } });
    return pause(own, place, turn.now.monotonic + 2 * turn.options.entityTimeLimitMs);
  }
  const limitMs = turn.options.entityTimeLimitMs;
  const stateBytes = record.state?.length ?? 0;
  const reason = hasHung ? wasStopped(limitMs, stateBytes) : didNotReturn({ ms: limitMs, stateBytes });
  conclude(turn, own, job, resultOf(record, failMessage(record, input, reason)));
  const at = turn.now.monotonic;
  pause(own, place, at + PAUSE_IN_LIMITS * limitMs);
  // A bug may make many entities of a type loop. If the type has timed out recently, all its entities pause until twice the time
  // limit after `at`, which is about one limit from now.
  const { name } = parseEntityKey(place.key);
  const last = mapGet(own.timeouts, name);
  const isRepeated = !hasHung && last !== undefined && at - last.at < PAUSE_IN_LIMITS * limitMs;
  own.timeouts = mapSet(own.timeouts, name, { at, pausedUntil: isRepeated ? at + 2 * limitMs : 0 });
}

function pause(own: Entities, place: EntityPlace, until: number): void {
  changeActivation(own, place, { waits: 'pause' });
  wakeAt(own, place.group, until, { type: 'Unpause', key: place.key });
}
