/** The messages of the relay of watches. They travel in frames of their own (field 2 of a `Frame`), and never reach a node's machine. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { KeyChange } from '../../watches/change.js';
import type { WatchCursor } from '../../watches/cursor.js';
import { CHANGE_KINDS } from '../../watches/frames.js';
import type { RangeHandover } from '../../watches/handover.js';
import type { HistoryItem } from '../../watches/history.js';
import type { OwnedSpan } from '../../watches/ownership.js';
import type {
  HistoryAnswer,
  HistoryAsk,
  HistoryRefusal,
  RelayMessage,
} from '../../watches/relay-messages.js';
import type { Decoded } from '../../data/decoded.js';
import { decoded, encoded, positive } from '../fields.js';
import { lengthTag, type Codec, type Field } from '../schema/field.js';
import { bool, choice, needed, signed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { one, oneOf } from '../schema/one-of.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { keptValue, timestamp } from '../schema/values.js';

/** Unlike a `Timestamp`, a watermark may have node 0: it can lie between the timestamps of two nodes. */
const WATERMARK = message<Timestamp>('Watermark', {
  node: signed(1),
  wall: unsigned(2),
  counter: unsigned(3),
});

const CURSOR = message<Omit<WatchCursor, 'cluster'>>('WatchCursor', {
  partition: unsigned(1, positive),
  timestamp: part(2, WATERMARK),
  index: unsigned(3),
});

/** A label is never empty. */
function label(number: number): Field<string | null> {
  return (what) => {
    const { readings, writings } = text<string>(number)(what);
    return {
      readings,
      writings: writings.map(({ tag, write }) => ({
        tag,
        write: (writer, _, value) => write(writer, tag, value ?? ''),
      })),
      initial: '',
      value: (_, found) => (found as string) || null,
    };
  };
}

const CHANGE = message<KeyChange>('KeyChange', {
  type: 'Change',
  kind: choice(1, CHANGE_KINDS),
  key: needed(text(2)),
  value: keptValue(3),
  revision: signed(4),
  expires: timestamp(5),
  commitTimestamp: timestamp(6),
  transactionId: timestamp(7),
  origin: label(8),
  partition: unsigned(9, positive),
  index: unsigned(10, positive),
});

const SPAN = { keySpace: needed(text<string>(1)), start: text<string>(2), end: text<string>(3) };

function handover(type: RangeHandover['type']): Codec<RangeHandover> {
  return message<RangeHandover>('RangeHandover', {
    type,
    ...SPAN,
    move: unsigned(4, positive),
    partition: unsigned(5, positive),
    other: unsigned(6, positive),
    index: unsigned(7, positive),
    commitTimestamp: timestamp(8),
    cededAt: timestamp(9),
  });
}

/** The message that is nothing but one of several. */
function wrapped<V extends object>(name: string, field: Field<V>): Codec<V> {
  const { read, write } = message<{ readonly body: V }>(name, { body: field });
  return { read: (reader) => read(reader).body, write: (writer, body) => write(writer, { body }) };
}

const ITEM = wrapped(
  'HistoryItem',
  one(
    oneOf<HistoryItem>({
      Change: [1, CHANGE],
      Ceded: [2, handover('Ceded')],
      Activated: [3, handover('Activated')],
    }),
    'HistoryItem is empty',
  ),
);

const OWNED_SPAN = message<OwnedSpan>('OwnedSpan', { ...SPAN, isEmpty: bool(4), move: unsigned(5) });
const OWNED_LIST = wrapped('OwnedSpans', repeated(1, OWNED_SPAN));

const ASK = message<HistoryAsk>('HistoryAsk', {
  type: 'HistoryAsk',
  id: needed(text(1)),
  cluster: text(2),
  partition: unsigned(3, positive),
  after: optionalPart(4, CURSOR),
  continues: bool(5),
  mayWait: bool(6),
});

const ANSWER = message<HistoryAnswer>('HistoryAnswer', {
  type: 'HistoryAnswer',
  id: needed(text(1)),
  lost: optionalPart(2, CURSOR),
  items: repeated(3, ITEM),
  reached: part(4, CURSOR),
  hasMore: bool(5),
  owned: optionalPart(6, OWNED_LIST),
});

const REFUSAL = message<HistoryRefusal>('HistoryRefusal', {
  type: 'HistoryRefusal',
  id: needed(text(1)),
  isLost: bool(2),
});

const RELAY_MESSAGE = wrapped(
  'RelayMessage',
  one(
    oneOf<RelayMessage>({ HistoryAsk: [1, ASK], HistoryAnswer: [2, ANSWER], HistoryRefusal: [3, REFUSAL] }),
    'RelayMessage holds no message that this version knows',
  ),
);

const FIELD_IN_FRAME = 2;
const FRAME = wrapped('Frame', repeated(FIELD_IN_FRAME, RELAY_MESSAGE));

export function isRelayFrame(bytes: Uint8Array): boolean {
  return bytes[0] === lengthTag(FIELD_IN_FRAME);
}

export function encodeRelayFrame(all: readonly RelayMessage[]): Uint8Array {
  return encoded(all, FRAME.write);
}

/** Never throws. */
export function decodeRelayFrame(bytes: Uint8Array): Decoded<readonly RelayMessage[]> {
  return decoded(bytes, 'a frame of the relay of watches', FRAME.read);
}
