/** The functions that turn values into bytes and back, with the message of the schema file that the bytes are. */

import { readFileSync } from 'node:fs';
import protobufjs from 'protobufjs';
import type { Decoded } from '../../../core/data/decoded.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { decoded, encoded } from '../../../core/wire/fields.js';
import {
  decodeFrame,
  decodeNodeMessage,
  encodeFrame,
  encodeNodeMessage,
} from '../../../core/wire/messages/node-message.js';
import { decodeRelayFrame, encodeRelayFrame } from '../../../core/wire/messages/relay.js';
import { decodeTransactionCall, encodeTransactionCall } from '../../../core/wire/messages/session.js';
import { decodeCommand, encodeCommand } from '../../../core/wire/operations/command.js';
import { decodeVersions, encodeVersions } from '../../../core/wire/records/archived-revisions.js';
import { decodeEntityRecord, encodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { MAP_HEAD, PARTITION_RECORD, RANGE_DESCRIPTOR } from '../../../core/placement/map-codecs.js';
import { LEAF_PAGE } from '../../../core/wire/records/page-record.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
  wholeState,
} from '../../../core/wire/records/snapshot-chunk.js';
import { decodeStored, encodeStored } from '../../../core/wire/records/stored.js';
import type { Codec } from '../../../core/wire/schema/field.js';
import { contentsOf } from './contents.js';

export const SCHEMA = readFileSync(new URL('../../../core/wire/wavetank.proto', import.meta.url), 'utf8');
const { root } = protobufjs.parse(SCHEMA);

export interface Format<T> {
  readonly type: protobufjs.Type;
  encode(value: T): Uint8Array;
  /** @throws Error if the bytes are refused. */
  decode(bytes: Uint8Array): T;
  /** The value in the form in which tests compare it. */
  plain(value: T): unknown;
}

function format<T>(
  message: string,
  encode: (value: T) => Uint8Array,
  decode: (bytes: Uint8Array) => Decoded<T>,
  plain: (value: T) => unknown = (value) => value,
): Format<T> {
  const decodeOrThrow = (bytes: Uint8Array): T => {
    const result = decode(bytes);
    if (!result.ok) throw new Error(result.reason);
    return result.value;
  };
  return { type: root.lookupType(`wavetank.v1.${message}`), encode, decode: decodeOrThrow, plain };
}

export function formatOf<T>({ read, write, layout }: Codec<T>): Format<T> {
  return format(
    layout.name,
    (value) => encoded(value, write),
    (bytes) => decoded(bytes, 'a record', read),
  );
}

function decodeState(bytes: Uint8Array): Decoded<PartitionState> {
  const chunk = decodeChunk(NO_CHUNKS, bytes);
  if (!chunk.ok) return chunk;
  const value = wholeState(chunk.value);
  return value === undefined ? { ok: false, reason: 'not whole' } : { ok: true, value };
}

export const FORMATS = {
  NodeMessage: format('NodeMessage', encodeNodeMessage, decodeNodeMessage),
  Frame: format('Frame', encodeFrame, decodeFrame),
  RelayFrame: format('Frame', encodeRelayFrame, decodeRelayFrame),
  Command: format('Command', encodeCommand, decodeCommand),
  TransactionCall: format('TransactionCall', encodeTransactionCall, decodeTransactionCall),
  Stored: format('Stored', encodeStored, decodeStored),
  StateChunk: format<PartitionState>(
    'StateChunk',
    (state) => encodeChunk(state, FIRST_CHUNK, Number.MAX_SAFE_INTEGER).bytes,
    decodeState,
    contentsOf,
  ),
  PageVersions: format('PageVersions', encodeVersions, decodeVersions),
  EntityRecord: format('EntityRecord', encodeEntityRecord, decodeEntityRecord),
  LeafPage: formatOf(LEAF_PAGE),
  MapHead: formatOf(MAP_HEAD),
  RangeDescriptor: formatOf(RANGE_DESCRIPTOR),
  PartitionRecord: formatOf(PARTITION_RECORD),
};
