/** The routes for members and upgrades. Each answers with an `outcome`, a `reason`, and the HTTP status of the outcome. */

import type { FastifyRequest } from 'fastify';

import type { GroupId, NodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, AdminCommand } from '../../../core/messages/admin.js';
import { sendJson } from '../../service/http/send.js';
import { upgradeReport } from '../protocol/upgrade-report.js';
import { askAdmin } from '../service/admin-request.js';
import { describeAnswer, describeReport, statusOf } from '../service/cluster.js';
import { bodyOf, readChange, readId } from '../../service/http/admin-body.js';
import type { RestHandler } from './context.js';

export const listRoute: RestHandler = route(() => ({ type: 'ListMembers' }), describeReport);

export const changeRoute: RestHandler = route((request) => readChange(bodyOf(request)));

export const transferRoute: RestHandler = route((request) => {
  const body = bodyOf(request);
  const group = readId(body, 'partitionId', 0) as GroupId;
  return { type: 'TransferLeadership', group, target: readId(body, 'nodeId', 0, 0) as NodeId };
});

export const upgradeRoute: RestHandler = route(
  () => ({ type: 'ListMembers' }),
  (answer) => ({ ...describeAnswer(answer), ...upgradeReport(answer.report) }),
);

export const finalizeRoute: RestHandler = route(() => ({ type: 'FinalizeUpgrade' }));

function route(
  read: (request: FastifyRequest) => AdminCommand,
  describe: (answer: AdminAnswer) => object = describeAnswer,
): RestHandler {
  return ({ backend }) =>
    async (request, reply) => {
      const answer = await askAdmin(backend, read(request));
      return sendJson(reply.code(statusOf(answer)), JSON.stringify(describe(answer)));
    };
}
