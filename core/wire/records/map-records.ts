/** The records of the partition map, as values of keys in group 0. */

import type { KeySpan } from '../../keys/key-span.js';
import type { MapHead, PartitionRecord, RangeDescriptor, RangeMove } from '../../placement/map-records.js';
import { positive, readText, writePresentText } from '../fields.js';
import { choice, list, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optionalPart, part, several } from '../schema/parts.js';
import { checkedKey } from '../values.js';

export const SPAN_FIELDS = { keySpace: text(1, checkedKey), start: text(2), end: text(3) };

export const KEY_SPAN = message<KeySpan>('KeySpan', SPAN_FIELDS);

export const TEXTS = { read: readText, write: writePresentText };

const RANGE_MOVE = message<RangeMove>('RangeMove', {
  number: unsigned(1, positive),
  kind: choice(2, ['split', 'merge']),
  span: part(3, KEY_SPAN),
  source: unsigned(4, positive),
  target: unsigned(5, positive),
  phase: choice(6, ['copying', 'purging', 'undoing']),
  reason: text(7),
});

export const MAP_HEAD = message<MapHead>('MapHead', {
  version: unsigned(1, positive),
  nextPartition: unsigned(2, positive),
  move: optionalPart(3, RANGE_MOVE),
  lastMove: unsigned(4),
  changed: list(5),
  retiring: list(6),
  unregistering: several(7, TEXTS),
});

export const RANGE_DESCRIPTOR = message<RangeDescriptor>('RangeDescriptor', {
  ...SPAN_FIELDS,
  partition: unsigned(4, positive),
  generation: unsigned(5, positive),
});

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
