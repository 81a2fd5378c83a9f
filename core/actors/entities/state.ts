/**
 * The state of the entities actor. An entity is active only while it has messages. Its state is the value of a key, so for an
 * idle entity the actor keeps only the times of its timers. An idle entity that also has rows (further keys with its journal or
 * outbox) is cached for a while (`resting.ts`).
 */

import { emptyFifo, type Fifo } from '../../collections/fifo.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import { emptyRadixArray, radixGet, radixSet, type RadixArray } from '../../collections/radix-array.js';
import type { EntityRecord, Outgoing } from '../../entities/record.js';
import type { PagedLeases } from '../../leases/paged-leases.js';
import { present } from '../../machine/assert.js';
import type { GroupId, LogIndex, Revision, Term } from '../../machine/units.js';
import type { ReplyAddress } from '../../messages/execution.js';
import type { RequestId } from '../../operations/command.js';
import { NO_ALARMS, type Alarms } from '../alarms.js';
import type { Reserve } from './reserve.js';
import { NOBODY_RESTS, withResting, type Resting } from './resting.js';
import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { Envelope } from '../../operations/entity-command.js';
import type { PageItem } from '../../operations/key-value-command.js';
import type { WholeRecord } from '../../wire/records/entity-rows.js';
import type { Courier, Outbox, Queue } from './courier-state.js';

/** The state of the entities actor. The id of each alarm is the number of a partition. */
export interface Entities extends Alarms {
  /** The partitions that this node leads. */
  partitions: RadixArray<LedPartition>;
  /** The queue of entities that have a message to handle. */
  ready: Fifo<EntityPlace>;
  /**
   * How the next batch of handlers will be started: by a `Run` message that is already sent, or by an alarm. Undefined while no
   * batch is planned.
   */
  nextRun: 'message' | 'alarm' | undefined;
  /** By the name of the entity type: when a handler last exceeded the time limit, and until when the type is paused for that. */
  timeouts: OrderedMap<{ readonly at: number; readonly pausedUntil: number }>;
  /** Counts of the commits while this node led, by the name of the entity type. */
  counts: OrderedMap<EntityCounts>;
  /** By the name of the entity type: why this node cannot run it (`lacking.ts`). */
  lacking: OrderedMap<string>;
  /** The queues of effects and deliveries (`queues.ts`), by name. A queue exists only while it has running or waiting calls. */
  queues: OrderedMap<Queue>;
  resting: Resting<Head>;
  /** Set while entities have written beside a full disk or heap. */
  reserve?: Reserve | undefined;
  /** This turn's mutable copies of the partitions that it changes. Undefined between turns. */
  drafts: Map<GroupId, Draft> | undefined;
}

export interface EntityPlace {
  readonly group: GroupId;
  readonly key: string;
}

export interface LedPartition {
  readonly term: Term;
  /** The entities that have messages to handle, by their key. */
  readonly active: OrderedMap<Activation>;
  /** The memory of their messages (`message-room.ts`). Absent until there is one. */
  readonly waitingBytes?: number;
  /** For each entity that has timers: their wake-ups, in the order of their numbers. */
  readonly armed: OrderedMap<readonly ArmedTimer[]>;
  /** The scheduled wake-ups of this partition, sorted by time. */
  readonly wakeUps: OrderedMap<{ readonly at: number; readonly wakeUp: WakeUp }>;
  readonly alarmAt: number | undefined;
  /**
   * `isSearched` is true once a new leader has scanned all entities for timers and outboxes. `unloaded` holds the entities that
   * this scan found and that are not loaded yet.
   */
  readonly isSearched: boolean;
  readonly unloaded: OrderedMap<true>;
  /** The spans of the entities whose timers are not in `armed` (`timer-room.ts`), and the wake-up at which the first is read. */
  readonly paged?: PagedLeases;
  readonly spansWakeUp?: string | undefined;
  /** The prefix of the ids of this leader's messages (`entities/message-ids.ts`). Undefined until a handler runs. */
  readonly epoch: Timestamp | undefined;
  readonly courier: Courier;
}

export interface ArmedTimer {
  readonly number: number;
  readonly wakeUp: string;
  /** See `EntityTimer.error`. */
  readonly error?: string;
}

