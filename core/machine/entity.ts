/** The definition of an entity: named, replicated, durable state with a message handler. */

import { isDraftable, type Draft } from 'immer';
import { dataCodec, type DataCodec } from '../data/codec.js';
import type { Arbitrary } from './arbitrary.js';
import type { Access, Caller } from './caller.js';
import {
  ARBITRARY,
  CHECKS,
  CODEC,
  DRAWN,
  fieldsOf,
  problemWithCount,
  problemWithFields,
  problemWithTypeName,
  type Places,
} from './definition-fields.js';
import { isEffect, type AnyEffect } from './effect.js';
import { ANY, REQUIRED, type Known } from './known-options.js';
import { problemWithRelease } from './release.js';
import { problemWithSchema, type Schema } from './standard-schema.js';
import type { Declined, Supervise } from './supervision.js';
import type { Target, Then } from './target.js';
import { FUNCTION, NUMBER, TEXT } from './value-checks.js';

/** The argument of `defineEntity`, which takes a `HandlerContext` as `Context`. */
export interface EntityDefinition<State, Message, Reply, Context = EntityContext<Message, Reply>> {
  /** 1 to 64 letters, digits, `-` and `_`. The state is stored under it. */
  readonly name: string;
  /** The state before the first message: an object, an array, a `Map` or a `Set`. */
  readonly initial: State;
  /** Handles one message by changing the state in place. It must be pure, and it cannot wait. If it throws, nothing changes. */
  receive(state: Draft<State>, message: Message, context: Context): void;
  /** Validates the messages of clients. The handler gets the schema's output. Messages of timers and entities are not checked. Without it, clients may send anything that has no field `result`. */
  readonly schema?: Schema<NoInfer<Message>>;
  /** Whether a client may send, read, subscribe or list. It must be pure. Without it, the permissions of the access file alone decide. */
  authorize?(caller: Caller | undefined, access: Access<NoInfer<State>, NoInfer<Message>>): boolean;
  /** The minimum time for which a repeated idempotency key gets its first reply. Default 24 hours, at most a year. */
  readonly idempotencyKeyMs?: number;
  /** Raise it when the shape of the state changes. Default 1. */
  readonly version?: number;
  /** Converts a state that an older version stored, before its next message. */
  migrate?(old: unknown, version: number): State;
  /**
   * Converts the message of a timer, and the `then` of an open call, when `migrate` converts the state. `then` has no `result` yet.
   * Like `migrate`, it gets the version that was stored, which may be any older one. By default the messages stay as they are.
   */
  migrateMessage?(old: unknown, version: number): unknown;
  /** The codec of states, messages and replies. Default `dataCodec()`. */
  readonly codec?: DataCodec;
  /** The limit for the encoded state with its timers, for a message, and for a reply. Default 256 KiB, at most 4 MiB. */
  readonly maxBytes?: number;
  /** For the simulator: the messages that clients send. A function gets a recent state, for messages that refer to something in it. */
  readonly messages?: Arbitrary<Message> | ((state: State) => Arbitrary<Message>);
  /** For the simulator: the callers that send the messages. */
  readonly callers?: Arbitrary<Caller>;
  /** For the simulator: the conditions that must hold after every message, by name. A text instead of `false` says what is wrong. */
  readonly always?: Readonly<
    Record<string, (state: State, step: EntityStep<State, Message, Reply>) => boolean | string>
  >;
  /** The earlier name of `always`. */
  readonly invariants?: Readonly<
    Record<string, (state: State, step: EntityStep<State, Message, Reply>) => boolean | string>
  >;
}

/** The part of a `HandlerContext` that a simple entity needs. It gains no members, so a test can write one by hand. */
export interface EntityContext<Message, Reply> {
  readonly id: string;
  /** Milliseconds since 1970. For one entity it never goes back, and for a timer it is at least the time that the timer was set for. */
  readonly now: number;
  /** Sets the answer. The caller gets it when the new state is durable. */
  readonly reply: (value: Reply) => void;
  /** Sets a timer: the entity gets the message once, after at least `ms` milliseconds. */
  readonly after: (ms: number, message: Message) => void;
}

