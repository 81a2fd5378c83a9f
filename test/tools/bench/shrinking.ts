/** How small the shrinker makes the failures of planted bugs. */

import { run } from '../../../sim/index.js';
import { MINIMA, shrinkPlanted } from '../../sim/store/shrink/planted-minima.js';
import { PROTOCOL_BUGS, SHRUNK_EVENTS, shrunkSizeOf } from '../planted/shrunk-size.js';
import { median, type Section } from './table.js';

export async function benchShrunkSizes(): Promise<Section> {
  const rows: [bug: string, events: number, withoutBug: string][] = [];
  for (const bug of PROTOCOL_BUGS) {
    const { events, withoutBug = '' } = await shrunkSizeOf(bug);
    rows.push([bug.name, events, withoutBug]);
  }
  return {
    title: 'Shrunk failures of protocols',
    columns: ['bug', 'events', 'without the bug'],
    rows: [...rows, ['median', median(rows.map(([, events]) => events))]],
    notes: [`The goal is a median of ${SHRUNK_EVENTS.median} events, and at most ${SHRUNK_EVENTS.most}.`],
  };
}

export function benchShrunkStore(): Section {
  const rows = Object.entries(MINIMA).map(([id, least]) => {
    const { size, scenario } = shrinkPlanted(id as keyof typeof MINIMA);
    return [id, size.faults, least.faults, size.operations, least.operations, run(scenario).verdict];
  });
  return {
    title: 'Shrunk failures of the store',
    columns: ['bug', 'faults', 'minimum', 'operations', 'minimum', 'without the bug'],
    rows,
    notes: ['The goal is at most three times the minimum.'],
  };
}
