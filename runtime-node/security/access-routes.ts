/** The routes about access itself: who am I, which rules are in force, and read the files again now. */

import type { FastifyInstance, FastifyRequest } from 'fastify';

import { BadRequest } from '../support/problem.js';
import type { Caller } from './gate.js';
import type { Security } from './security.js';

export const ACCESS_METHODS: Readonly<Record<string, string>> = {
  '/v1/access': 'GET',
  '/v1/access/self': 'GET',
  '/v1/access/reload': 'POST',
};

export interface SelfAnswer {
  readonly user: string;
  readonly credential: string;
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
}

export interface ReloadAnswer {
  /** Of the access rules that are in force. */
  readonly digest: string;
  readonly problems: readonly string[];
}

export function addAccessRoutes(
  app: FastifyInstance,
  security: Security | undefined,
  callerOf: (request: FastifyRequest) => Caller | undefined,
): void {
  app.get('/v1/access/self', (request): SelfAnswer => {
    const caller = callerOf(request) ?? off();
    const { name, roles, permissions } = caller.user();
    return { user: name, credential: caller.actor().credential, roles, permissions };
  });
  app.get('/v1/access', () => {
    const { file, digest } = security?.gate?.rules() ?? off();
    const users = [...file.users].map(
      ([name, { roles, tokens }]) =>
        [
          name,
          { roles, tokens: tokens.map(({ id, expires, revoked }) => ({ id, expires, revoked })) },
        ] as const,
    );
    return { digest, ...file, roles: Object.fromEntries(file.roles), users: Object.fromEntries(users) };
  });
  app.post('/v1/access/reload', async (_request, reply): Promise<ReloadAnswer> => {
    if (security?.gate === undefined) return off();
    const problems = await security.reload();
    reply.code(problems.length === 0 ? 200 : 409);
    return { digest: security.gate.rules().digest, problems };
  });
}

function off(): never {
  throw new BadRequest('this node authenticates nobody: start it with --access-file', 404);
}