/** The last argument of an entity's `receive`: its id, the time, and what it can do. All of that is committed with the new state. */
export interface HandlerContext<Message, Reply, Event = never> extends EntityContext<Message, Reply> {
  /** Who has made the message: `self` for a timer or the result of a call, and `entity` for a handler's `send` or `call`. A node always gives it. */
  readonly origin?: 'client' | 'self' | 'entity';
  /** The sender of the message. Undefined for timers and entities, and in a cluster without an access file. */
  readonly caller?: Caller | undefined;
  /** Sets a timer. It replaces a timer of that name. */
  readonly after: (ms: number, message: Message, name?: string) => void;
  /** Like `after`, for a time in milliseconds since 1970, by the cluster's wall clock. */
  readonly at: (time: number, message: Message, name?: string) => void;
  /** Removes the timer of that name, if there is one. */
  readonly cancel: (name: string) => void;
  /** Sends a message to an entity, which handles it exactly once and in order. With an effect, it runs it and ignores the result. */
  readonly send: <In>(to: Target<In, unknown>, input: NoInfer<In>) => void;
  /** Like `send`, but this entity later gets the message `{ ...then, result }`. */
  readonly call: <In, Out>(
    to: Target<In, Out>,
    input: NoInfer<In>,
    then: Then<Message, NoInfer<Out>>,
  ) => void;
  /** Gives an event to the subscribers of this entity. */
  readonly publish: (event: Event) => void;
  /** Removes the state, the timers and the history. The next message finds `initial`. It throws while calls are open. */
  readonly destroy: () => void;
}

/** The context that a test must pass when it calls `receive` itself. */
type TestContext<Message, Reply, Event> = Pick<
  HandlerContext<Message, Reply>,
  keyof EntityContext<Message, Reply>
> &
  Partial<Omit<HandlerContext<Message, Reply>, 'publish'>> & {
    // Declared as a method, whose parameters TypeScript checks less strictly, so that a context with `Event = never` fits too.
    publish?(event: Event): void;
  };

/** The step that led to a state. */
export interface EntityStep<State, Message, Reply> {
  readonly before: State;
  readonly message: Message;
  readonly reply: Reply | undefined;
  readonly now: number;
  /** Absent for the messages of timers and entities. */
  readonly caller?: Caller | undefined;
}

/** An entity of any types, with the members that hosts need. */
export interface AnyEntity {
  readonly kind: 'entity';
  readonly name: string;
  readonly version: number;
  readonly codec: DataCodec;
  readonly maxBytes: number;
  readonly isWorkflow?: true;
}

/** The result of `of`: one entity, as the target of a message. */
export interface EntityAtId {
  readonly entity: AnyEntity;
  readonly id: string;
}

/** A type of entity, as `defineEntity` returns it. Give it to a node, a client and the simulator. */
export type Entity<State = unknown, Message = unknown, Reply = unknown, Event = unknown> = {
  /** The entity with this id, for `send` and `call`. */
  of(id: string): Target<Message, Reply>;
} & EntityDefinition<State, Message, Reply, TestContext<Message, Reply, Event>> &
  AnyEntity;

/**
 * Runs `work`, and interrupts it when it takes too long; then it returns false. It may call `work` again after an interruption.
 * Only a host can do that: the core has no clock.
 */
export type TimeLimit = (work: () => void, batch?: HandlerBatch) => boolean;

/**
 * The entity handlers that one call of a `TimeLimit` runs. A recorder notes how many completed before an interruption, so that a
 * replay stops at the same place. @opaque
 */
export interface HandlerBatch {
  completed(): number;
  runFirst(count: number): void;
  /** Why the host has ended the batch early. A replay sets it. Without a cause, the time was up. */
  cause?: Declined | undefined;
}

/** The entities that a node hosts. */
export interface HostedEntities {
  readonly types: readonly AnyEntity[];
  /** The effects that these entities call. The node reads their options, such as timeouts. */
  readonly effects?: readonly AnyEffect[];
  /** Without it, a handler that never returns stops the node. */
  readonly timeLimit?: TimeLimit;
  /** A real host gives this instead. Only a recorder then adds a `timeLimit`, to see each batch. */
  readonly supervise?: Supervise;
  /** Called with each exception of a handler, for the log. It must not change anything that the node reads. */
  readonly onThrown?: (key: string, thrown: unknown) => void;
  /** Like `onThrown`, for each new warning about a run of a workflow. */
  readonly onWarning?: (key: string, text: string) => void;
}

export const DEFAULT_MAX_BYTES: number = 256 << 10;

