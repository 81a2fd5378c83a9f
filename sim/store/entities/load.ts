/** What simulated clients send to entities. */

import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import type { RequestId } from '../../../core/operations/command.js';
import { entityKey, type AskEntityOperation } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type GetOperation } from '../../../core/operations/key-value-command.js';
import type { Client, Load } from '../../workload/clients.js';
import { draw, drawBelow, drawOne, streamOf } from '../../world/chance.js';
import { PropertyBroken } from '../../world/world.js';
import { drawMessage, showEncoded } from './handlers.js';
import type { EntityRules } from './rules.js';
import type { EntityScenario } from './scenario.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import type { Entity } from '../../../core/machine/entity.js';

export interface EntityCall {
  readonly requestId: RequestId;
  readonly operation: AskEntityOperation | GetOperation;
  /** How many records of the entity were committed when the client began. */
  readonly known: number;
}

/** A client's message, as it is sent and as the schema gives it. */
export function drawAsk(
  entities: readonly Entity[],
  { seed, settings }: EntityScenario,
  rules: EntityRules,
  { stream }: Client,
  number: number,
): { readonly key: string; readonly message: Uint8Array; readonly admitted: Uint8Array } {
  const asked = entities.filter(({ messages }) => messages !== undefined);
  const { name, isWorkflow } = drawOne(stream, asked, number, 20);
  const near = drawBelow(stream, settings.keys, number, 21);
  // A workflow runs once for an id, so its ids move on.
  const key = entityKey(name, `id-${isWorkflow ? Math.floor(number / 2) + near : near}`);
  const record = rules.histories.of(key).at(-1)?.record ?? NO_ENTITY_RECORD;
  const sample = draw(streamOf(seed, 'entity messages'), drawBelow(stream, settings.variety, number, 22));
  const entity = rules.histories.codeOf(key, record);
  const message = drawMessage(entity, record, sample);
  const admitted = admitMessage(entity, message);
  if (typeof admitted !== 'string') return { key, message, admitted };
  throw new PropertyBroken(ACCEPTED, `\`messages\` gives ${showEncoded(entity, message)}, but ${admitted}`);
}

const ACCEPTED = 'messages are accepted';

export function entityLoad(
  entities: readonly Entity[],
  scenario: EntityScenario,
  rules: EntityRules,
): Load<NodeRequest, NodeAnswer, EntityCall, true> {
  const { settings } = scenario;
  const ids = Array.from({ length: settings.keys }, (_, i) => `id-${i}`);
  const keys = entities.flatMap(({ name }) => ids.map((id) => entityKey(name, id)));
  return {
    mayAskAgain: true,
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
      const { key, message } = drawAsk(entities, scenario, rules, client, number);
      const isRead = drawBelow(client.stream, 100, number, 23) < settings.readPercent;
      const operation: EntityCall['operation'] = isRead
        ? { type: 'Get', key }
        : { type: 'AskEntity', key, message };
      const requestId = `c:${client.number}:${number}` as RequestId;
      return { key, input: { requestId, operation, known: rules.histories.of(key).length } };
    },
    // Every node gets the same final reads, each under a name of its own.
    toRequest: ({ input: { operation } }, name) => ({ requestId: `c:${name}` as RequestId, operation }),
    hear({ key, input: { requestId, operation, known } }, answer, node) {
      // The reply is gone with the history.
      if ('code' in answer && answer.code === KeyValueCode.errored && rules.histories.wasRemovable(key, 0))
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
      else rules.answers.answered(key, requestId, operation.message, answer);
      return true;
    },
  };
}
