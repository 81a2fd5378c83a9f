/** The routes of a replicated state machine that `wavetank members` uses, with the answers that the store gives. */

import type { FastifyReply } from 'fastify';
import { MAX_KEY_LENGTH, MAX_NODE } from '../../../core/replicated/limits.js';
import type { Answer, Request } from '../../../core/replicated/protocol.js';
import { bodyOf, readChange } from '../http/admin-body.js';
import { needs, needsWithAdminKey, type Route, type RouteTable } from '../security/routes.js';
import { parseAddress } from '../../adapter/support/address.js';
import type { ChangeAnswer, MembersAnswer } from '../../adapter/support/member-answers.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { MachineContext } from './api.js';

export function statusOf(answer: Answer): number {
  if (answer.type === 'Refused') return answer.code === 'invalidInput' ? 400 : 422;
  return answer.type === 'Retry' || answer.type === 'Forgotten' ? 503 : 200;
}

export const MEMBER_ROUTES: RouteTable<Route<MachineContext>> = {
  'GET /v1/cluster/members': {
    ...needs('members:read'),
    rest: (context) => (_request, reply) => send(context, reply, { members: true }),
  },
  'POST /v1/cluster/change': {
    ...needsWithAdminKey('members:write'),
    rest: (context) => (request, reply) => {
      const { add, promote, remove, priorities } = readChange(bodyOf(request));
      if (priorities.length > 0)
        throw new BadRequest('the nodes of a replicated state machine have no priorities');
      if (
        add.some(
          ({ node, address }) =>
            node > MAX_NODE || address.length > MAX_KEY_LENGTH || parseAddress(address) === undefined,
        )
      )
        throw new BadRequest(`a node needs an id from 1 to ${MAX_NODE}, and an address as HOST:PORT`);
      if ([add, promote, remove].some(({ length }) => length > MAX_NODE))
        throw new BadRequest(`a change names at most ${MAX_NODE} nodes`);
      return send(context, reply, { change: { add, promote, remove } });
    },
  },
};

async function send({ ask }: MachineContext, reply: FastifyReply, request: Request): Promise<FastifyReply> {
  const answer = (await ask(request)) as Answer;
  return reply
    .code(statusOf(answer))
    .type('application/json')
    .send(JSON.stringify(describe(answer)));
}

function describe(answer: Answer): ChangeAnswer | MembersAnswer {
  const done = {
    outcome: 'Done',
    refusal: null,
    reason: '',
    membershipVersion: 'rosterVersion' in answer ? answer.rosterVersion : 0,
    retryable: false,
  };
  if (answer.type === 'Refused') {
    const refusal = answer.code === 'limitReached' ? 'CouldFoundAgain' : 'InvalidInput';
    return { ...done, outcome: 'Refused', refusal, reason: answer.reason };
  }
  if (answer.type === 'Retry')
    return {
      ...done,
      outcome: answer.isOutcomeUnknown ? 'Unknown' : 'Unavailable',
      reason: answer.reason,
      retryable: true,
    };
  if (answer.type === 'Changed' && !answer.isNew)
    return { ...done, outcome: 'Unchanged', reason: 'the cluster has these members already' };
  if (answer.type !== 'Members')
    return { ...done, reason: `the members are changed (version ${done.membershipVersion})` };
  return {
    ...done,
    groups: 1,
    leaderless: [],
    unsettled: answer.isSettled ? [] : [1],
    members: answer.members.map(({ node, address, role, votes, isAlive, heardMsAgo, lag }) => ({
      nodeId: node,
      endpoint: address,
      role: role === 'learner' ? 'Learner' : 'Voter',
      ...(role === 'leaving' && { leaving: true }),
      priority: 1,
      joinedVersion: 0,
      storage: null,
      alive: isAlive,
      heardMsAgo,
      leads: Number(node === answer.leader),
      votesIn: Number(votes),
      learnsIn: Number(!votes),
      lag,
      lagPartition: lag === null ? null : 1,
    })),
  };
}
