/** Describes the cluster's members, and the answers to changes of them. */

import type { GroupId, NodeId } from '../../../core/machine/units.js';
import { type AdminAnswer, type MembersReport, type AdminOutcome } from '../../../core/messages/admin.js';
import {
  OUTCOME_STATUSES,
  type ChangeAnswer,
  type MemberAnswer,
  type MembersAnswer,
} from '../../adapter/support/member-answers.js';
import type { LocalRole } from '../protocol/server-status.js';
import { askAdmin } from './admin-request.js';
import type { ClusterBackend } from './cluster-backend.js';
import { INT32, type RequestReader } from './request-reader.js';
import { BadRequest } from '../../adapter/support/problem.js';

/** The answer of `/v1/cluster/membership`. */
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

/** @throws BadRequest */
export async function moveReplica(
  backend: Pick<ClusterBackend, 'admin'>,
  reader: RequestReader,
): Promise<ChangeAnswer> {
  const [partition, from, to] = ['partitionId', 'fromNodeId', 'toNodeId'].map((name) => {
    const id = reader.integer(name, INT32, 0);
    if (id < 1) throw new BadRequest(`${name} must be a whole number of 1 or more`);
    return id;
  }) as [GroupId, NodeId, NodeId];
  return describeAnswer(await askAdmin(backend, { type: 'MoveReplica', partition, from, to }));
}

/** The HTTP status of an administrative answer. */
export function statusOf({ outcome, refusal }: AdminAnswer | ChangeAnswer): number {
  return outcome === 'Refused' && refusal === 'InvalidInput'
    ? 400
    : OUTCOME_STATUSES[outcome as AdminOutcome];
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

export function describeReport(answer: AdminAnswer): MembersAnswer {
  const { report } = answer;
  const members = (report?.members ?? []).map((member): MemberAnswer => ({
    nodeId: member.node,
    endpoint: member.address,
    role: member.role === 'voter' ? 'Voter' : 'Learner',
    ...(member.isLeaving && { leaving: true }),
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
