/** The routes about key ranges and placement. The embedded node calls them without HTTP. */

import type { FastifyInstance, FastifyReply } from 'fastify';

import type { GroupId, NodeId } from '../../../core/machine/units.js';
import type { AdminAnswer } from '../../../core/messages/admin.js';
import { askAdmin } from '../service/admin-request.js';
import { describeAnswer, statusOf } from '../service/cluster.js';
import { readBody } from './fields.js';
import { reportPlacement } from '../service/placement-report.js';
import { describePlacement, type PlacementBackend } from '../service/placement.js';
import { BadRequest } from '../../support/problem.js';
import {
  mergeRanges,
  planRanges,
  rangeMap,
  registerRange,
  splitRange,
  unregisterRange,
} from '../service/ranges.js';
import { setReplicationFactor } from '../service/replication-factor.js';
import { INT32, type RequestReader } from '../service/request-reader.js';
import { jsonOf } from '../service/requests/members.js';

interface Reply {
  readonly status: number;
  readonly body: object;
}

type Call<Answer> = (backend: PlacementBackend, reader: RequestReader) => Answer | Promise<Answer>;

interface Route {
  readonly method: 'GET' | 'POST';
  /** Its body is not read, and may be missing. */
  readonly hasNoFields?: true;
  /** @throws BadRequest for what cannot be read. */
  readonly run: Call<Reply>;
}

export const PARTITIONING_ROUTES: Readonly<Record<string, Route>> = {
  '/v1/ranges': look(rangeMap),
  '/v1/ranges/register': change(registerRange, 400),
  '/v1/ranges/unregister': change(unregisterRange, 400),
  '/v1/ranges/split': change(splitRange, 400),
  '/v1/ranges/merge': { ...change(mergeRanges, 400), hasNoFields: true },
  '/v1/ranges/plan': { ...change(planRanges, 400), method: 'GET' },
  '/v1/cluster/placement': look(describePlacement),
  '/v1/cluster/replication-factor': change(setReplicationFactor, 409),
  '/v1/cluster/placement/report': report(false),
  '/v1/cluster/placement/plan': report(true),
  '/v1/cluster/placement/move': { method: 'POST', run: moveReplica },
};

export function addPartitioningRoutes(
  app: FastifyInstance,
  backend: PlacementBackend,
  send: (reply: FastifyReply, json: string) => FastifyReply,
): void {
  for (const [url, { method, hasNoFields, run }] of Object.entries(PARTITIONING_ROUTES)) {
    app.route({
      method,
      url,
      async handler(request, reply) {
        const fields = method === 'GET' || hasNoFields ? JSON.stringify(request.query) : jsonOf(request);
        const { status, body } = await run(backend, readBody(fields));
        return send(reply.code(status), JSON.stringify(body));
      },
    });
  }
}

function look(call: Call<object>): Route {
  return {
    method: 'GET',
    run: async (backend, reader) => ({ status: 200, body: await call(backend, reader) }),
  };
}

/** @param invalid the HTTP status of `InvalidInput`. */
function change(call: Call<{ readonly success: boolean; readonly status: string }>, invalid: number): Route {
  return {
    method: 'POST',
    async run(backend, reader) {
      const body = await call(backend, reader);
      if (body.success) return { status: 200, body };
      return { status: body.status === 'InvalidInput' ? invalid : 409, body };
    },
  };
}

function report(isDryRun: boolean): Route {
  return {
    method: 'GET',
    async run(backend) {
      const body = await reportPlacement(backend, isDryRun);
      return 'outcome' in body ? replyOf(body) : { status: 200, body };
    },
  };
}

async function moveReplica(backend: PlacementBackend, reader: RequestReader): Promise<Reply> {
  const [partition, from, to] = ['partitionId', 'fromNodeId', 'toNodeId'].map((name) => {
    const id = reader.integer(name, INT32, 0);
    if (id < 1) throw new BadRequest(`${name} must be a whole number of 1 or more`);
    return id;
  }) as [GroupId, NodeId, NodeId];
  return replyOf(await askAdmin(backend, { type: 'MoveReplica', partition, from, to }));
}

function replyOf(answer: AdminAnswer): Reply {
  return { status: statusOf(answer), body: describeAnswer(answer) };
}
