/** Lists the outbox messages and the timers that are stuck, for the entities in the partitions that a node leads. */

import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { pathOfEntity } from '../../../core/operations/entity-command.js';
import { idOfTimer, outboxItemOf, type StuckAnswer } from '../protocol/outbox-answers.js';

const MAX_SHOWN = 1_000;

export function stuckMessages({
  entities,
}: NodeState): Omit<StuckAnswer, 'hashedPartitions'> & { readonly open: number } {
  const partitions: number[] = [];
  const stuck: StuckAnswer['stuck'][number][] = [];
  let count = 0;
  let open = 0;
  if (entities !== undefined) {
    radixForEach(entities.partitions, ({ courier, armed }, group) => {
      partitions.push(group);
      mapForEach(armed, (key, timers) => {
        for (const { number, error } of timers)
          if (error !== undefined && (count += 1) <= MAX_SHOWN)
            stuck.push({
              from: pathOfEntity(key),
              id: idOfTimer(number),
              kind: 'timer',
              to: pathOfEntity(key),
              error,
            });
      });
      mapForEach(courier.outboxes, (key, { progress }) =>
        mapForEach(progress, (_id, { item, phase, error }) => {
          if (phase !== 'delivered' || item.kind === 'call') open += 1;
          if (error !== undefined && (count += 1) <= MAX_SHOWN)
            stuck.push({ from: pathOfEntity(key), ...outboxItemOf(item, error) });
        }),
      );
    });
  }
  return { partitions, stuck, count, open };
}
