/** The routes of `wavetank entity stuck`, `retry` and `drop` on a replicated service, with the store's answers, and that of `reset-clock`. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyReply } from 'fastify';
import { MAX_KEY_LENGTH } from '../../../core/replicated/limits.js';
import { listStuck, type Mended } from '../../../core/replicated/mending.js';
import type { Answer, Mend } from '../../../core/replicated/protocol.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import { bodyOf } from '../http/admin-body.js';
import { sendJson } from '../http/send.js';
import { needs, needsWithAdminKey, type Route, type RouteTable } from '../security/routes.js';
import { OUTCOME_STATUSES, type ChangeAnswer } from '../../adapter/support/member-answers.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { MachineContext } from './api.js';

const PARTITION = 1;
const MAX_SHOWN = 1_000;
/** In heartbeats: how long an order is repeated before its outcome counts as unknown. */
const PATIENCE = 50;

type Outcome = readonly [outcome: keyof typeof OUTCOME_STATUSES, reason: string];

const NOT_STUCK: Outcome = ['Refused', 'the service has no such call or stuck timer, or no longer'];

/** @param name of the service. It appears as the entity `NAME/1`. */
export function mendingRoutes(name: string): RouteTable<Route<MachineContext>> {
  const from = `${name}/${PARTITION}`;
  const change = (type: 'Retry' | 'Drop', done: string): Route<MachineContext> => ({
    ...needsWithAdminKey('outboxes:write'),
    rest: (context) => async (request, reply) => {
      const body = bodyOf(request);
      const id = body['message'];
      if (typeof id !== 'string' || id.length > MAX_KEY_LENGTH)
        throw new BadRequest('message must be an id from `wavetank entity stuck`');
      if (body['name'] !== name || body['id'] !== String(PARTITION))
        return send(context, reply, ['Refused', `the calls and timers of this service are those of ${from}`]);
      return send(context, reply, await carryOut(context, { type, id }, done, NOT_STUCK));
    },
  });
  return {
    'GET /v1/outboxes/stuck': {
      ...needs('outboxes:read'),
      rest: (context) => (_request, reply) => {
        const { lead, replica } = context.state() as ReplicatedState;
        const all = lead && replica && listStuck(lead, replica);
        const stuck = all?.slice(0, MAX_SHOWN).map((item) => ({ from, ...item })) ?? [];
        const partitions = all === undefined ? [] : [PARTITION];
        return sendJson(
          reply,
          JSON.stringify({ partitions, hashedPartitions: 1, stuck, count: all?.length ?? 0 }),
        );
      },
    },
    'POST /v1/outboxes/retry': change('Retry', 'it is tried again'),
    'POST /v1/outboxes/drop': change('Drop', 'it is dropped'),
    'POST /v1/cluster/reset-clock': {
      ...needsWithAdminKey('members:write'),
      rest: (context) => async (_request, reply) => {
        const done =
          '`now` follows the clocks again. `wavetank entity stuck` lists the timers whose dates may be wrong';
        const needless: Outcome = ['Unchanged', '`now` is not ahead of the clocks of a majority'];
        return send(context, reply, await carryOut(context, { type: 'ResetClock' }, done, needless));
      },
    },
  };
}

/** Repeats an order until its result is committed. A retry has no such result. */
async function carryOut(
  context: MachineContext,
  mend: Mend,
  done: string,
  needless: Outcome,
): Promise<Outcome> {
  const { heartbeatIntervalMs } = (context.state() as ReplicatedState).tuning;
  let mayBeOrdered = false;
  for (let i = 0; i < PATIENCE; i += 1) {
    const answer = (await context.ask({ mend })) as Answer;
    if (answer.type === 'Refused') return ['Refused', answer.reason];
    if (answer.type === 'Retry' && !mayBeOrdered && !answer.isOutcomeUnknown)
      return ['Unavailable', answer.reason];
    const mended = answer.type === 'Done' ? (answer.value as Mended) : undefined;
    if (mended === 'absent') return mayBeOrdered ? ['Done', done] : needless;
    if (mended === 'ordered' && mend.type === 'Retry') return ['Done', done];
    mayBeOrdered = true;
    await sleep(heartbeatIntervalMs);
  }
  return ['Unknown', 'the leader has not committed it yet: run the command again'];
}

function send(context: MachineContext, reply: FastifyReply, [outcome, reason]: Outcome): unknown {
  const answer: ChangeAnswer = {
    outcome,
    refusal: outcome === 'Refused' ? 'InvalidInput' : null,
    reason,
    membershipVersion: (context.state() as ReplicatedState).replica?.rosterVersion ?? 0,
    retryable: outcome === 'Unavailable' || outcome === 'Unknown',
  };
  return sendJson(reply.code(OUTCOME_STATUSES[outcome]), JSON.stringify(answer));
}
