/**
 * Splits a message of a gRPC batch stream into its requests. A request for a partition on a worker thread stays undecoded
 * (`RawItem`), and any other frequent request is read directly from its bytes (`HotItem`).
 *
 * Both fast paths take only requests with known fields and no large value. A `RawItem` must also have each field at most once,
 * and be outside a transaction. Everything else goes to the general decoder, so a malformed message still fails as a whole before
 * any of its requests runs.
 */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { GroupId } from '../../../core/machine/units.js';
import type { Operation } from '../../../core/operations/command.js';
import { LARGE_VALUE_BYTES } from '../../service/http/large-values.js';
import { EPHEMERAL, PERSISTENT } from '../service/requests/request.js';
import { FRAME, FRAME_TAG, ITEM_TAG, REQUEST_ID_TAG, TYPE_TAG } from './frames.js';
import { HotItem, hotKindsOf } from './hot-items.js';
import { envelopesOf, itemKinds, type ItemKind } from './item-kinds.js';
import type { Message } from './messages/reader.js';
import { readWire } from './wire-reader.js';

/** Returns the partition of an operation if a worker thread has that partition, and otherwise undefined. */
export type Router = (operation: Operation) => GroupId | undefined;

/** A request that is still encoded: its payload is `bytes` from `start` to `end`. */
export class RawItem {
  constructor(
    readonly kind: ItemKind,
    readonly requestId: number,
    /** A stub with only the operation's type, its name and whether it is ephemeral: enough to route it and to refuse it. */
    readonly outline: Operation,
    readonly group: GroupId,
    readonly bytes: Buffer,
    readonly start: number,
    readonly end: number,
  ) {}

  /** Decodes the request into the message that the general decoder would give. */
  decode(): Message {
    const { type, payload, request } = this.kind;
    const asked = request.decode(this.bytes.subarray(this.start, this.end));
    return { Type: type, RequestId: this.requestId, [payload.field]: asked };
  }
}

export type Item = Message | RawItem | HotItem;

/**
 * Parses a message into one request, or into a frame with several requests. It throws for malformed bytes, as the general decoder
 * does.
 *
 * @param route undefined while no worker thread takes requests.
 */
export type Split = (bytes: Buffer, route: Router | undefined) => Item;

export function createSplit(stream: string): Split {
  const envelope = envelopesOf(stream).request;
  const hasFrames = 'Frame' in envelope.fields;
  const hotKinds = hotKindsOf(stream);
  const kinds: (ItemKind | undefined)[] = [];
  for (const kind of itemKinds()) if (kind.stream === stream) kinds[kind.type] = kind;

  function split(bytes: Buffer, route: Router | undefined): Item | undefined {
    const reader = protobuf.Reader.create(bytes);
    if (!hasFrames || !enterFrame(reader)) {
      reader.pos = 0;
      return usualItem(reader, bytes.length, route);
    }
    const Items: Item[] = [];
    while (reader.pos < bytes.length) {
      if (reader.tag() !== ITEM_TAG) return undefined;
      const length = reader.size();
      const start = reader.pos;
      const usual = usualItem(reader, start + length, route);
      if (usual === undefined) reader.pos = start;
      Items.push(usual ?? (envelope.decode(reader, length) as unknown as Message));
    }
    return { Type: FRAME, Frame: { Items } };
  }

  /** Reads one request that ends at the offset `end`. Returns undefined if it needs the general decoder. */
  function usualItem(reader: protobuf.Reader, end: number, route: Router | undefined): Item | undefined {
    if (end - reader.pos >= LARGE_VALUE_BYTES || end > reader.len || reader.pos === end) return undefined;
    const hot = reader.tag() === TYPE_TAG ? hotKinds[reader.int32()] : undefined;
    if (hot === undefined || reader.pos >= end) return undefined;
    let tag = reader.tag();
    let requestId = 0;
    if (tag === REQUEST_ID_TAG) {
      requestId = reader.int32();
      if (reader.pos >= end) return undefined;
      tag = reader.tag();
    }
    if (tag !== hot.tag || reader.size() + reader.pos !== end) return undefined;
    const start = reader.pos;
    const kind = kinds[hot.type];
    if (route !== undefined && kind !== undefined) {
      const outline = readOutline(kind, reader, end);
      const group = outline && route(outline);
      if (outline !== undefined && group !== undefined)
        return new RawItem(kind, requestId, outline, group, reader.buf as Buffer, start, end);
      reader.pos = start;
    }
    const request = readWire(hot.layout, reader, end);
    return request && new HotItem(hot, requestId, request);
  }

  return (bytes, route) => {
    try {
      const found = split(bytes, route);
      if (found !== undefined) return found;
    } catch {
      // The general decoder will report the problem.
    }
    return envelope.decode(bytes) as unknown as Message;
  };
}

/** Whether the message is a frame and nothing else; the reader is then at its first item. */
function enterFrame(reader: protobuf.Reader): boolean {
  if (reader.tag() !== TYPE_TAG || reader.int32() !== FRAME) return false;
  let tag = reader.tag();
  if (tag === REQUEST_ID_TAG) {
    reader.int32();
    tag = reader.tag();
  }
  return tag === FRAME_TAG && reader.size() + reader.pos === reader.len;
}

function readOutline(kind: ItemKind, reader: protobuf.Reader, end: number): Operation | undefined {
  let name = '';
  let durability = EPHEMERAL;
  let seen = 0;
  while (reader.pos < end) {
    const tag = reader.tag();
    const bit = 1 << (tag >>> 3);
    if ((seen & bit) !== 0) return undefined;
    seen |= bit;
    switch (kind.roles[tag]) {
      case 'name':
        name = reader.stringVerify();
        break;
      case 'durability':
        durability = reader.int32();
        break;
      case 'number':
        reader.uint32();
        break;
      case 'bytes':
        reader.skip(reader.size());
        break;
      // Some clients send a zero or an empty string instead of omitting the field.
      case 'transaction':
      case 'coordinator':
        if (reader.buf[reader.pos] !== 0) return undefined;
        reader.pos += 1;
        break;
      case undefined:
        return undefined;
    }
  }
  if (reader.pos !== end || (durability !== EPHEMERAL && durability !== PERSISTENT)) return undefined;
  const { operation: type, isLock } = kind;
  const outline = isLock ? { type, resource: name } : { type, key: name };
  return (durability === EPHEMERAL ? { ...outline, ephemeral: true } : outline) as Operation;
}
