/** Builds the messages of a batch stream from answers whose fields are already encoded. The bytes equal those of the general encoder. */

import type { protobuf } from '../../adapter/libraries/protobuf.js';
import type { RouteHint } from '../service/backend.js';
import { routeFields } from './messages/data.js';
import { FRAME, FRAME_TAG, ITEM_TAG, REQUEST_ID_TAG, TYPE_TAG } from './frames.js';
import { fieldOf, type ItemKind } from './item-kinds.js';
import { varintBytes, writeVarint } from './varint.js';

export type AnswerKind = Pick<ItemKind, 'type' | 'tag' | 'routeTag' | 'answer'>;

/** The encoded fields of an answer, and the route hint that is to follow them. */
export class EncodedAnswer {
  private readonly route: Uint8Array | undefined;
  private readonly payloadLength: number;
  /** The length of the encoded answer in bytes, including its type and request id. */
  readonly length: number;

  constructor(
    private readonly kind: AnswerKind,
    private readonly requestId: number,
    private readonly bytes: Uint8Array,
    hint: RouteHint | undefined,
  ) {
    this.route = hint && encodedHint(kind, hint);
    const routeLength = this.route === undefined ? 0 : delimitedBytes(kind.routeTag, this.route.length);
    this.payloadLength = bytes.length + routeLength;
    const idLength = requestId === 0 ? 0 : 1 + varintBytes(requestId);
    this.length = 1 + varintBytes(kind.type) + idLength + delimitedBytes(kind.tag, this.payloadLength);
  }

  /** Writes the answer with its type and request id. @returns the position after the written bytes. */
  write(into: Uint8Array, position: number): number {
    const { kind, requestId, bytes, route } = this;
    let at = writeField(into, position, TYPE_TAG, kind.type);
    if (requestId !== 0) at = writeField(into, at, REQUEST_ID_TAG, requestId);
    at = writeField(into, at, kind.tag, this.payloadLength);
    into.set(bytes, at);
    at += bytes.length;
    if (route === undefined) return at;
    at = writeField(into, at, kind.routeTag, route.length);
    into.set(route, at);
    return at + route.length;
  }
}

/** Encodes one answer as a plain message, and several answers as one frame message. */
export function joinAnswers(answers: readonly EncodedAnswer[]): Buffer {
  const [only] = answers;
  if (answers.length === 1 && only !== undefined) {
    const message = Buffer.allocUnsafe(only.length);
    only.write(message, 0);
    return message;
  }
  let length = 0;
  for (const answer of answers) length += delimitedBytes(ITEM_TAG, answer.length);
  const frame = Buffer.allocUnsafe(1 + varintBytes(FRAME) + delimitedBytes(FRAME_TAG, length));
  let at = writeField(frame, writeField(frame, 0, TYPE_TAG, FRAME), FRAME_TAG, length);
  for (const answer of answers) at = answer.write(frame, writeField(frame, at, ITEM_TAG, answer.length));
  return frame;
}

/** Writes a tag, followed by a number or a length. */
function writeField(into: Uint8Array, at: number, tag: number, value: number): number {
  return writeVarint(into, writeVarint(into, at, tag), value);
}

function delimitedBytes(tag: number, length: number): number {
  return varintBytes(tag) + varintBytes(length) + length;
}

/**
 * The encoded bytes of each route hint. The cache is keyed by object identity, because the node reuses a hint object until the
 * leader changes.
 */
const encodedHints = new WeakMap<RouteHint, Uint8Array>();

function encodedHint({ answer }: AnswerKind, hint: RouteHint): Uint8Array {
  const known = encodedHints.get(hint);
  if (known !== undefined) return known;
  const type = fieldOf(answer, 'Route').resolvedType as protobuf.Type;
  const bytes = new Uint8Array(type.encode(routeFields(hint)).finish());
  encodedHints.set(hint, bytes);
  return bytes;
}
