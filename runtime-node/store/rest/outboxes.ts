/** The routes under `/v1/outboxes`, with which an operator lists the entities' undeliverable messages, and retries or drops a message. */

import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { sendJson } from '../../service/http/send.js';
import type { ChangeAnswer } from '../../adapter/support/member-answers.js';
import { idOfTimer, type StuckAnswer } from '../protocol/outbox-answers.js';
import { answerOf, refusedAnswer } from '../protocol/retention-answers.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { stuckMessages } from '../observe/stuck-messages.js';
import type { ApiBackend } from '../service/backend.js';
import { statusOf } from '../service/cluster.js';
import { textsIn } from '../service/entity-queries.js';
import { withRows } from '../service/entity-rows.js';
import { bodyOf } from '../../service/http/admin-body.js';
import type { RestHandler } from './context.js';

export const stuckRoute: RestHandler =
  ({ backend }) =>
  (_request, reply) => {
    const host = backend.retention?.()?.host;
    if (host === undefined) throw new BadRequest('this node is starting', 503);
    const { partitions, stuck, count } = stuckMessages(host.state());
    const answer: StuckAnswer = { partitions, hashedPartitions: backend.partitions, stuck, count };
    return sendJson(reply, JSON.stringify(answer));
  };

export function changeRoute(kind: 'retry' | 'drop'): RestHandler {
  return ({ backend }) =>
    async (request, reply) => {
      const { name, id, message } = textsIn(bodyOf(request), ['name', 'id', 'message']);
      const answer = await change(backend, entityKey(name, id), kind, message);
      return sendJson(reply.code(statusOf(answer)), JSON.stringify(answer));
    };
}

async function change(
  backend: ApiBackend,
  key: string,
  kind: 'retry' | 'drop',
  id: string,
): Promise<ChangeAnswer> {
  const found = await backend.request({ operation: { type: 'Get', key } });
  if (found.code === KeyValueCode.mustRetry) return answerOf('Unavailable', found.reason ?? 'try again');
  const record = decodeEntityRecord((found as KeyValueOutcome).value ?? new Uint8Array(0));
  const whole = record.ok ? await withRows((call) => backend.request(call), key, record.value) : undefined;
  if (whole?.timers.some(({ number }) => idOfTimer(number) === id) === true)
    return refusedAnswer(
      'InvalidInput',
      'this is a timer, which fires again by itself: correct the cause of its error',
    );
  if (whole?.outbox?.some((item) => item.id === id) !== true)
    return refusedAnswer(
      'InvalidInput',
      found.reason ?? 'the outbox of this entity has no such message, or no longer',
    );
  const operation = {
    type: 'AskEntity',
    key,
    message: new Uint8Array(0),
    envelope: plainEnvelope(kind, id),
  } as const;
  const { code, reason } = await backend.request({ operation, isInternal: true });
  if (code === KeyValueCode.set)
    return answerOf('Done', kind === 'drop' ? 'it is dropped' : 'it is tried again');
  if (code === KeyValueCode.notSet)
    return refusedAnswer('InvalidInput', `the handler of its result fails: ${reason}`);
  if (code === KeyValueCode.invalidInput) return refusedAnswer('InvalidInput', reason ?? '');
  return answerOf('Unknown', reason ?? 'a new leader has not loaded the entity yet');
}
