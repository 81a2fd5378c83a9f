/** Entities for any HTTP client: messages, replies and states are JSON, and the HTTP status gives the outcome. */

import { createHash } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { writeValue } from '../../../core/data/tagged-json.js';
import { decodeCaller } from '../../../core/entities/authorize.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { AnyEntity, Entity } from '../../../core/machine/entity.js';
import { revision } from '../../../core/machine/units.js';
import type { ClientAnswer, Operation, RequestId } from '../../../core/operations/command.js';
import type { Mark } from '../../../core/operations/mark.js';
import { markFieldsOf } from '../protocol/mark-fields.js';
import { entityKey, pathOfEntity } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { dataIn } from '../../service/http/data-body.js';
import { ABSENT_ENTITY, RETRY_KEY_PREFIX } from '../protocol/entity-pages.js';
import { isGone, revisionOf } from '../protocol/entity-revision.js';
import { BadRequest, ERROR_NAMES, Overloaded } from '../../adapter/support/problem.js';
import type { ApiBackend } from '../service/backend.js';
import { ask } from '../service/calls/operation.js';
import { parsedUnless, readMark } from '../service/requests/request.js';
import type { RestContext, RestHandler } from './context.js';
import { shownOutbox } from '../protocol/outbox-answers.js';
import { hostedEntity, type EntityNode } from '../service/entity-node.js';
import { ENTITY_QUERIES } from '../service/entity-queries.js';
import { recordIn } from '../service/entity-reads.js';
import { withRows } from '../service/entity-rows.js';
import { accessOf } from '../service/guarded-backend.js';
import { RUN_QUERIES } from '../service/run-queries.js';

const STATUS_OF: Readonly<Partial<Record<KeyValueCode, number>>> = {
  [KeyValueCode.notSet]: 422,
  [KeyValueCode.invalidInput]: 400,
  [KeyValueCode.errored]: 410,
  [KeyValueCode.mustRetry]: 503,
};

export const askEntityRoute: RestHandler =
  ({ backendOf, entities, send }) =>
  async (request, reply) => {
    const { entity, key } = addressIn(request, entities);
    const data = dataIn(request);
    const message = orStatus(400, () => entity.codec.encode(data));
    const given = String(request.headers['idempotency-key'] ?? '');
    const isUsers = given !== '' && !given.startsWith(RETRY_KEY_PREFIX);
    const mark = readMark(String((request.query as { readonly mark?: string }).mark ?? ''));
    const backend = backendOf(request);
    const answer = await answerTo(
      backend,
      { type: 'AskEntity', key, message, ...(isUsers && { keepsReply: true }) },
      given === '' ? undefined : requestIdOf(key, given),
      mark,
    );
    const told = mark && markFieldsOf(answer, backend.partitions);
    if (told !== undefined && answer.code === KeyValueCode.mustRetry) {
      // A mark that is only too old is no trouble of this node, which a proxy would read into a 503.
      const status = answer.isTooOld === true ? 409 : 503;
      const problem = { error: ERROR_NAMES[status], message: answer.reason ?? 'try again', ...told };
      return send(reply.code(status), JSON.stringify(problem));
    }
    const { value, revision, reason } = successOf(answer);
    // A run that was started with another input answers with a warning, and has not changed.
    if (reason && entity.isWorkflow === true && 'start' in (data as object))
      throw new BadRequest(reason, 409);
    return send(
      reply,
      orStatus(500, () =>
        jsonOf({
          reply: value === null ? undefined : decodeOrThrow(entity.codec, value, 'the reply'),
          revision,
          warning: reason || undefined,
          ...told,
        }),
      ),
    );
  };

export const readEntityRoute: RestHandler =
  ({ backend, backendOf, entities, send }) =>
  async (request, reply) => {
    const { entity, key } = addressIn(request, entities);
    const { revision: wanted } = request.query as { readonly revision?: string };
    const outcome = await execute(backendOf(request), {
      type: 'Get',
      key,
      ...(wanted === undefined ? {} : { revision: revisionIn(wanted) }),
    });
    if (outcome.value === null || (wanted === undefined && isGone(outcome))) {
      throw new BadRequest(
        wanted === undefined
          ? `${ABSENT_ENTITY} never had a message, or it is destroyed`
          : `${ABSENT_ENTITY} no revision ${wanted}`,
        404,
      );
    }
    let record = orStatus(500, () => recordIn(outcome));
    if (wanted === undefined && record?.rows?.outbox) {
      record = await withRows((call) => backend.request(call), key, record);
      // The outbox rows were read after the entity's record and may be newer. So this checks again that the caller may read the
      // entity.
      await execute(backendOf(request), { type: 'Get', key });
    }
    return send(
      reply,
      orStatus(500, () =>
        jsonOf({ ...revisionOf(asStored(entity), outcome), ...(record && plansOf(entity, record)) }),
      ),
    );
  };