export type WakeUp =
  /** A timer of an entity is due. Number 0 is not a real timer: it only causes the entity to be loaded, which starts its timers. */
  | { readonly type: 'Timer'; readonly key: string; readonly number: number }
  /** Checks whether the wall clock has reached the date for which a timer is set. */
  | { readonly type: 'Date'; readonly key: string; readonly number: number; readonly dueAt: number }
  /** An outbox item is due for its timeout or retry; `Upkeep` rewrites an outbox without its delivered items (`courier.ts`). */
  | { readonly type: 'Outgoing'; readonly key: string; readonly id: string }
  | { readonly type: 'Upkeep'; readonly key: string }
  /** A call that has lost a race should have ended by now (`losers.ts`). */
  | { readonly type: 'Loser'; readonly key: string; readonly id: string }
  /** Look for entities with timers, from this key on. */
  | { readonly type: 'Search'; readonly from: string }
  /** The first span of `paged` is nearly due. */
  | { readonly type: 'Spans' }
  /** Look for ended runs without timers (`ended-runs.ts`). */
  | { readonly type: 'EndedRuns'; readonly from: string }
  | { readonly type: 'Unpause'; readonly key: string };

export interface Activation {
  /** The newest record, which may not be committed yet. Undefined until it is loaded, and after a write has failed. */
  readonly head: Head | undefined;
  /**
   * The newest committed record, kept only for an entity with rows (further keys with its journal or outbox). A later load that
   * finds the same revision need not read the rows again.
   */
  readonly committed: Head | undefined;
  /** All messages that have no result yet, by request id. */
  readonly calls: OrderedMap<Call>;
  /** The calls whose handler has not run yet. */
  readonly queue: Fifo<RequestId>;
  /** The number of writes in flight. */
  readonly writing: number;
  /**
   * What the entity's queued messages wait for: its record to be read, its rows to be read (`Loading`), the next batch of
   * handlers, or the end of a pause. Undefined if they wait for nothing, or for writes.
   */
  readonly waits: 'load' | Loading | 'run' | 'pause' | undefined;
}

/** An entity's record whose rows (further keys with its journal and outbox) are still being read. */
export interface Loading extends Pick<Head, 'revision' | 'exists'> {
  readonly stored: EntityRecord;
  readonly lastModified: Timestamp;
  readonly pages: readonly (readonly PageItem[])[];
}

export interface Head extends WholeRecord {
  readonly revision: Revision;
  /** False while the key is absent or has expired. */
  readonly exists: boolean;
  /** As in the stored record. A handler's result lacks it. */
  readonly createdAfter: number | undefined;
  readonly journalBytes: number;
  /** The number of rows of a workflow's journal that have been replayed into its generator (`entities/workflow-host.ts`). */
  readonly replayed: number;
  /**
   * Set after the replay of several journal rows at once has exceeded the time limit, as with large inputs. The rows are then
   * replayed one by one.
   */
  readonly isSlow?: true;
}

export interface Call {
  readonly requestId: RequestId;
  readonly basis: LogIndex;
  /** A message, or the number of a timer. */
  readonly message: Uint8Array | number;
  readonly envelope?: Envelope | undefined;
  /** For a run with a journal: how often the time limit has interrupted this message. */
  readonly interruptions?: number;
  readonly sentDigest?: string;
  readonly caller?: string;
  /** Set if the call's id is an idempotency key; `new` once it is certain that no reply is kept for it. */
  readonly keepsReply?: 'unchecked' | 'new';
  /** For a message with an idempotency key: the id of this one call, under which its failure is written. */
  readonly callId?: RequestId;
  /** Other calls with the same idempotency key, which wait for this call. The first of them is queued when this call is answered. */
  readonly behind?: readonly Call[];
  readonly replyTo: readonly ReplyAddress[];
  /** The record that the call's handler has produced. Set while that record is being written. */
  readonly result?: Head;
  /** The items that the call adds to the outbox. */
  readonly sent?: readonly Outgoing[];
}

export interface EntityCounts {
  readonly messages: number;
  /** How many of `messages` came from timers. */
  readonly timers: number;
  readonly errors: number;
}

export const NO_ENTITIES: Readonly<Entities> = {
  ...NO_ALARMS,
  partitions: emptyRadixArray(),
  ready: emptyFifo(),
  nextRun: undefined,
  timeouts: emptyOrderedMap(),
  counts: emptyOrderedMap(),
  lacking: emptyOrderedMap(),
  queues: emptyOrderedMap(),
  resting: NOBODY_RESTS,
  drafts: undefined,
};

export function ledPartition(own: Entities, group: GroupId): LedPartition {
  return present(
    radixGet(own.partitions, group),
    () => `this node does not own the entities of group ${group}`,
  );
}

/**
 * This turn's mutable copy of a partition's state. One message changes the state dozens of times, so the changes to its immutable
 * maps are collected here, and applied once by `closeEntities`.
 */
