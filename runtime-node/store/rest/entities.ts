/** Entities for any HTTP client: messages, replies and states are JSON, and the status says how it went. */

import { createHash } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { writeValue } from '../../../core/data/tagged-json.js';
import { entityNamed, type AnyEntity, type Entity } from '../../../core/machine/entity.js';
import { revision } from '../../../core/machine/units.js';
import type { Operation, RequestId } from '../../../core/operations/command.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { dataIn } from '../../http/data-body.js';
import { isGone, revisionOf } from '../../protocol/entity-revision.js';
import { BadRequest } from '../../support/problem.js';
import type { ApiBackend } from '../service/backend.js';
import { ask } from '../service/calls/operation.js';
import { parsedUnless } from '../service/requests/request.js';
import type { RestHandler } from './context.js';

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
    const { value, revision } = await execute(
      backendOf(request),
      { type: 'AskEntity', key, message },
      requestIdIn(request, key),
    );
    return send(
      reply,
      orStatus(500, () =>
        jsonOf({
          reply: value === null ? undefined : decodeOrThrow(entity.codec, value, 'the reply'),
          revision,
        }),
      ),
    );
  };

export const readEntityRoute: RestHandler =
  ({ backendOf, entities, send }) =>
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
          ? 'this entity has never had a message, or it is destroyed'
          : `this entity has no revision ${wanted}`,
        404,
      );
    }
    return send(
      reply,
      orStatus(500, () => jsonOf(revisionOf(asStored(entity), outcome))),
    );
  };

function addressIn(
  { params }: FastifyRequest,
  entities: readonly AnyEntity[],
): { readonly entity: Entity; readonly key: string } {
  const { name, '*': id } = params as { readonly name: string; readonly '*': string };
  const entity = entityNamed(entities, name);
  if (entity !== undefined) return { entity, key: entityKey(name, id) };
  const names = entities.map((known) => known.name).join(', ') || 'none';
  throw new BadRequest(
    `this node hosts no entity "${name}" (it hosts: ${names}); start it with --system and the file that exports it`,
    404,
  );
}

/** A key counts for one entity, whichever others share its partition. */
function requestIdIn({ headers }: FastifyRequest, key: string): RequestId | undefined {
  const given = headers['idempotency-key'];
  if (given === undefined || given === '') return undefined;
  return `k:${createHash('sha256')
    .update(JSON.stringify([key, given]))
    .digest('base64url')}` as RequestId;
}

function revisionIn(text: string): KeyValueOutcome['revision'] {
  if (!/^\d{1,15}$/.test(text))
    throw new BadRequest(`revision must be a whole number of 0 or more, but is ${JSON.stringify(text)}`);
  return revision(Number(text));
}

async function execute(
  backend: ApiBackend,
  operation: Operation,
  requestId?: RequestId,
): Promise<KeyValueOutcome> {
  const { answer } = await ask(backend, parsedUnless(undefined, operation, requestId));
  const status = STATUS_OF[answer.code as KeyValueCode];
  if (status !== undefined) throw new BadRequest(answer.reason ?? 'try again', status);
  return answer as KeyValueOutcome;
}

function jsonOf(fields: object): string {
  return writeValue(
    Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)),
    'answer',
  );
}

/** A read shows the state as it is stored, with its version: a migration would run here without a time limit. */
function asStored(entity: Entity): Entity {
  return { ...entity, version: Number.MAX_SAFE_INTEGER, migrate: (old) => old };
}

/** For calls of the user's codec. */
function orStatus<Result>(status: number, call: () => Result): Result {
  try {
    return call();
  } catch (error) {
    throw new BadRequest(error instanceof Error ? error.message : String(error), status);
  }
}
