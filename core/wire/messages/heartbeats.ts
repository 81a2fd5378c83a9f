/** The heartbeats of many groups in one message, and the answers to them. Written by hand: they go on all the time. */

import type { ClockReading } from '../../clock/cluster-time.js';
import type { GroupId } from '../../machine/units.js';
import type {
  Beat,
  GroupHeartbeat,
  GroupHeartbeatAnswer,
  HeartbeatAnswers,
  Heartbeats,
} from '../../messages/node-message.js';
import {
  malformed,
  readNested,
  readUnsigned,
  skipField,
  writeBool,
  writeNested,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { CLOCK } from './clock.js';
import type { Codec } from '../schema/field.js';
import { heartbeatAnswerOf, heartbeatOf, nestedNumbers } from './raft-message.js';

export const HEARTBEATS: Codec<Heartbeats> = { write: writeHeartbeats, read: readHeartbeats };

function writeHeartbeats(writer: Writer, { items, beat, clock }: Heartbeats): void {
  for (const item of items) writeNested(writer, 10, item, writeHeartbeat);
  if (beat !== undefined) writeNested(writer, 18, beat, writeBeat);
  if (clock !== undefined) writeNested(writer, 26, clock, CLOCK.write);
}

function writeHeartbeat(writer: Writer, { group, message }: GroupHeartbeat): void {
  writeUnsigned(writer, 8, group);
  writeUnsigned(writer, 16, message.term);
  writeUnsigned(writer, 24, message.commit);
  writeUnsigned(writer, 32, message.round);
  writeBool(writer, 40, message.sleep === true);
}

function writeBeat(writer: Writer, { covers, listed }: Beat): void {
  writeUnsigned(writer, 8, covers.count);
  writeUnsigned(writer, 16, covers.sum);
  writeBool(writer, 24, listed);
}

const HEARTBEAT = [
  'GroupHeartbeat.group',
  'GroupHeartbeat.term',
  'GroupHeartbeat.commit',
  'GroupHeartbeat.round',
  'GroupHeartbeat.sleep',
];
const BEAT = ['Beat.count', 'Beat.sum', 'Beat.listed'];

function readHeartbeats(reader: Reader): Heartbeats {
  const items: GroupHeartbeat[] = [];
  let beat: Beat | undefined;
  let clock: ClockReading | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const [group, term, commit, round, sleep] = nestedNumbers(reader, HEARTBEAT);
        items.push({ group: group as GroupId, message: heartbeatOf(term, commit, round, sleep) });
        break;
      }
      case 18:
        beat = readBeat(reader);
        break;
      case 26:
        clock = readNested(reader, CLOCK.read);
        break;
      default:
        skipField(reader, tag);
    }
  }
  const heartbeats: Heartbeats = { type: 'Heartbeats', items, beat };
  return clock === undefined ? heartbeats : { ...heartbeats, clock };
}

function readBeat(reader: Reader): Beat {
  const [count = 0, sum = 0, listed = 0] = nestedNumbers(reader, BEAT);
  if (sum > 0xffff_ffff) malformed(reader, 'Beat.sum has more than 32 bits');
  return { covers: { count, sum }, listed: listed !== 0 };
}

export const HEARTBEAT_ANSWERS: Codec<HeartbeatAnswers> = {
  write: writeHeartbeatAnswers,
  read: readHeartbeatAnswers,
};

function writeHeartbeatAnswers(writer: Writer, { items, agrees, clock }: HeartbeatAnswers): void {
  for (const item of items) writeNested(writer, 10, item, writeHeartbeatAnswer);
  if (agrees !== undefined) writer.uint32(16).bool(agrees);
  if (clock !== undefined) writeNested(writer, 26, clock, CLOCK.write);
}

function writeHeartbeatAnswer(writer: Writer, { group, message }: GroupHeartbeatAnswer): void {
  writeUnsigned(writer, 8, group);
  writeUnsigned(writer, 16, message.term);
  writeUnsigned(writer, 24, message.round);
  writeBool(writer, 32, message.asleep === true);
}

const ANSWER = [
  'GroupHeartbeatAnswer.group',
  'GroupHeartbeatAnswer.term',
  'GroupHeartbeatAnswer.round',
  'GroupHeartbeatAnswer.asleep',
];

function readHeartbeatAnswers(reader: Reader): HeartbeatAnswers {
  const items: GroupHeartbeatAnswer[] = [];
  let agrees: boolean | undefined;
  let clock: ClockReading | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const [group, term, round, asleep] = nestedNumbers(reader, ANSWER);
        items.push({ group: group as GroupId, message: heartbeatAnswerOf(term, round, asleep) });
        break;
      }
      case 16:
        agrees = readUnsigned(reader, 'HeartbeatAnswers.agrees') !== 0;
        break;
      case 26:
        clock = readNested(reader, CLOCK.read);
        break;
      default:
        skipField(reader, tag);
    }
  }
  const answers: HeartbeatAnswers = { type: 'HeartbeatAnswers', items, agrees };
  return clock === undefined ? answers : { ...answers, clock };
}