/**
 * Defines a type of entity: a replicated state that handles one message at a time.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineEntity<State, Message, Reply = undefined, Event = never>(
  definition: EntityDefinition<State, Message, Reply, HandlerContext<Message, Reply, Event>>,
): Entity<State, Message, Reply, Event> {
  // The definition may be a spread of an existing entity or workflow, so leave out the fields that Wavetank has added.
  const { kind: _, of: __, ...given } = { ...fieldsOf(definition) } as Entity;
  const { version = 1, codec = dataCodec(), maxBytes = DEFAULT_MAX_BYTES } = given as Partial<Entity>;
  const of = (id: string): EntityAtId => ({ entity, id });
  const entity = { ...given, kind: 'entity', version, codec, maxBytes, of } as AnyEntity as Entity;
  const problem =
    problemWithFields({ ...given, isWorkflow: undefined }, FIELDS, OF_ENTITY_SYSTEM) ??
    problemWithEntity(entity);
  if (problem !== undefined) throw new TypeError(`defineEntity ${JSON.stringify(entity.name)}: ${problem}`);
  return entity as AnyEntity as Entity<State, Message, Reply, Event>;
}

const FIELDS: Known<EntityDefinition<unknown, unknown, unknown>> = {
  name: TEXT,
  initial: ANY,
  receive: FUNCTION,
  schema: problemWithSchema,
  authorize: FUNCTION,
  idempotencyKeyMs: NUMBER,
  version: NUMBER,
  migrate: FUNCTION,
  migrateMessage: FUNCTION,
  codec: CODEC,
  maxBytes: NUMBER,
  messages: DRAWN,
  callers: ARBITRARY,
  always: CHECKS,
  invariants: CHECKS,
  [REQUIRED]: ['name', 'initial', 'receive'],
};
export const OF_ENTITY_SYSTEM: Places = {
  'Give it to entitySystem, in its second argument': [
    'eventually',
    'sometimes',
    'atEnd',
    'mayFail',
    'kinds',
    'keepGoing',
    'accept',
    'cancels',
  ],
  'An entity has `always`, and entitySystem takes `always`, `eventually`, `sometimes` and `atEnd`': [
    'never',
    'properties',
    'invariant',
    'checks',
  ],
};
const YEAR_MS = 366 * 86_400_000;

function problemWithEntity(entity: Entity): string | undefined {
  const { name, initial, version, codec, maxBytes, idempotencyKeyMs = 1 } = entity;
  const problem =
    problemWithTypeName(name) ??
    problemWithCount('maxBytes', maxBytes, MAX_ENTITY_BYTES) ??
    problemWithCount('idempotencyKeyMs', idempotencyKeyMs, YEAR_MS);
  if (problem !== undefined) return problem;
  if (!Number.isSafeInteger(version) || version < 1)
    return `version must be a whole number of 1 or more, but is ${version}`;
  if (!isDraftable(initial))
    return 'initial must be a plain object, an array, a Map or a Set, such as { count: 0 }';
  try {
    const { length } = codec.encode(initial);
    return length > maxBytes ? `initial has ${length} bytes, and maxBytes is ${maxBytes}` : undefined;
  } catch (error) {
    return `initial cannot be stored: ${(error as Error).message}`;
  }
}

/** Whether `defineEntity` made the value. */
export function isEntity(value: unknown): value is Entity {
  return typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'entity';
}

export function entityNamed(types: readonly AnyEntity[] | undefined, name: string): Entity | undefined {
  return types?.find((type) => type.name === name) as Entity | undefined;
}

/** Why a node cannot host these entities and effects together, such as a duplicate name; undefined if it can. */
export function problemWithEntities(parts: readonly (AnyEntity | AnyEffect)[]): string | undefined {
  if (!parts.every((part) => isEntity(part) || isEffect(part)))
    return 'every entity must be made by defineEntity, defineWorkflow or defineEffect';
  const twice = parts.find(
    (part) => parts.find(({ kind, name }) => kind === part.kind && name === part.name) !== part,
  );
  if (twice === undefined) return parts.map(problemWithRelease).find((problem) => problem !== undefined);
  return `two ${isEffect(twice) ? 'effects' : 'entities'} have the name "${twice.name}": rename one, or leave it out`;
}

/** The highest `maxBytes` of an entity. */
export const MAX_ENTITY_BYTES: number = 4 << 20;
