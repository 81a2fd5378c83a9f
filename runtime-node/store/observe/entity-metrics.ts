/** The metrics of a node's entities. */

import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { gauge, type MetricFamily, type Sample } from '../../adapter/support/exposition.js';
import { stuckMessages } from './stuck-messages.js';

const COUNTERS = [
  ['messages', 'Messages that entities have handled on this node.'],
  ['timers', 'Timer messages that entities have handled on this node.'],
  ['errors', 'Messages whose entity handler threw, did not return, or gave a result that cannot be stored.'],
] as const;

export function entityFamilies(state: NodeState): readonly MetricFamily[] {
  const { entities } = state;
  if (entities === undefined) return [];
  const { open, count: stuck } = stuckMessages(state);
  let attempts = 0;
  let active = 0;
  let withTimers = 0;
  radixForEach(entities.partitions, (led) => {
    active += led.active.size;
    withTimers += led.armed.size;
    attempts += led.courier.attempts.size;
  });
  return [
    ...COUNTERS.map(([count, help]): MetricFamily => {
      const samples: Sample[] = [];
      mapForEach(
        entities.counts,
        (entity, counts) => void samples.push({ labels: { entity }, value: counts[count] }),
      );
      return { name: `wavetank_entity_${count}_total`, help, type: 'counter', samples };
    }),
    gauge('wavetank_entities_active', 'Entities of this node that have a message to handle.', active),
    gauge('wavetank_entities_with_timers', 'Entities of this node whose timers are in memory.', withTimers),
    gauge(
      'wavetank_entity_outbox_messages',
      'Undelivered messages and open calls of the entities of this node.',
      open,
    ),
    gauge(
      'wavetank_entity_stuck_messages',
      'Messages, calls and timers of these entities that are stuck.',
      stuck,
    ),
    gauge('wavetank_effect_attempts', 'Attempts of effects that run on this node.', attempts),
  ];
}
