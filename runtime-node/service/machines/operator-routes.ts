/** The routes of `wavetank status`, `may-stop` and `transfer-leader` on a replicated service. It appears as partition 1. */

import { setTimeout as sleep } from 'node:timers/promises';
import { nodesInWords } from '../../../core/machine/listed.js';
import { whyVoterIsNeeded } from '../../../core/raft/spare-voter.js';
import { entriesOf } from '../../../core/replicated/contents.js';
import { listedMembers } from '../../../core/replicated/members.js';
import type { Answer, Request } from '../../../core/replicated/protocol.js';
import { nodeOf } from '../../../core/replicated/roster.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import { bodyOf, readId } from '../http/admin-body.js';
import { mayStopHandler } from '../http/may-stop.js';
import { sendJson } from '../http/send.js';
import { needs, needsWithAdminKey, type Route, type RouteTable } from '../security/routes.js';
import {
  OUTCOME_STATUSES,
  type ChangeAnswer,
  type MayStopAnswer,
  type MemberStatus,
} from '../../adapter/support/member-answers.js';
import type { MachineContext } from './api.js';

type MemberList = Extract<Answer, { type: 'Members' }>;

const PARTITION = 1;

export const OPERATOR_ROUTES: RouteTable<Route<MachineContext>> = {
  'GET /v1/status': {
    ...needs('monitoring:read'),
    rest: (context) => (_request, reply) => sendJson(reply, JSON.stringify(statusOf(context))),
  },
  'GET /v1/cluster/may-stop': { ...needs('open'), rest: (context) => mayStopHandler(() => mayStop(context)) },
  'POST /v1/cluster/transfer': {
    ...needsWithAdminKey('members:write'),
    rest: (context) => async (request, reply) => {
      const body = bodyOf(request);
      const partition = readId(body, 'partitionId', 0);
      const result =
        partition === PARTITION
          ? await transfer(context, readId(body, 'nodeId', 0, 0))
          : refused(
              'UnknownGroup',
              `a replicated service has only partition ${PARTITION}: give --group ${PARTITION}`,
            );
      const answer: ChangeAnswer = {
        refusal: null,
        membershipVersion: stateOf(context).replica?.rosterVersion ?? 0,
        retryable:
          result.outcome === 'Unavailable' ||
          result.outcome === 'Unknown' ||
          result.refusal === 'NotCaughtUp',
        ...result,
      };
      return sendJson(reply.code(OUTCOME_STATUSES[result.outcome]), JSON.stringify(answer));
    },
  },
};

type AskedNode = Pick<MachineContext, 'ask' | 'state'>;

function stateOf(node: AskedNode): ReplicatedState {
  return node.state() as ReplicatedState;
}

/** The members as the leader sees them, or why there is no answer. */
export async function askMembers(
  ask: MachineContext['ask'],
  request: Request = { members: true },
): Promise<MemberList | string> {
  const answer = (await ask(request)) as Answer;
  if (answer.type === 'Members') return answer;
  return 'reason' in answer ? answer.reason : 'no leader has answered';
}

/** The store's `ServerStatus`. */
function statusOf(context: MachineContext): object {
  const state = stateOf(context);
  return {
    ...context.about(),
    voters: state.raft.config.voters.map(nodeOf).sort((a, b) => a - b),
    members: membersOf(state, context.isLinked),
    membershipVersion: state.replica?.rosterVersion ?? 0,
    groups: [groupStatusOf(state)],
  };
}

function membersOf(state: ReplicatedState, isLinked: MachineContext['isLinked']): readonly MemberStatus[] {
  const { replica, founders, raft, heard, strangers = [] } = state;
  const isConnected = (node: number): boolean =>
    node === nodeOf(raft.self)
      ? state.cluster !== 0
      : isLinked(node) && heard[node]?.cluster !== 0 && !strangers.includes(node);
  return listedMembers(replica?.roster ?? founders, raft.config).map(({ node, address, role }) => ({
    node,
    address,
    role,
    isConnected: isConnected(node),
  }));
}

