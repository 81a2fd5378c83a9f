/** The frames of messages that nodes send to each other. */

import type { ClockReading } from '../../clock/cluster-time.js';
import type { Decoded } from '../../data/decoded.js';
import { ImpossibleState } from '../../machine/assert.js';
import type { GroupId } from '../../machine/units.js';
import type {
  DetourMessage,
  GroupMessage,
  MemberMessage,
  NodeMessage,
  SpokenMessage,
} from '../../messages/node-message.js';
import type { RepairMessage } from '../../messages/repair.js';
import type { ThreadPost } from '../../messages/thread-post.js';
import { decoded, encoded, encodedPieces, malformed, positive, type Reader } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { choice, unsigned } from '../schema/kinds.js';
import { emptyLayout } from '../schema/layout.js';
import { oneOf } from '../schema/one-of.js';
import { optional, orElse } from '../schema/optional.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { CLOCK } from './clock.js';
import { CLUSTER_MESSAGES } from './cluster.js';
import { FORWARD, FORWARD_ANSWER } from './forward.js';
import { HEARTBEAT_ANSWERS, HEARTBEATS } from './heartbeats.js';
import { IDENTITY_MESSAGES } from './identity.js';
import { PLACEMENT_MESSAGES } from './placement.js';
import { RAFT_MESSAGES } from './raft-message.js';
import { REPAIR_MESSAGES } from './repair.js';
import { SESSION_MESSAGES } from './session.js';
import { SNAPSHOT_ANSWER, SNAPSHOT_CHUNK } from './snapshot-message.js';

/** The bytes of one message. Equal messages give equal bytes. */
export function encodeNodeMessage(message: NodeMessage): Uint8Array {
  return encoded(message, NODE_MESSAGE.write);
}

/** The message that the bytes hold, or why they hold none; never throws. */
export function decodeNodeMessage(bytes: Uint8Array): Decoded<NodeMessage> {
  return decoded(bytes, 'a message', NODE_MESSAGE.read);
}

/**
 * The bytes of all messages of one `Send`, in order. Without a length of its own: the transport says where it ends.
 *
 * @example
 *     const bytes = encodeFrame(send.messages);
 *     const frame = decodeFrame(bytes);
 *     if (frame.ok) for (const message of frame.value) receive(message);
 */
export function encodeFrame(messages: readonly NodeMessage[]): Uint8Array {
  return encoded({ messages }, FRAME.write);
}

/** The same bytes in pieces: large values in the messages are not copied. */
export function encodeFramePieces(messages: readonly NodeMessage[]): readonly Uint8Array[] {
  return encodedPieces({ messages }, FRAME.write);
}

/** The messages of a frame, or why it holds none: one bad message makes the whole frame bad. Never throws. */
export function decodeFrame(bytes: Uint8Array): Decoded<readonly NodeMessage[]> {
  return decoded(bytes, 'a frame', readFrame);
}

function readFrame(reader: Reader): readonly NodeMessage[] {
  return FRAME.read(reader).messages;
}

type Body = SpokenMessage | RepairMessage | Exclude<NodeMessage, GroupMessage | ThreadPost>;

interface Envelope {
  readonly group: GroupId;
  readonly body: Body;
  readonly clock: ClockReading | undefined;
}

/** One message. The sender is known from the connection. */
function nodeMessageWith(
  memberMessage: Codec<MemberMessage>,
  detour: Codec<DetourMessage>,
): Codec<NodeMessage> {
  const { read, write, layout } = hotMessage<Envelope>('NodeMessage', {
    /** The Raft group that the message is about; 0 is the meta partition. Absent if the body has a field number of 40 or more. */
    group: unsigned(1),
    body: oneOf<Body>(
      {
        ...RAFT_MESSAGES,
        Forward: [12, FORWARD],
        ForwardAnswer: [13, FORWARD_ANSWER],
        SnapshotChunk: [30, SNAPSHOT_CHUNK],
        SnapshotAnswer: [31, SNAPSHOT_ANSWER],
        ...REPAIR_MESSAGES,
        Heartbeats: [40, HEARTBEATS],
        HeartbeatAnswers: [41, HEARTBEAT_ANSWERS],
        ...CLUSTER_MESSAGES,
        ...SESSION_MESSAGES,
        ...IDENTITY_MESSAGES,
        MemberMessage: [83, memberMessage],
        Detour: [84, detour],
        ...PLACEMENT_MESSAGES,
      },
      'NodeMessage holds no message that this version knows',
    ),
    clock: orElse(optionalPart(70, CLOCK), undefined), // Only with answers to requests for votes.
  });
  return {
    write: (writer, message) => write(writer, envelopeOf(message)),
    read: (reader) => messageIn(reader, read(reader)) as NodeMessage,
    layout,
  };
}

