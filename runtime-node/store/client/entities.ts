/** The typed client of a user-defined entity. */

import { createHash } from 'node:crypto';
import { decodeOrThrow } from '../../../core/data/codec.js';
import type { AnyEntity, Entity } from '../../../core/machine/entity.js';
import type { Revision } from '../../../core/machine/units.js';
import { describeEntityKey, entityKey } from '../../../core/operations/entity-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { EntityRevision } from '../protocol/entity-revision.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError } from '../../service/client/error.js';
import type { ClientPort } from './port.js';
import { describeAsk, unexpectedAnswer } from './request.js';
import { persist, type RetryPolicy } from './retry-policy.js';
import { signalOf, sleepUnlessAborted } from '../../service/client/sleep.js';
import { atOf, type Moment } from './values.js';
import { followEvents, followIds, type EventPage, type PublishedEvent } from '../protocol/entity-pages.js';

/** The client's method for entities. Later releases add no members to this interface, so a test can implement it by hand. */
export interface Entities {
  /** Returns the client of one entity. The entity is created by its first message. Every node must host its type. */
  entity<State, Message, Reply>(
    type: Entity<State, Message, Reply>,
    id: string,
  ): EntityClient<State, Message, Reply>;
}

/** `Entities`, extended with subscriptions and lists. */
export interface ApplicationEntities extends Entities {
  /**
   * The ids of the entities of a type that have a state, in no order. An entity that is created or destroyed during the
   * listing may be missing.
   */
  list(type: AnyEntity, options?: CallOptions & { readonly prefix?: string }): AsyncIterable<string>;
  /** Returns the client of one entity. The entity is created by its first message. Every node must host its type. */
  entity<State, Message, Reply, Event = unknown>(
    type: Entity<State, Message, Reply, Event>,
    id: string,
  ): EntityHandle<State, Message, Reply, Event>;
}

/**
 * Sends messages to one entity, and reads its state. Later releases add no members to this interface, so a test can implement it
 * by hand.
 */
export interface EntityClient<State, Message, Reply> {
  /**
   * Sends a message, and repeats it until it is answered. It takes effect at most once. So do all calls with one
   * `idempotencyKey`, within the type's `idempotencyKeyMs`.
   *
   * @throws WavetankError; with the code `handlerFailed` the state has not changed.
   */
  ask(message: Message, options?: EntityAskOptions): Promise<Reply>;
  /**
   * Reads the newest revision, or an older one; undefined if there is none. The read is linearizable and writes nothing. @throws
   * WavetankError
   */
  read(options?: EntityReadOptions): Promise<EntityRevision<State, Message, Reply> | undefined>;
}

/** The result of `client.entity`: an `EntityClient` that also subscribes. */
export interface EntityHandle<State, Message, Reply, Event = unknown> extends EntityClient<
  State,
  Message,
  Reply
> {
  /**
   * Yields the entity's events from the revisions above `after`, each once and in order; -1 gives all. Without `after`, the
   * subscription begins at the newest revision. It continues through outages, and ends when the entity is destroyed.
   *
   * @throws WavetankError; with the code `historyUnavailable`, read the state and subscribe from its revision.
   */
  subscribe(options?: {
    readonly after?: number;
    readonly signal?: AbortSignal;
  }): AsyncIterable<PublishedEvent<Event>>;
}

/** The options of `ask`. */
export interface EntityAskOptions extends CallOptions {
  /**
   * A later call with this key and the same message gets the first reply, for the type's `idempotencyKeyMs`. A call with this key
   * and another message is refused. If the handler fails, the key can be used again.
   */
  readonly idempotencyKey?: string;
}

/** The options of an entity's `read`. */
export interface EntityReadOptions extends CallOptions {
  readonly revision?: number;
  readonly at?: Moment;
}

/** The timeout of one request for events. If no node is available for that long, the subscription pauses and asks again. */
const ROUND_MS = 30_000;
const PAUSE_MS = 200;

