/** The routes under `/v1/retention`. Each answers with an `outcome`, a `reason`, and the HTTP status of the outcome. */

import type { FastifyRequest } from 'fastify';

import { entityNamed, type AnyEntity } from '../../../core/machine/entity.js';
import { entityKey, isEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { RESERVED_KEY_PREFIX } from '../../../core/operations/key-value-command.js';
import { HostStopped } from '../../adapter/host/host.js';
import { addressIn } from '../protocol/entity-views.js';
import type { ChangeAnswer } from '../../adapter/support/member-answers.js';
import { answerOf } from '../protocol/retention-answers.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { compactNode } from '../retention/compact.js';
import { eraseFromWatches, eraseKey } from '../retention/erase.js';
import type { RetentionNode } from '../retention/node.js';
import { changePolicy, listPolicies } from '../retention/policies.js';
import { statusOf } from '../service/cluster.js';
import { bodyOf, readId } from '../../service/http/admin-body.js';
import type { RestHandler } from './context.js';
import { sendJson } from '../../service/http/send.js';

const MAX_PREFIX_LENGTH = 1_024;

type Body = Readonly<Record<string, unknown>>;

export const listRoute: RestHandler = route(listPolicies);

export const setRoute: RestHandler = route(async (node, request, entities) => {
  const body = bodyWith(request, ['prefix', 'keepRevisions', 'keepMs', 'removeAfterMs']);
  const prefix = prefixIn(body);
  const number = (name: string): number => readId(body, name, 0, 0);
  const answer = await changePolicy(node, prefix, {
    prefix,
    keepRevisions: number('keepRevisions'),
    keepMs: number('keepMs'),
    removeAfterMs: number('removeAfterMs'),
  });
  const isSet = answer.outcome === 'Done' || answer.outcome === 'Unchanged';
  return isSet ? { ...answer, reason: answer.reason + hintFor(prefix, entities) } : answer;
});

export const removeRoute: RestHandler = route(async (node, request) =>
  changePolicy(node, prefixIn(bodyWith(request, ['prefix']))),
);

export const eraseRoute: RestHandler = route(async (node, request) => {
  const body = bodyWith(request, ['key', 'entity', 'erasedRevision']);
  const { erasedRevision } = body;
  const key = erasedKeyIn(body);
  return erasedRevision === undefined
    ? eraseKey(node, key)
    : eraseFromWatches(node, key, readId(body, 'erasedRevision', 0, 0));
});

export const compactRoute: RestHandler = (context) => {
  const stopping = new AbortController();
  let isCompacting = false;
  context.app.addHook('preClose', (done) => {
    stopping.abort();
    done();
  });
  return route(async (node, request) => {
    const { rewritesFiles = true } = bodyWith(request, ['rewritesFiles']);
    if (typeof rewritesFiles !== 'boolean') throw new BadRequest('rewritesFiles must be true or false');
    if (isCompacting)
      return answerOf(
        'Unavailable',
        'this node is compacting already: ask again when its log says "compacted"',
      );
    isCompacting = true;
    return compactNode(node, rewritesFiles, stopping.signal).finally(() => (isCompacting = false));
  })(context);
};

function route(
  work: (
    node: RetentionNode,
    request: FastifyRequest,
    entities: readonly AnyEntity[],
  ) => Promise<ChangeAnswer>,
): RestHandler {
  return ({ backend, entities }) =>
    async (request, reply) => {
      const node = backend.retention?.();
      const answer =
        node === undefined
          ? answerOf('Unavailable', 'this node is starting')
          : await work(node, request, entities).catch((error: unknown) => {
              if (error instanceof HostStopped) return answerOf('Unknown', error.message);
              throw error;
            });
      return sendJson(reply.code(statusOf(answer)), JSON.stringify(answer));
    };
}

/** Reads the body and refuses unknown fields, because ignoring a misspelled field would set another policy than the one that was meant. */
function bodyWith(request: FastifyRequest, fields: readonly string[]): Body {
  const body = bodyOf(request);
  const unknown = Object.keys(body).find((name) => !fields.includes(name));
  if (unknown !== undefined)
    throw new BadRequest(
      `the field ${JSON.stringify(unknown.slice(0, 100))} is unknown: this route takes ${fields.join(', ')}`,
    );
  return body;
}

/** A hint for a policy whose prefix probably does not match the intended keys. */
function hintFor(prefix: string, entities: readonly AnyEntity[]): string {
  const name = isEntityKey(prefix) ? parseEntityKey(prefix).name : (prefix.split('/')[0] ?? '');
  const isHosted = entityNamed(entities, name) !== undefined;
  if (isEntityKey(prefix))
    return isHosted || name === '' ? '' : `, but this node hosts no entity ${JSON.stringify(name)}`;
  return isHosted
    ? `. It is for keys and locks; for the entities, use \`wavetank retention set --entity ${name}\``
    : '';
}

function erasedKeyIn({ key, entity }: Body): string {
  if (entity !== undefined) {
    const address = typeof entity === 'string' && key === undefined ? addressIn(entity) : undefined;
    if (address === undefined) throw new BadRequest('entity must be NAME/ID, and be given in place of key');
    return entityKey(address.name, address.id);
  }
  if (typeof key !== 'string') throw new BadRequest('key must be a text');
  if (key.startsWith(RESERVED_KEY_PREFIX) && !isEntityKey(key))
    throw new BadRequest(`keys that begin with "${RESERVED_KEY_PREFIX}" are reserved`);
  return key;
}

function prefixIn({ prefix }: Body): string {
  if (typeof prefix !== 'string' || prefix.length > MAX_PREFIX_LENGTH || !prefix.isWellFormed())
    throw new BadRequest(
      `prefix must be a text of at most ${MAX_PREFIX_LENGTH} characters; the empty one matches all names`,
    );
  return prefix;
}
