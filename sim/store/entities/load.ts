/** What simulated clients send to entities. */

import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import type { RequestId } from '../../../core/operations/command.js';
import { entityKey, type AskEntityOperation } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type GetOperation } from '../../../core/operations/key-value-command.js';
import type { Load } from '../../workload/clients.js';
import { draw, drawBelow, drawOne, streamOf } from '../../world/chance.js';
import { PropertyBroken } from '../../world/world.js';
import { drawMessage } from './handlers.js';
import type { EntityRules } from './rules.js';
import type { EntityScenario } from './scenario.js';

export interface EntityCall {
  readonly requestId: RequestId;
  readonly operation: AskEntityOperation | GetOperation;
  /** How many records of the entity were committed when the client began. */
  readonly known: number;
}

export function entityLoad(
  names: readonly string[],
  { seed, settings }: EntityScenario,
  rules: EntityRules,
): Load<NodeRequest, NodeAnswer, EntityCall, true> {
  const samples = streamOf(seed, 'entity messages');
  const ids = Array.from({ length: settings.keys }, (_, i) => `id-${i}`);
  const keys = names.flatMap((name) => ids.map((id) => entityKey(name, id)));
  return {
    mayAskAgain: true,
    finalReads: () =>
      keys.map((key) => ({
        key,
        input: {
          requestId: `final:${key}` as RequestId,
          operation: { type: 'Get', key },
          known: rules.historyOf(key).length,
        },
      })),
    draw({ stream, number: client }, number) {
      const key = entityKey(
        drawOne(stream, names, number, 20),
        `id-${drawBelow(stream, settings.keys, number, 21)}`,
      );
      const history = rules.historyOf(key);
      const record = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      const sample = draw(samples, drawBelow(stream, settings.variety, number, 22));
      const operation: EntityCall['operation'] =
        drawBelow(stream, 100, number, 23) < settings.readPercent
          ? { type: 'Get', key }
          : { type: 'AskEntity', key, message: drawMessage(rules.codeOf(key, record), record, sample) };
      return {
        key,
        input: { requestId: `c:${client}:${number}` as RequestId, operation, known: history.length },
      };
    },
    // Every node gets the same final reads, each under a name of its own.
    toRequest: ({ input: { operation } }, name) => ({ requestId: `c:${name}` as RequestId, operation }),
    hear({ key, input: { requestId, operation, known } }, answer, node) {
      const isRefused =
        'code' in answer &&
        (answer.code === KeyValueCode.invalidInput || answer.code === KeyValueCode.errored);
      if (!isClientAnswer(answer) || answer.family !== undefined || isRefused) {
        throw new PropertyBroken(
          'messages are accepted',
          `node ${node} refused ${requestId}: ${'reason' in answer ? answer.reason : ''}`,
        );
      }
      if (answer.code === KeyValueCode.mustRetry) return undefined;
      if (operation.type === 'Get') rules.read(key, known, answer);
      else rules.answered(key, requestId, operation.message, answer);
      return true;
    },
  };
}
