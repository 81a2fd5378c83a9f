/**
 * The cluster's members by HTTP: Kahuna's routes (REST specification, section 10), and ours to add, promote, remove and
 * to move leadership.
 *
 * Ours answer 200 when it is done or was so already, 400 when the request makes no sense, 409 when it is refused, 503
 * when something does not answer and nothing was done, 504 when nobody knows; always with a body that says why.
 */

import type { FastifyInstance, FastifyReply } from 'fastify';

import type { GroupId, NodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, MembersReport } from '../../../core/messages/admin.js';
import type { ChangeAnswer, MemberAnswer, MembersAnswer } from '../../protocol/member-answers.js';
import type { LocalRole } from '../../protocol/server-status.js';
import { upgradeReport } from '../../protocol/upgrade-report.js';
import { askAdmin } from './admin-request.js';
import type { ClusterBackend } from './cluster-backend.js';
import { leave, LEAVE_STATUS } from './leave.js';
import { bodyOf, readChange, readId } from './requests/members.js';

type Send = (reply: FastifyReply, json: string) => FastifyReply;

/** The method of each path. */
export const CLUSTER_METHODS: Readonly<Record<string, string>> = {
  '/v1/cluster/membership': 'GET',
  '/v1/cluster/members': 'GET',
  '/v1/cluster/change': 'POST',
  '/v1/cluster/transfer': 'POST',
  '/v1/cluster/leave': 'POST',
  '/v1/cluster/upgrade': 'GET',
  '/v1/cluster/upgrade/finalize': 'POST',
};

export function addClusterRoutes(app: FastifyInstance, backend: ClusterBackend, send: Send): void {
  app.get('/v1/cluster/membership', async (_request, reply) =>
    send(reply, JSON.stringify(await describeMembership(backend))),
  );
  app.get('/v1/cluster/members', async (_request, reply) => {
    const answer = await askAdmin(backend, { type: 'ListMembers' });
    return send(reply.code(statusOf(answer)), JSON.stringify(describeReport(answer)));
  });
  app.post('/v1/cluster/change', async (request, reply) => {
    const answer = await askAdmin(backend, readChange(bodyOf(request)));
    return send(reply.code(statusOf(answer)), JSON.stringify(describeAnswer(answer)));
  });
  app.post('/v1/cluster/transfer', async (request, reply) => {
    const body = bodyOf(request);
    const group = readId(body, 'partitionId', 0) as GroupId;
    const target = readId(body, 'nodeId', 0, 0) as NodeId;
    const answer = await askAdmin(backend, { type: 'TransferLeadership', group, target });
    return send(reply.code(statusOf(answer)), JSON.stringify(describeAnswer(answer)));
  });
  app.get('/v1/cluster/upgrade', async (_request, reply) => {
    const answer = await askAdmin(backend, { type: 'ListMembers' });
    const body = { ...describeAnswer(answer), ...upgradeReport(answer.report) };
    return send(reply.code(statusOf(answer)), JSON.stringify(body));
  });
  app.post('/v1/cluster/upgrade/finalize', async (_request, reply) => {
    const answer = await askAdmin(backend, { type: 'FinalizeUpgrade' });
    return send(reply.code(statusOf(answer)), JSON.stringify(describeAnswer(answer)));
  });
  app.post('/v1/cluster/leave', async (_request, reply) => {
    const left = await leave(backend);
    return send(reply.code(LEAVE_STATUS[left.outcome]), JSON.stringify(left));
  });
}

/** What `/v1/cluster/membership` answers. */
export interface Membership {
  readonly membershipVersion: number;
  readonly members: readonly {
    readonly endpoint: string;
    readonly nodeId: number;
    readonly role: 'Voter' | 'Learner';
    readonly joinedVersion: number;
  }[];
  readonly localRole: LocalRole;
  readonly initialized: boolean;
}

export async function describeMembership(backend: ClusterBackend): Promise<Membership> {
  const report = await reportOf(backend);
  const { localRole, initialized } = backend.health();
  const members = (report?.roster.members ?? []).map(({ node, address, role, since }) => ({
    endpoint: address,
    nodeId: node,
    role: role === 'voter' ? ('Voter' as const) : ('Learner' as const),
    joinedVersion: since,
  }));
  return { membershipVersion: report?.roster.version ?? 0, members, localRole, initialized };
}

async function reportOf(backend: ClusterBackend): Promise<MembersReport | undefined> {
  return (await askAdmin(backend, { type: 'ListMembers' })).report;
}

export function statusOf({ outcome, refusal }: AdminAnswer): number {
  switch (outcome) {
    case 'Done':
    case 'Unchanged':
      return 200;
    case 'Refused':
      return refusal === 'InvalidInput' ? 400 : 409;
    case 'Unavailable':
      return 503;
    case 'Unknown':
      return 504;
  }
}

export function describeAnswer({ outcome, refusal, reason, version }: AdminAnswer): ChangeAnswer {
  const retryable =
    outcome === 'Unavailable' ||
    outcome === 'Unknown' ||
    refusal === 'ChangeInProgress' ||
    refusal === 'Draining' ||
    refusal === 'DrainInProgress' ||
    refusal === 'NotCaughtUp';
  return { outcome, refusal: refusal ?? null, reason, membershipVersion: version, retryable };
}

function describeReport(answer: AdminAnswer): MembersAnswer {
  const { report } = answer;
  const members = (report?.members ?? []).map((member): MemberAnswer => ({
    nodeId: member.node,
    endpoint: member.address,
    role: member.role === 'voter' ? 'Voter' : 'Learner',
    priority: member.priority,
    joinedVersion: member.since,
    storage: member.storage === undefined || member.storage === '' ? null : member.storage,
    alive: member.alive,
    heardMsAgo: member.heardMsAgo ?? null,
    leads: member.leads,
    votesIn: member.votesIn,
    learnsIn: member.learnsIn,
    lag: member.lag ?? null,
    lagPartition: member.lagGroup ?? null,
  }));
  return {
    ...describeAnswer(answer),
    members,
    groups: report?.groups ?? 0,
    leaderless: report?.leaderless ?? [],
    unsettled: report?.unsettled ?? [],
  };
}
