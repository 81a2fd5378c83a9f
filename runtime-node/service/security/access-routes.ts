/** The routes about access itself: the caller's permissions, the rules in force, and reloading them. */

import type { FastifyReply, FastifyRequest } from 'fastify';

import { BadRequest } from '../../adapter/support/problem.js';
import type { Caller } from './gate.js';
import type { Security } from './security.js';
import { needs, type Route, type RouteTable } from './routes.js';
import { describeRules } from './access-rules.js';

export interface AccessContext {
  readonly security: Security | undefined;
  /** Gives undefined on a node without an access file. */
  readonly callerOf: (request: FastifyRequest) => Caller | undefined;
}

export interface SelfAnswer {
  readonly user: string;
  readonly credential: string;
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
}

export interface ReloadAnswer {
  /** The digest of the access rules that are in force. */
  readonly digest: string;
  readonly problems: readonly string[];
}

export const ACCESS_ROUTES: RouteTable<Route<AccessContext>> = {
  'GET /v1/access/self': {
    ...needs('user'),
    rest:
      ({ callerOf }) =>
      (request) =>
        selfOf(callerOf(request) ?? off()),
  },
  'GET /v1/access': {
    ...needs('permissions:read'),
    rest:
      ({ security }) =>
      () =>
        describeRules(security?.gate?.rules() ?? off()),
  },
  'POST /v1/access/reload': {
    ...needs('permissions:write'),
    rest:
      ({ security }) =>
      (_request, reply) =>
        reload(security, reply),
  },
};

function selfOf(caller: Caller): SelfAnswer {
  const { name, roles, permissions } = caller.user();
  return { user: name, credential: caller.actor().credential, roles, permissions };
}

async function reload(security: Security | undefined, reply: FastifyReply): Promise<ReloadAnswer> {
  if (security?.gate === undefined) return off();
  const problems = await security.reload();
  reply.code(problems.length === 0 ? 200 : 409);
  return { digest: security.gate.rules().digest, problems };
}

function off(): never {
  throw new BadRequest('this node authenticates nobody: start it with --access-file', 404);
}