export function createEntities(port: ClientPort, defaultMs: number): ApplicationEntities {
  const retryPolicyOf = ({ timeoutMs = defaultMs, signal }: CallOptions): RetryPolicy => ({
    timeoutMs,
    ...signalOf(signal),
  });
  const query = <Page>(
    path: `/${string}`,
    fields: Record<string, string>,
    options: CallOptions,
  ): Promise<Page> => queryEntities(port, path, fields, retryPolicyOf(options));
  return {
    list: ({ name }, { prefix = '', ...options } = {}) =>
      followIds((cursor) => query('/v1/entity-ids', { name, prefix, cursor }, options)),
    entity<State, Message, Reply, Event>(
      type: Entity<State, Message, Reply, Event>,
      id: string,
    ): EntityHandle<State, Message, Reply, Event> {
      if (type?.kind !== 'entity' || typeof id !== 'string')
        throw new TypeError('entity takes what defineEntity gave, and an id as a string');
      const key = entityKey(type.name, id);
      return {
        async ask(message, options = {}) {
          const { value } = await askEntity(port, type, id, message, {
            ...options,
            ...retryPolicyOf(options),
          });
          return (value === null ? undefined : decodeOrThrow(type.codec, value, 'the reply')) as Reply;
        },
        subscribe({ after: first, signal } = {}) {
          const ask = async (after: number | undefined): Promise<EventPage<Event> | undefined> => {
            const fields = { name: type.name, id, after: `${after ?? ''}`, encoded: 'true' };
            const limits = { timeoutMs: ROUND_MS, ...signalOf(signal) };
            const page = await query<EventPage<string>>('/v1/entity-events', fields, limits).catch(
              async (error: unknown) => {
                if (!(error instanceof WavetankError) || error.code !== 'unavailable') throw error;
                await sleepUnlessAborted(PAUSE_MS, signal);
              },
            );
            const events = page?.events.map(({ revision, event }) => ({
              revision,
              event: decodeOrThrow(
                type.codec,
                new Uint8Array(Buffer.from(event, 'base64')),
                'an event',
              ) as Event,
            }));
            return page ? { ...page, events: events ?? [] } : undefined;
          };
          const operation = describeEntityKey(key);
          return followEvents(
            ask,
            first,
            (reason) => new WavetankError({ operation, code: 'historyUnavailable', reason }),
          );
        },
        async read(options = {}) {
          const { revision, at } = options;
          const ask = {
            type: 'Get',
            key,
            ...(revision === undefined ? {} : { revision: revision as Revision }),
            ...atOf(at),
          } as const;
          const settled = await persist(port, ask, retryPolicyOf(options));
          if (settled.answer.code === KeyValueCode.doesNotExist) return undefined;
          if (settled.answer.code !== KeyValueCode.got) throw unexpectedAnswer(ask, settled);
          // Loaded here, so that other uses of the client start without immer and protobufjs.
          const { isGone, revisionOf } = await import('../protocol/entity-revision.js');
          if (revision === undefined && isGone(settled.answer)) return undefined;
          return revisionOf(type, settled.answer) as EntityRevision<State, Message, Reply>;
        },
      };
    },
  };
}

/** Sends a message until it is answered. @returns the encoded reply, and a warning if there is one. @throws WavetankError */
export async function askEntity(
  port: ClientPort,
  type: AnyEntity,
  id: string,
  message: unknown,
  options: EntityAskOptions & { readonly timeoutMs: number },
): Promise<{ readonly value: Uint8Array | null; readonly reason: string }> {
  const key = entityKey(type.name, id);
  const ask = {
    type: 'AskEntity',
    key,
    message: encodeMessage(type, key, message),
    ...(options.idempotencyKey !== undefined && { keepsReply: true as const }),
  } as const;
  const settled = await persist(port, ask, {
    timeoutMs: options.timeoutMs,
    ...signalOf(options.signal),
    ...operationIdOf(key, options),
  });
  const {
    answer: { code, value, reason = '' },
    attempts,
    endpoint,
  } = settled;
  if (code === KeyValueCode.notSet)
    throw new WavetankError({
      operation: describeAsk(ask),
      code: 'handlerFailed',
      reason,
      attempts,
      endpoint,
      // A failed message is not remembered under its idempotency key, so a delayed earlier attempt may still be handled.
      isOutcomeUnknown: settled.wasUncertain,
    });
  if (code !== KeyValueCode.set) throw unexpectedAnswer(ask, settled);
  return { value, reason };
}

export async function queryEntities<Page>(
  port: ClientPort,
  path: `/${string}`,
  fields: Record<string, string>,
  { timeoutMs, signal }: CallOptions & { readonly timeoutMs: number },
): Promise<Page> {
  const call = { operation: `read the entities "${fields['name']}"`, path, fields, kind: 'read' } as const;
  if (port.admin === undefined) throw new TypeError('a session has no entities');
  return (await port.admin.call(call, { timeoutMs, ...signalOf(signal), moveTimeoutMs: 0 })) as Page;
}

const ID_BYTES = 6;

/** Derives the operation id from the idempotency key and the entity's key, so that entities in one partition do not collide. */
function operationIdOf(key: string, { idempotencyKey }: EntityAskOptions): Pick<RetryPolicy, 'operationId'> {
  if (idempotencyKey === undefined) return {};
  const hash = createHash('sha256')
    .update(JSON.stringify([key, idempotencyKey]))
    .digest();
  return {
    operationId: { high: 1 + hash.readUIntBE(0, ID_BYTES), low: hash.readUIntBE(ID_BYTES, ID_BYTES) },
  };
}

function encodeMessage({ codec }: AnyEntity, key: string, message: unknown): Uint8Array {
  try {
    return codec.encode(message);
  } catch (cause) {
    const reason = `the message cannot be sent: ${cause instanceof Error ? cause.message : String(cause)}`;
    throw new WavetankError({ operation: describeEntityKey(key), code: 'invalidInput', reason, cause });
  }
}