interface Draft {
  /** A copy that is private to this turn. */
  readonly led: Mutable<LedPartition> & { readonly courier: Mutable<Courier> };
  /** The changed activations and outboxes, by entity key. The value undefined marks a removal. */
  readonly active: Map<string, Activation | undefined>;
  readonly outboxes: Map<string, Outbox | undefined>;
}

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

function draftOf(own: Entities, group: GroupId): Draft {
  let draft = own.drafts?.get(group);
  if (draft !== undefined) return draft;
  const known = ledPartition(own, group);
  draft = { led: { ...known, courier: { ...known.courier } }, active: new Map(), outboxes: new Map() };
  own.partitions = radixSet(own.partitions, group, draft.led);
  (own.drafts ??= new Map()).set(group, draft);
  return draft;
}

/**
 * Applies the changes that the drafts have collected. Must be called before `active` or `outboxes` of a partition is read, and at
 * the end of a turn.
 */
export function closeEntities(own: Entities): Entities {
  own.drafts?.forEach(({ led, active, outboxes }) => {
    led.active = withAll(led.active, active);
    led.courier.outboxes = withAll(led.courier.outboxes, outboxes);
  });
  own.drafts = undefined;
  return own;
}

function withAll<Value>(map: OrderedMap<Value>, changes: Map<string, Value | undefined>): OrderedMap<Value> {
  let all = map;
  changes.forEach(
    (value, key) => (all = value === undefined ? mapDelete(all, key) : mapSet(all, key, value)),
  );
  return all;
}

export function changePartition(
  own: Entities,
  group: GroupId,
  change: Partial<Omit<LedPartition, 'active' | 'courier'>>,
): void {
  Object.assign(draftOf(own, group).led, change);
}

export function courierOf(own: Entities, group: GroupId): Courier {
  return ledPartition(own, group).courier;
}

export function changeCourier(
  own: Entities,
  group: GroupId,
  change: Partial<Omit<Courier, 'outboxes'>>,
): void {
  Object.assign(draftOf(own, group).led.courier, change);
}

export function outboxOf(own: Entities, { group, key }: EntityPlace): Outbox | undefined {
  const changed = own.drafts?.get(group)?.outboxes;
  return changed?.has(key) === true ? changed.get(key) : mapGet(courierOf(own, group).outboxes, key);
}

export function setOutbox(own: Entities, { group, key }: EntityPlace, outbox: Outbox | undefined): void {
  draftOf(own, group).outboxes.set(key, outbox);
}

const IDLE: Activation = {
  head: undefined,
  committed: undefined,
  calls: emptyOrderedMap(),
  queue: emptyFifo(),
  writing: 0,
  waits: undefined,
};

export function activationOf(own: Entities, { group, key }: EntityPlace): Activation {
  const changed = own.drafts?.get(group)?.active;
  if (changed?.has(key) === true) return changed.get(key) ?? IDLE;
  const led = radixGet(own.partitions, group);
  return (led === undefined ? undefined : mapGet(led.active, key)) ?? IDLE;
}

/**
 * Updates the in-memory state of an active entity. An entity that has nothing left to do is removed; if it has rows, its record
 * goes to the cache of idle entities.
 */
export function changeActivation(own: Entities, place: EntityPlace, change: Partial<Activation>): void {
  const { head, committed, calls, queue, writing, waits } = activationOf(own, place);
  const changed: Activation = Object.assign({ head, committed, calls, queue, writing, waits }, change);
  const isIdle = changed.calls.size === 0 && changed.waits === undefined;
  const last = isIdle && changed.committed !== undefined ? (changed.head ?? changed.committed) : undefined;
  if (last !== undefined) own.resting = withResting(own.resting, place, last, weigh(last));
  draftOf(own, place.group).active.set(place.key, isIdle ? undefined : changed);
}

export function ifItHasRows(head: Head): Head | undefined {
  return head.record.journal !== undefined || (head.layout?.slots.size ?? 0) > 0 ? head : undefined;
}

/** Estimates the memory of a cached entity. The live generators of a workflow take about as much as its journal, hence the factor 2. */
function weigh({ record: { state, message, outbox = [] }, journalBytes }: Head): number {
  return 4_096 + (state?.length ?? 0) + message.length + 256 * outbox.length + 2 * journalBytes;
}

export function headOf(own: Entities, place: EntityPlace): Head {
  return present(activationOf(own, place).head, () => `${place.key} is not loaded`);
}

export function callOf({ calls }: Activation, requestId: RequestId): Call {
  return present(mapGet(calls, requestId), () => `no entity has the request ${requestId}`);
}