function envelopeOf(message: NodeMessage): Envelope {
  if (message.type === 'Group') return { group: message.group, body: message.message, clock: message.clock };
  if (message.type === 'ThreadPost')
    throw new ImpossibleState('a post between threads is sent to another node');
  return { group: 'group' in message ? message.group : (0 as GroupId), body: message, clock: undefined };
}

const RAFT_TYPES: ReadonlySet<string> = new Set(Object.keys(RAFT_MESSAGES));

function isOfRaft(body: Body): body is SpokenMessage {
  return RAFT_TYPES.has(body.type);
}

function messageIn(reader: Reader, { group, body, clock }: Envelope): NodeMessage | RepairMessage {
  if (isOfRaft(body)) {
    const message: GroupMessage = { type: 'Group', group, message: body };
    return clock === undefined ? message : { ...message, clock };
  }
  if (group === 0) return body;
  // The body was just decoded and nobody else has it, so it can be changed in place.
  if ('group' in body) (body as { group: GroupId }).group = group;
  else if (body.type === 'Heartbeats' || body.type === 'HeartbeatAnswers')
    malformed(reader, `NodeMessage.group is ${group} in a message that is about no one group`);
  return body;
}

// Only a `Detour` may be within a `MemberMessage`. Other envelopes are refused before they are read, so that bytes cannot nest
// messages without limit.
const INNER_MEMBER_MESSAGE: Codec<MemberMessage> = {
  write: (writer, message) => MEMBER_MESSAGE.write(writer, message),
  read: (reader) => malformed(reader, 'MemberMessage.message is a MemberMessage'),
  layout: emptyLayout('MemberMessage'),
};

const INNER_DETOUR: Codec<DetourMessage> = {
  write: (writer, message) => DETOUR.write(writer, message),
  read: (reader) => malformed(reader, 'Detour.message is a Detour'),
  layout: emptyLayout('Detour'),
};

/** A message that a third member passes on, because the link between these two is bad. */
const DETOUR = hotMessage<DetourMessage>('Detour', {
  type: 'Detour',
  from: unsigned(1, positive),
  to: unsigned(2, positive),
  message: part(3, nodeMessageWith(INNER_MEMBER_MESSAGE, INNER_DETOUR)), // Neither a Detour nor a MemberMessage.
});

/** Wraps a message with the member ids of its sender and receiver, for members whose ids differ from those of their nodes. */
const MEMBER_MESSAGE = hotMessage<MemberMessage>('MemberMessage', {
  type: 'MemberMessage',
  from: unsigned(1, positive),
  to: unsigned(2, positive),
  message: part(3, nodeMessageWith(INNER_MEMBER_MESSAGE, DETOUR)), // Not another MemberMessage.
  /** Present if the sender's cluster began at cluster version 1. Both values mean the same. */
  upgrade: optional(choice(4, ['finalized', 'recorded'], 1)),
  clusterVersion: optional(unsigned(5)), // The sender's cluster version, if an earlier release created the cluster. It then wraps all its messages.
});

const NODE_MESSAGE = nodeMessageWith(MEMBER_MESSAGE, DETOUR);

/** The messages that one node sends to another at once. The transport says where a frame ends. */
export const FRAME = hotMessage<{ readonly messages: readonly NodeMessage[] }>('Frame', {
  /** In the order of sending. A frame has either these, or messages that exchange changes for watches (`relay`). */
  messages: repeated(1, NODE_MESSAGE),
});
