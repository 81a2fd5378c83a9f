/** What crosses a node-to-node socket: frames of messages. Written by hand: every message goes through here. */

import type { ClockReading } from '../../clock/cluster-time.js';
import type { GroupId, NodeId } from '../../machine/units.js';
import type { IdentityMessage } from '../../messages/identity.js';
import type { MemberMessage } from '../../messages/node-message.js';
import type {
  ClusterMessage,
  Forward,
  ForwardAnswer,
  HeartbeatAnswers,
  Heartbeats,
  NodeMessage,
  SessionMessage,
  SnapshotAnswer,
  SnapshotChunk,
  SpokenMessage,
} from '../../messages/node-message.js';
import { CLOCK } from './clock.js';
import { CLUSTER_MESSAGES } from './cluster.js';
import type { Decoded } from '../../data/decoded.js';
import {
  decoded,
  encoded,
  encodedPieces,
  malformed,
  positive,
  readNested,
  readUnsigned,
  skipField,
  writeNested,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { readForward, readForwardAnswer, writeForward, writeForwardAnswer } from './forward.js';
import { HEARTBEAT_ANSWERS, HEARTBEATS } from './heartbeats.js';
import { IDENTITY_MESSAGES } from './identity.js';
import { readRaftMessage, writeRaftMessage } from './raft-message.js';
import { oneOf } from '../schema/one-of.js';
import { SESSION_MESSAGES } from './session.js';
import { SNAPSHOT_ANSWER, SNAPSHOT_CHUNK } from './snapshot-message.js';
import type { PlacementMessage } from '../../messages/placement-messages.js';
import { PLACEMENT_MESSAGES } from './placement.js';
import { ImpossibleState } from '../../machine/assert.js';

/** The bytes of one message. Equal messages give equal bytes. */
export function encodeNodeMessage(message: NodeMessage): Uint8Array {
  return encoded(message, writeNodeMessage);
}

/** The message that the bytes hold, or why they hold none; never throws. */
export function decodeNodeMessage(bytes: Uint8Array): Decoded<NodeMessage> {
  return decoded(bytes, 'a message', readNodeMessage);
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
  return encoded(messages, writeFrame);
}

/** The same bytes in pieces: large values in the messages are not copied. */
export function encodeFramePieces(messages: readonly NodeMessage[]): readonly Uint8Array[] {
  return encodedPieces(messages, writeFrame);
}

/** The messages of a frame, or why it holds none: one bad message makes the whole frame bad. Never throws. */
export function decodeFrame(bytes: Uint8Array): Decoded<readonly NodeMessage[]> {
  return decoded(bytes, 'a frame', readFrame);
}

function writeFrame(writer: Writer, messages: readonly NodeMessage[]): void {
  for (const message of messages) writeNested(writer, 10, message, writeNodeMessage);
}

function readFrame(reader: Reader): readonly NodeMessage[] {
  const messages: NodeMessage[] = [];
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === 10) messages.push(readNested(reader, readNodeMessage));
    else skipField(reader, tag);
  }
  return messages;
}

function writeNodeMessage(writer: Writer, message: NodeMessage): void {
  if (message.type === 'Heartbeats') return writeNested(writer, 322, message, HEARTBEATS.write);
  if (message.type === 'HeartbeatAnswers') return writeNested(writer, 330, message, HEARTBEAT_ANSWERS.write);
  if ('group' in message) writeUnsigned(writer, 8, message.group);
  switch (message.type) {
    case 'Group':
      writeRaftMessage(writer, message.message);
      if (message.clock !== undefined) writeNested(writer, 562, message.clock, CLOCK.write);
      return;
    case 'Forward':
      writeNested(writer, 98, message, writeForward);
      return;
    case 'ForwardAnswer':
      writeNested(writer, 106, message, writeForwardAnswer);
      return;
    case 'SnapshotChunk':
      writeNested(writer, 242, message, SNAPSHOT_CHUNK.write);
      return;
    case 'SnapshotAnswer':
      writeNested(writer, 250, message, SNAPSHOT_ANSWER.write);
      return;
    case 'MemberMessage':
      writeNested(writer, 666, message, writeMemberMessage);
      return;
    case 'ThreadPost':
      throw new ImpossibleState('a post between threads is sent to another node');
    default:
      OF_NODES.write(writer, message);
  }
}

/** What is about no group. */
const OF_NODES = oneOf<ClusterMessage | SessionMessage | IdentityMessage | PlacementMessage>({
  ...CLUSTER_MESSAGES,
  ...SESSION_MESSAGES,
  ...IDENTITY_MESSAGES,
  ...PLACEMENT_MESSAGES,
});

/** A message without its group. */
type Body =
  | SpokenMessage
  | Omit<Forward, 'group'>
  | Omit<ForwardAnswer, 'group'>
  | Omit<SnapshotChunk, 'group'>
  | Omit<SnapshotAnswer, 'group'>
  | Heartbeats
  | HeartbeatAnswers
  | ClusterMessage
  | SessionMessage
  | IdentityMessage
  | PlacementMessage
  | MemberMessage;

