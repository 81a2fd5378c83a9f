/**
 * The rules for answers to clients. The commit order is the linearization, so no search is needed: each answer must match the one
 * record of its request, and that record is committed between the request and its answer.
 */

import { admitMessage } from '../../../core/entities/client-message.js';
import type { Entity } from '../../../core/machine/entity.js';
import type { AskEntityOperation } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { PropertyBroken } from '../../world/state.js';
import { AUTHORIZED } from './caller-rules.js';
import type { Commit } from './commits.js';
import type { Histories } from './histories.js';

export const LINEARIZABLE = 'linearizability';
export const ONCE = 'a message takes effect once';
const KEY_STAYS_FREE = 'a message that fails leaves its idempotency key free';

export interface AnswerRules {
  committed(commit: Commit): void;
  answered(key: string, requestId: string, asked: AskEntityOperation, outcome: KeyValueOutcome): void;
  /** Checks the answer to a read of an entity's state. @param known how many records of the entity were committed when the read began. */
  read(key: string, known: number, outcome: KeyValueOutcome): void;
}

export function createAnswerRules({ of: historyOf, codesOf, wasRemovable, about }: Histories): AnswerRules {
  const byRequest = new Map<string, readonly Commit[]>();
  /** A retry that comes after its idempotency key has expired is a new message. */
  const hasExpired = ({ key, hasKey, record }: Commit, { entry }: Commit): boolean =>
    hasKey === true &&
    codesOf(key).some(
      ({ idempotencyKeyMs = Infinity }) => (entry?.timeMs ?? 0) >= record.now + idempotencyKeyMs,
    );
  return {
    committed(commit) {
      const { requestId } = commit;
      const earlier = byRequest.get(requestId) ?? [];
      if (!earlier.every((each) => hasExpired(each, commit)))
        throw new PropertyBroken(ONCE, `the request ${requestId} was handled twice`);
      byRequest.set(requestId, [...earlier, commit]);
    },
    answered: (key, requestId, { message, caller, keepsReply }, { code, value, revision }) =>
      about(key, () => {
        // Find the record by the request id. A failed message with an idempotency key is stored under an id that only the node
        // knows, so its record is found by revision below.
        const all = byRequest.get(requestId) ?? [];
        const named = all.find((each) => each.revision === revision) ?? all.at(-1);
        if (keepsReply && named?.record.error)
          throw new PropertyBroken(
            KEY_STAYS_FREE,
            `the request ${requestId} has failed, and used up its key`,
          );
        const told = keepsReply ? historyOf(key).findLast((each) => each.revision === revision) : undefined;
        const commit = told?.record.error || told?.record.warning ? told : named;
        const isAsked = (entity: Entity): boolean => {
          const admitted = admitMessage(entity, message);
          return typeof admitted !== 'string' && valuesEqual(commit?.record.message ?? null, admitted);
        };
        if (commit?.key !== key || !codesOf(key).some(isAsked)) {
          throw new PropertyBroken(
            ONCE,
            `the request ${requestId} was answered, but no record of it is committed`,
          );
        }
        if (commit.record.caller !== caller)
          throw new PropertyBroken(AUTHORIZED, `the request ${requestId} was handled for another caller`);
        const { error, reply } = commit.record;
        if (
          revision === commit.revision &&
          valuesEqual(value, reply) &&
          (code === KeyValueCode.set) === (error === '')
        )
          return;
        throw new PropertyBroken(
          LINEARIZABLE,
          `the answer to ${requestId} is not that of its revision ${commit.revision}`,
        );
      }),
    read: (key, known, { code, value, revision }) =>
      about(key, () => {
        const seen = code === KeyValueCode.got ? revision : -1;
        if (seen < 0 && wasRemovable(key, known - 1)) return;
        if (seen >= known - 1 && valuesEqual(value, historyOf(key)[seen]?.value ?? null)) return;
        throw new PropertyBroken(
          LINEARIZABLE,
          `a read began after revision ${known - 1}, and got an old or wrong record as revision ${seen}`,
        );
      }),
  };
}