export function groupStatusOf({
  raft,
  replica,
  applied,
  digest,
}: ReplicatedState): Record<'group' | 'applied' | 'keys', number> & Record<string, unknown> {
  return {
    group: PARTITION,
    role: raft.role,
    leader: nodeOf(raft.leader),
    term: raft.term,
    asleep: false,
    commit: raft.commit,
    applied,
    lastIndex: raft.log.lastIndex,
    snapshotIndex: raft.snapshot?.index ?? 0,
    keys: replica === undefined ? 0 : entriesOf(replica.contents),
    digest,
  };
}

/** A voter counts only if the leader has heard it after the question, because the operator may just have stopped it. */
export async function mayStop(node: AskedNode): Promise<MayStopAnswer> {
  const { raft, tuning } = stateOf(node);
  const self: number = nodeOf(raft.self);
  const startedAt = performance.now();
  for (;;) {
    const waitedMs = performance.now() - startedAt;
    const list = await askMembers(node.ask);
    if (typeof list === 'string')
      return raft.leftOutAt > 0
        ? { mayStop: true, reason: 'this node is no member of the cluster' }
        : { mayStop: false, reason: list };
    const voters = list.members.filter(({ votes }) => votes);
    const isLearner = list.members.some(
      (each) => each.node === self && each.role === 'learner' && !each.votes,
    );
    if (!list.isSettled && !isLearner)
      return { mayStop: false, reason: 'the service is changing its members: see `wavetank members`' };
    const upToDate = voters.filter(
      ({ isAlive, heardMsAgo, lag }) =>
        isAlive && (heardMsAgo ?? Infinity) <= waitedMs && (lag ?? Infinity) <= tuning.maxPromotionLag,
    );
    const why = whyVoterIsNeeded(
      voters.map((each) => each.node),
      self,
      {
        isUpToDate: (other) => upToDate.some((each) => each.node === other),
        name: nodesInWords,
      },
    );
    if (why === undefined) return { mayStop: true, reason: 'the service keeps its quorum without this node' };
    if (waitedMs >= 2 * tuning.heartbeatIntervalMs) return { mayStop: false, reason: `the service ${why}` };
    await sleep(tuning.heartbeatIntervalMs);
  }
}

interface Transferred {
  readonly outcome: keyof typeof OUTCOME_STATUSES;
  readonly refusal?: string;
  readonly reason: string;
}

function refused(refusal: string, reason: string): Transferred {
  return { outcome: 'Refused', refusal, reason };
}

/** @param wanted 0 for the follower that lags least. */
async function transfer(node: AskedNode, wanted: number): Promise<Transferred> {
  const list = await askMembers(node.ask);
  if (typeof list === 'string') return { outcome: 'Unavailable', reason: list };
  if (list.leader === wanted) return { outcome: 'Unchanged', reason: `node ${wanted} leads already` };
  const [target] = list.members
    .filter((each) =>
      wanted === 0 ? each.node !== list.leader && each.votes && each.isAlive : each.node === wanted,
    )
    .sort((a, b) => (a.lag ?? 0) - (b.lag ?? 0));
  if (target === undefined)
    return wanted === 0
      ? refused('NotAVoter', 'no other voter answers: see `wavetank members`')
      : refused('UnknownNode', `node ${wanted} is no member: see \`wavetank members\``);
  if (!target.votes)
    return refused('NotAVoter', `node ${wanted} has no vote: promote it, or let it catch up`);
  if (!target.isAlive)
    return refused('NotCaughtUp', `node ${wanted} does not answer: start it, or choose another`);

  await askMembers(node.ask, { members: true, transferTo: target.node });
  const { electionTimeoutMs, heartbeatIntervalMs } = stateOf(node).tuning;
  for (let waitedMs = 0; waitedMs < 2 * electionTimeoutMs; waitedMs += heartbeatIntervalMs) {
    await sleep(heartbeatIntervalMs);
    if (nodeOf(stateOf(node).raft.leader) === target.node)
      return { outcome: 'Done', reason: `node ${target.node} leads` };
  }
  return {
    outcome: 'Unknown',
    reason: `node ${target.node} does not lead yet: see its log`,
  };
}
