/** What two nodes say to each other while one sends the other a snapshot. */

import type { CarriedValue, SnapshotAnswer, SnapshotChunk } from '../../messages/node-message.js';
import { CONFIGURATION } from '../records/configuration.js';
import { keepable, positive } from '../fields.js';
import { bool, digest, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { part, repeated } from '../schema/parts.js';
import { bytes } from '../schema/values.js';
import { readSeparated } from '../values.js';

const CARRIED_VALUE = message<CarriedValue>('CarriedValue', {
  index: unsigned(1, positive),
  bytes: bytes(2, (reader, what) => keepable(readSeparated(reader, what))),
});

/** Both lie in a `NodeMessage`, which has the group. */
export const SNAPSHOT_CHUNK = message<Omit<SnapshotChunk, 'group'>>('SnapshotChunk', {
  type: 'SnapshotChunk',
  term: unsigned(1),
  index: unsigned(2, positive),
  snapshotTerm: unsigned(3),
  config: part(8, CONFIGURATION),
  number: unsigned(4),
  bytes: bytes(5, (reader) => keepable(reader.bytes())),
  digest: digest(6),
  last: bool(7),
  values: optional(repeated(9, CARRIED_VALUE)),
});

export const SNAPSHOT_ANSWER = message<Omit<SnapshotAnswer, 'group'>>('SnapshotAnswer', {
  type: 'SnapshotAnswer',
  term: unsigned(1),
  index: unsigned(2, positive),
  snapshotTerm: unsigned(3),
  chunks: unsigned(4),
  asked: bool(5),
  busy: bool(6),
});