/** @param isWithin another message, which none that holds a message itself may be. */
function readNodeMessage(reader: Reader, isWithin = false): NodeMessage {
  let group = 0;
  let body: Body | undefined;
  let clock: ClockReading | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        group = readUnsigned(reader, 'NodeMessage.group');
        break;
      case 98:
        body = readNested(reader, readForward);
        break;
      case 106:
        body = readNested(reader, readForwardAnswer);
        break;
      case 242:
        body = readNested(reader, SNAPSHOT_CHUNK.read);
        break;
      case 250:
        body = readNested(reader, SNAPSHOT_ANSWER.read);
        break;
      case 322:
        body = readNested(reader, HEARTBEATS.read);
        break;
      case 330:
        body = readNested(reader, HEARTBEAT_ANSWERS.read);
        break;
      case 562:
        clock = readNested(reader, CLOCK.read);
        break;
      case 666:
        if (isWithin) malformed(reader, 'MemberMessage.message is a MemberMessage');
        body = readNested(reader, readMemberMessage);
        break;
      default: {
        const message = tag < 400 ? readRaftMessage(reader, tag) : OF_NODES.read(reader, tag);
        if (message === undefined) skipField(reader, tag);
        else body = message;
      }
    }
  }
  if (body === undefined) malformed(reader, 'NodeMessage holds no message that this version knows');
  if (body.type === 'Heartbeats' || body.type === 'HeartbeatAnswers') {
    if (group !== 0)
      malformed(reader, `NodeMessage.group is ${group} in a message that is about no one group`);
    return body;
  }
  const message = inGroup(group as GroupId, body);
  return clock === undefined || message.type !== 'Group' ? message : { ...message, clock };
}

const UPGRADES: readonly MemberMessage['upgrade'][] = [undefined, 'finalized', 'recorded'];

function writeMemberMessage(
  writer: Writer,
  { from, to, message, upgrade, clusterVersion = 0 }: MemberMessage,
): void {
  writeUnsigned(writer, 8, from);
  writeUnsigned(writer, 16, to);
  writeNested(writer, 26, message, writeNodeMessage);
  writeUnsigned(writer, 32, UPGRADES.indexOf(upgrade));
  writeUnsigned(writer, 40, clusterVersion);
}

function readMemberMessage(reader: Reader): MemberMessage {
  let from = 0;
  let to = 0;
  let message: NodeMessage | undefined;
  let place = 0;
  let clusterVersion = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === 8) from = readUnsigned(reader, 'MemberMessage.from');
    else if (tag === 16) to = readUnsigned(reader, 'MemberMessage.to');
    else if (tag === 26) message = readNested(reader, (inner) => readNodeMessage(inner, true));
    else if (tag === 32) place = readUnsigned(reader, 'MemberMessage.upgrade');
    else if (tag === 40) clusterVersion = readUnsigned(reader, 'MemberMessage.cluster_version');
    else skipField(reader, tag);
  }
  positive(reader, from, 'MemberMessage.from');
  positive(reader, to, 'MemberMessage.to');
  if (message === undefined) malformed(reader, 'MemberMessage.message is missing');
  if (place >= UPGRADES.length) malformed(reader, `MemberMessage.upgrade ${place} is unknown`);
  const upgrade = UPGRADES[place];
  const mail: MemberMessage = { type: 'MemberMessage', from: from as NodeId, to: to as NodeId, message };
  if (upgrade !== undefined) Object.assign(mail, { upgrade });
  return clusterVersion === 0 ? mail : Object.assign(mail, { clusterVersion });
}

function inGroup(group: GroupId, body: Exclude<Body, Heartbeats | HeartbeatAnswers>): NodeMessage {
  switch (body.type) {
    case 'Forward': {
      const { type, requestId, basis, operation, within } = body;
      const forward = { type, group, requestId, basis, operation };
      return within === undefined ? forward : { ...forward, within };
    }
    case 'ForwardAnswer':
      return { type: 'ForwardAnswer', group, requestId: body.requestId, result: body.result };
    case 'SnapshotChunk': {
      const { type, term, index, snapshotTerm, config, number, bytes, digest, last, values } = body;
      const chunk = { type, group, term, index, snapshotTerm, config, number, bytes, digest, last };
      return values === undefined ? chunk : { ...chunk, values };
    }
    case 'SnapshotAnswer': {
      const { type, term, index, snapshotTerm, chunks, asked, busy } = body;
      return { type, group, term, index, snapshotTerm, chunks, asked, busy };
    }
    case 'RosterAsk':
    case 'RosterNews':
    case 'SurveyAsk':
    case 'SurveyAnswer':
    case 'AdminForward':
    case 'AdminForwarded':
    case 'SessionForward':
    case 'SessionForwarded':
    case 'WaitProbe':
    case 'Condemn':
    case 'IdentityAsk':
    case 'IdentityAnswer':
    case 'ProgressNote':
    case 'RouteAsk':
    case 'RouteAnswer':
    case 'LoadAsk':
    case 'LoadReport':
    case 'MemberMessage':
      return body;
    default:
      return { type: 'Group', group, message: body };
  }
}
