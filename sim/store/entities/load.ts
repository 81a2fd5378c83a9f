/** The messages and reads that simulated clients send to entities. */

import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import type { RequestId } from '../../../core/operations/command.js';
import { entityKey, type AskEntityOperation } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type GetOperation } from '../../../core/operations/key-value-command.js';
import type { Client, Load } from '../../workload/clients.js';
import { draw, drawBelow, drawOne, streamOf } from '../../world/chance.js';
import { PropertyBroken } from '../../world/state.js';
import { createMarking } from '../marked-attempts.js';
import { CALLERS } from './callers.js';
import { drawMessage, showEncoded } from './handlers.js';
import { mayBeTrimmed } from './retention.js';
import type { EntityRules } from './rules.js';
import type { EntityScenario } from './scenario.js';
import { isForbidden } from '../../../core/entities/authorize.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import type { Entity } from '../../../core/machine/entity.js';

export interface EntityCall {
  readonly requestId: RequestId;
  readonly operation: AskEntityOperation | GetOperation;
  /** How many records of the entity were committed when the client began. */
  readonly known: number;
}

/** A client's encoded message: `message` as it is sent, and `admitted` after the entity's schema has parsed it. */
interface Sample {
  readonly message: Uint8Array;
  readonly admitted: Uint8Array;
}

/** Returns a function that draws a client's next message, with the key of its entity. */
export function createAsks(
  entities: readonly Entity[],
  { seed, settings, workload }: EntityScenario,
  { histories, callers }: EntityRules,
): (
  client: Client,
  number: number,
) => Sample & { readonly key: string; readonly caller: string | undefined } {
  const asked = entities.filter(({ messages }) => messages !== undefined);
  const seeds = streamOf(workload.seed ?? seed, 'entity messages');
  /** A cache of the samples that do not depend on a state. */
  const samples = new Map<string, Sample>();
  return ({ stream }, number) => {
    const { name, isWorkflow } = drawOne(stream, asked, number, 20);
    const near = drawBelow(stream, settings.keys, number, 21);
    // A workflow runs only once for each id, so clients keep moving on to new ids.
    const key = entityKey(name, `id-${isWorkflow ? Math.floor(number / 2) + near : near}`);
    const record = histories.of(key).at(-1)?.record ?? NO_ENTITY_RECORD;
    const entity = histories.codeOf(key, record);
    const place = drawBelow(stream, settings.variety, number, 22);
    const which = `${name} ${entity.version} ${place}`;
    const sample = samples.get(which) ?? sampleOf(entity, record, draw(seeds, place));
    if (typeof entity.messages !== 'function') samples.set(which, sample);
    const caller = callers.at(name, drawBelow(stream, CALLERS, number, 24));
    return { key, message: sample.message, admitted: sample.admitted, caller };
  };
}

function sampleOf(entity: Entity, record: EntityRecord, seed: number): Sample {
  const message = drawMessage(entity, record, seed);
  const admitted = admitMessage(entity, message);
  if (typeof admitted !== 'string') return { message, admitted };
  throw new PropertyBroken(ACCEPTED, `\`messages\` gives ${showEncoded(entity, message)}, but ${admitted}`);
}

const ACCEPTED = 'messages are accepted';

export function entityLoad(
  entities: readonly Entity[],
  scenario: EntityScenario,
  rules: EntityRules,
): Load<NodeRequest, NodeAnswer, EntityCall, true> {
  const { settings } = scenario;
  const drawAsk = createAsks(entities, scenario, rules);
  const ids = Array.from({ length: settings.keys }, (_, i) => `id-${i}`);
  const keys = entities.flatMap(({ name }) => ids.map((id) => entityKey(name, id)));
  /** A reply is gone with the key of an entity that had no state. Without an idempotency key, retention removes it too. */
  function mayLackReply(key: string, requestId: RequestId, operation: EntityCall['operation']): boolean {
    if (rules.histories.wasRemovable(key, 0)) return true;
    if (operation.type !== 'AskEntity' || operation.keepsReply) return false;
    const history = rules.histories.of(key);
    const commit = history.find((each) => each.requestId === requestId);
    return commit !== undefined && mayBeTrimmed(settings.node, history, commit.revision);
  }
  return {
    mayAskAgain: true,
    attemptsOf: createMarking(settings),
    finalReads: () =>
      keys.map((key) => ({
        key,
        input: {
          requestId: `final:${key}` as RequestId,
          operation: { type: 'Get', key },
          known: rules.histories.of(key).length,
        },
      })),
    draw(client, number) {
      const { key, message, caller } = drawAsk(client, number);
      const isRead = drawBelow(client.stream, 100, number, 23) < settings.readPercent;
      const operation: EntityCall['operation'] = isRead
        ? { type: 'Get', key }
        : {
            type: 'AskEntity',
            key,
            message,
            ...(caller && { caller }),
            ...(number % 2 === 1 && { keepsReply: true }),
          };
      const requestId = `c:${client.number}:${number}` as RequestId;
      return { key, input: { requestId, operation, known: rules.histories.of(key).length } };
    },
    // Every node gets the same final reads, each with its own request id.
    toRequest: ({ input: { operation } }, name) => ({ requestId: `c:${name}` as RequestId, operation }),
    hear({ key, input: { requestId, operation, known } }, answer, node) {
      if (operation.type === 'AskEntity' && 'reason' in answer && isForbidden(answer.reason)) {
        const admitted = admitMessage(rules.histories.codeOf(key, NO_ENTITY_RECORD), operation.message);
        const message = typeof admitted === 'string' ? operation.message : admitted;
        rules.refused({ key, message, caller: operation.caller }, String(answer.reason));
        return true;
      }
      if ('code' in answer && answer.code === KeyValueCode.errored && mayLackReply(key, requestId, operation))
        return true;
      const isRefused =
        'code' in answer &&
        (answer.code === KeyValueCode.invalidInput || answer.code === KeyValueCode.errored);
      if (!isClientAnswer(answer) || answer.family !== undefined || isRefused) {
        throw new PropertyBroken(
          ACCEPTED,
          `node ${node} refused ${requestId}: ${'reason' in answer ? answer.reason : ''}`,
        );
      }
      if (answer.code === KeyValueCode.mustRetry) return undefined;
      if (operation.type === 'Get') rules.answers.read(key, known, answer);
      else rules.answers.answered(key, requestId, operation, answer);
      return true;
    },
  };
}
