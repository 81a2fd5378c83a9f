/** Finds the tables of all messages of the wire format. */

import { FRAME } from '../../../../core/wire/messages/node-message.js';
import { RELAY_FRAME } from '../../../../core/wire/messages/relay.js';
import { COMMAND } from '../../../../core/wire/operations/command.js';
import { PAGE_VERSIONS } from '../../../../core/wire/records/archived-revisions.js';
import { ENTITY_PADDING, ENTITY_RECORD } from '../../../../core/wire/records/entity-record.js';
import { MAP_HEAD, PARTITION_RECORD, RANGE_DESCRIPTOR } from '../../../../core/placement/map-codecs.js';
import { STATE_CHUNK } from '../../../../core/wire/records/state-chunk.js';
import { STORED } from '../../../../core/wire/records/stored.js';
import type { Layout, PlacedReading } from '../../../../core/wire/schema/field.js';

/** The messages that are no field of another one. */
const ROOTS = [
  FRAME,
  RELAY_FRAME,
  COMMAND,
  STORED,
  STATE_CHUNK,
  PAGE_VERSIONS,
  ENTITY_RECORD,
  ENTITY_PADDING,
  MAP_HEAD,
  RANGE_DESCRIPTOR,
  PARTITION_RECORD,
];

/** Each layout comes before those of its fields. Several may have the same name: each has some fields of that message. */
export function allLayouts(): readonly Layout[] {
  const all = new Set<Layout>();
  const visit = (layout: Layout): void => {
    if (all.has(layout)) return;
    all.add(layout);
    for (const { reading } of fieldsOf(layout)) {
      if (typeof reading.type === 'object' && 'readings' in reading.type) visit(reading.type);
    }
  };
  for (const { layout } of ROOTS) visit(layout);
  return [...all];
}

/** In the order of their numbers. */
export function fieldsOf({ readings }: Layout): readonly PlacedReading[] {
  return readings.filter((each) => each !== undefined);
}
