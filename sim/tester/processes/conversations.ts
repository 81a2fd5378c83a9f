/** Describes segments in the context of their connection's earlier data, so that WebSocket frames and the calls of a built-in service can be read. */

import { atMost, PIECE } from '../../story/rows.js';
import { AnswerReader, CallReader, type ApiWords } from './api-words.js';
import type { Segment } from './protocol.js';
import { bigEndian, FrameReader, type Frame } from './websocket.js';
import { contentOf, describeSegment, quote } from './words.js';

const SWITCH = 'HTTP/1.1 101';
const MAX_HEAD_BYTES = 16_384;
const MAX_FRAMES = 6;

interface Words {
  readonly text: string;
  /** Without the remark that a frame has come in pieces. */
  readonly plain?: string;
}

interface Conversation {
  /** The incomplete head of an HTTP response that may switch to WebSocket, as far as it has been seen. */
  head: string;
  readers?: readonly [toServer: FrameReader, toClient: FrameReader];
  readonly calls?: readonly [toServer: CallReader, toClient: AnswerReader];
}

/**
 * Creates a function that describes the TCP segments of one run. It keeps state, so its first call for each segment must be made
 * in the order of sending.
 *
 * @param apiOf gives the words of a connection to a built-in service.
 */
export function createSegmentWords(
  apiOf: (connection: number) => ApiWords | undefined = () => undefined,
): (segment: Segment, detail?: 'no fates') => string {
  const conversations = new Map<number, Conversation>();
  const known = new Map<string | undefined, Words>();
  return (segment, detail) => {
    if (segment.type !== 'Data') return describeSegment(segment);
    const conversation = conversations.get(segment.connection) ?? newConversation(apiOf(segment.connection));
    const words = known.get(contentOf(segment)) ??
      follow(conversation, segment) ?? { text: describeSegment(segment) };
    conversations.set(segment.connection, conversation);
    known.set(contentOf(segment), words);
    return (detail && words.plain) ?? words.text;
  };
}

function newConversation(api: ApiWords | undefined): Conversation {
  return { head: '', ...(api && { calls: [new CallReader(api), new AnswerReader(api)] }) };
}

/** Describes a segment in the context of its connection. Undefined if the segment needs no context. */
function follow(conversation: Conversation, { data, toClient }: Segment): Words | undefined {
  if (conversation.calls !== undefined) {
    const text = conversation.calls[toClient ? 1 : 0].read(data);
    return text === undefined ? undefined : { text };
  }
  if (conversation.readers !== undefined) return describeFrames(conversation.readers[toClient ? 1 : 0], data);
  if (!toClient) return undefined;
  const text = conversation.head + data;
  conversation.head = '';
  if (!SWITCH.startsWith(text.slice(0, SWITCH.length))) return undefined;
  const end = text.indexOf('\r\n\r\n');
  if (end < 0 && text.length < MAX_HEAD_BYTES) conversation.head = text;
  if (end < 0 || !/^upgrade: *websocket/im.test(text.slice(0, end))) return undefined;
  conversation.readers = [new FrameReader(), new FrameReader()];
  const rest = text.slice(end + 4);
  const frames = rest === '' ? '' : `, ${describeFrames(conversation.readers[1], rest)?.text ?? quote(rest)}`;
  return { text: `HTTP 101 Switching Protocols${frames}` };
}

function describeFrames(reader: FrameReader, data: string): Words | undefined {
  const pieces = reader.isInsideFrame ? ' (in pieces)' : '';
  const frames = reader.read(data)?.map(describeFrame);
  if (frames === undefined) return undefined;
  if (frames.length === 0) return { text: PIECE };
  const whole = `WebSocket ${atMost(frames, MAX_FRAMES, 'frames').join(', ')}`;
  const rest = reader.isInsideFrame ? ', and a part of a frame' : '';
  return { text: whole + pieces + rest, plain: whole + rest };
}

function describeFrame({ kind, isLast, isCompressed, length, start }: Frame): string {
  const payload = isCompressed
    ? `(${length} bytes, compressed)`
    : kind === 'close' && length >= 2
      ? `${bigEndian(start.slice(0, 2))} ${quote(start.slice(2))}`
      : quote(start, length);
  return `${kind} ${payload}`.trimEnd() + (isLast ? '' : ' (to be continued)');
}