/** The handler for a query about entities: the events of a subscription, a list of ids or workflow runs, or the description of one run. */
export function entityQueryRoute(path: string): RestHandler {
  const query = (ENTITY_QUERIES[path] ?? RUN_QUERIES[path]) as (typeof ENTITY_QUERIES)[string];
  return (context) => async (request, reply) =>
    context.send(
      reply.header('cache-control', 'no-store'),
      await query(entityNodeOf(context, request), request.query as Record<string, unknown>),
    );
}

export function entityNodeOf(
  { backend, callerOf, entities }: RestContext,
  request: FastifyRequest,
): EntityNode {
  const caller = callerOf(request);
  return {
    entities,
    partitions: backend.partitions,
    request: (call) => backend.request(call),
    changes: backend.watches?.entities,
    fanOut: backend.watches?.fanOut,
    requireRead: (name) => caller?.require('entities:read', name),
    access: accessOf(backend, caller),
  };
}

/** Extra fields for reading an entity: who sent the message that made this revision, and the entity's timers and outbox. */
function plansOf({ codec }: Entity, record: EntityRecord): object {
  const { envelope, caller, timers, follows } = record;
  const shown = timers.map(({ dueAt, name, message }) => {
    const decoded = codec.decode(message);
    return { dueAt, ...(name && { name }), ...(decoded.ok && { message: decoded.value }) };
  });
  return {
    follows,
    from: envelope?.from ? pathOfEntity(envelope.from) : undefined,
    user: decodeCaller(caller)?.user,
    timers: shown.length === 0 ? undefined : shown,
    ...shownOutbox(record),
  };
}

function addressIn(
  { params }: FastifyRequest,
  entities: readonly AnyEntity[],
): { readonly entity: Entity; readonly key: string } {
  const { name, '*': id } = params as { readonly name: string; readonly '*': string };
  return { entity: hostedEntity(entities, name), key: entityKey(name, id) };
}

/** Derives the request id from the idempotency key and the entity's key, so that entities in one partition do not collide. */
function requestIdOf(key: string, given: string): RequestId {
  return `k:${createHash('sha256')
    .update(JSON.stringify([key, given]))
    .digest('base64url')}` as RequestId;
}

function revisionIn(text: string): KeyValueOutcome['revision'] {
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(Number(text)))
    throw new BadRequest(`revision must be a whole number of 0 or more, but is ${JSON.stringify(text)}`);
  return revision(Number(text));
}

type Success = KeyValueOutcome & { readonly reason?: string };

async function execute(backend: ApiBackend, operation: Operation): Promise<Success> {
  return successOf(await answerTo(backend, operation));
}

/** @throws Overloaded */
async function answerTo(
  backend: ApiBackend,
  operation: Operation,
  requestId?: RequestId,
  mark?: Mark,
): Promise<ClientAnswer> {
  const { answer, retryAfterMs } = await ask(backend, parsedUnless(undefined, operation, requestId, mark));
  if (retryAfterMs !== undefined)
    throw new Overloaded({ reason: answer.reason ?? 'overloaded', retryAfterMs }, 503);
  return answer as ClientAnswer;
}

/** @throws BadRequest with the status of a failure. */
function successOf(answer: ClientAnswer): Success {
  const status = STATUS_OF[answer.code as KeyValueCode];
  if (status !== undefined) throw new BadRequest(answer.reason ?? 'try again', status);
  return answer as Success;
}

function jsonOf(fields: object): string {
  return writeValue(
    Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)),
    'answer',
  );
}

/**
 * Disables the entity's migration, so that a read shows the state as it is stored, with its version. A migration would run here
 * without a time limit.
 */
function asStored(entity: Entity): Entity {
  return { ...entity, version: Number.MAX_SAFE_INTEGER, migrate: (old) => old };
}

/** Runs a call of the user's codec, and turns its error into the given HTTP status. */
function orStatus<Result>(status: number, call: () => Result): Result {
  try {
    return call();
  } catch (error) {
    throw new BadRequest(error instanceof Error ? error.message : String(error), status);
  }
}
