/** The records of the partition map, as values of keys in the meta partition. */

import type { KeySpan } from '../keys/key-span.js';
import type { MapHead, PartitionRecord, RangeDescriptor, RangeMove } from './map-records.js';
import { positive } from '../wire/fields.js';
import { choice, list, text, unsigned } from '../wire/schema/kinds.js';
import { message } from '../wire/schema/message.js';
import { optional, PRESENT_TEXT } from '../wire/schema/optional.js';
import { optionalPart, part, several } from '../wire/schema/parts.js';
import { checkedKey } from '../wire/values.js';

export const SPAN_FIELDS = { keySpace: text(1, checkedKey), start: text(2), end: text(3) };

/** The keys of a key space from `start` up to but not including `end`. An empty text is an open end. */
export const KEY_SPAN = message<KeySpan>('KeySpan', SPAN_FIELDS);

/** A split or a merge in progress. */
const RANGE_MOVE = message<RangeMove>('RangeMove', {
  number: unsigned(1, positive),
  kind: choice(2, ['split', 'merge']),
  span: part(3, KEY_SPAN),
  source: unsigned(4, positive),
  target: unsigned(5, positive),
  phase: choice(6, ['copying', 'purging', 'undoing']),
  reason: text(7),
  cause: optional(choice(8, ['unsettled', 'failed'], 1)),
});

/** The version of the partition map, and the move in progress. */
export const MAP_HEAD = message<MapHead>('MapHead', {
  version: unsigned(1, positive),
  nextPartition: unsigned(2, positive),
  move: optionalPart(3, RANGE_MOVE),
  lastMove: unsigned(4),
  changed: list(5),
  retiring: list(6),
  unregistering: several(7, PRESENT_TEXT),
});

/** A key range and its partition. */
export const RANGE_DESCRIPTOR = message<RangeDescriptor>('RangeDescriptor', {
  ...SPAN_FIELDS,
  partition: unsigned(4, positive),
  generation: unsigned(5, positive),
});

/** The nodes that are to have and to lead a partition. A hashed partition without a record is on every member. */
export const PARTITION_RECORD = message<PartitionRecord>('PartitionRecord', {
  id: unsigned(1, positive),
  generation: unsigned(2),
  founders: list(3),
  foundedIn: unsigned(8),
  replicas: list(4),
  replicationFactor: unsigned(5),
  leader: unsigned(6),
  reason: text(7),
});
