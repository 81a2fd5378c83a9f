/**
 * What the members of a Raft group say to each other; the message types are described in `core/raft/messages.ts`.
 *
 * Appends, heartbeats, questions for the read index and the answers to them are written by hand: they are most of what nodes say.
 */

import type { LogIndex, Term } from '../../machine/units.js';
import type { SpokenMessage } from '../../messages/node-message.js';
import type {
  Append,
  AppendRefused,
  CampaignNow,
  Entry,
  Heartbeat,
  HeartbeatAnswer,
  NotMember,
  PreVoteAnswer,
  PreVoteRequest,
  VoteAnswer,
  VoteRequest,
} from '../../raft/messages.js';
import {
  malformed,
  readNested,
  readNumbers,
  readUnsigned,
  skipField,
  writeBool,
  writeNested,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { payloadHome, readEntry, writeEntries, type PayloadHome } from '../records/log-entries.js';
import { bool, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';

const PRE_VOTE_REQUEST = message<PreVoteRequest>('PreVoteRequest', {
  type: 'PreVoteRequest',
  term: unsigned(1),
  lastIndex: unsigned(2),
  lastTerm: unsigned(3),
});

const PRE_VOTE_ANSWER = message<PreVoteAnswer>('PreVoteAnswer', {
  type: 'PreVoteAnswer',
  term: unsigned(1),
  granted: bool(2),
});

const VOTE_REQUEST = message<VoteRequest>('VoteRequest', {
  type: 'VoteRequest',
  term: unsigned(1),
  lastIndex: unsigned(2),
  lastTerm: unsigned(3),
  handedOver: bool(4),
});

const VOTE_ANSWER = message<VoteAnswer>('VoteAnswer', {
  type: 'VoteAnswer',
  term: unsigned(1),
  granted: bool(2),
});

const APPEND_REFUSED = message<AppendRefused>('AppendRefused', {
  type: 'AppendRefused',
  term: unsigned(1),
  refused: unsigned(2),
  hintIndex: unsigned(3),
  hintTerm: unsigned(4),
});

const CAMPAIGN_NOW = message<CampaignNow>('CampaignNow', { type: 'CampaignNow', term: unsigned(1) });

const NOT_MEMBER = message<NotMember>('NotMember', {
  type: 'NotMember',
  term: unsigned(1),
  index: unsigned(2),
});

/** Those that are rare. */
const RARE = oneOf<
  PreVoteRequest | PreVoteAnswer | VoteRequest | VoteAnswer | AppendRefused | CampaignNow | NotMember
>(
  {
    PreVoteRequest: [2, PRE_VOTE_REQUEST],
    PreVoteAnswer: [3, PRE_VOTE_ANSWER],
    VoteRequest: [4, VOTE_REQUEST],
    VoteAnswer: [5, VOTE_ANSWER],
    AppendRefused: [8, APPEND_REFUSED],
    CampaignNow: [14, CAMPAIGN_NOW],
    NotMember: [15, NOT_MEMBER],
  },
  (reader, read, type) => nested(reader, read, `${type}.term`),
);

/** Writes the message as field 2 … 10, 14, 15 or 20 … 22 of a `NodeMessage`: which field it is says what kind it is. */
export function writeRaftMessage(writer: Writer, message: SpokenMessage): void {
  switch (message.type) {
    case 'Append':
      writeNested(writer, 50, message, writeAppend);
      return;
    case 'AppendAccepted':
      writer.uint32(58).fork();
      writeUnsigned(writer, 8, message.term);
      writeUnsigned(writer, 16, message.index);
      writer.ldelim();
      return;
    case 'Heartbeat':
      writer.uint32(74).fork();
      writeUnsigned(writer, 8, message.term);
      writeUnsigned(writer, 16, message.commit);
      writeUnsigned(writer, 24, message.round);
      writeBool(writer, 32, message.sleep === true);
      writer.ldelim();
      return;
    case 'HeartbeatAnswer':
      writer.uint32(82).fork();
      writeUnsigned(writer, 8, message.term);
      writeUnsigned(writer, 16, message.round);
      writeBool(writer, 24, message.asleep === true);
      writer.ldelim();
      return;
    case 'ReadIndexRequest':
    case 'ReadIndexRefused':
      writer.uint32(message.type === 'ReadIndexRequest' ? 162 : 178).fork();
      writeUnsigned(writer, 8, message.term);
      writeUnsigned(writer, 16, message.batch);
      writer.ldelim();
      return;
    case 'ReadIndexAnswer':
      writer.uint32(170).fork();
      writeUnsigned(writer, 8, message.term);
      writeUnsigned(writer, 16, message.batch);
      writeUnsigned(writer, 24, message.index);
      writer.ldelim();
      return;
    default:
      RARE.write(writer, message);
  }
}

const APPEND_ACCEPTED = ['AppendAccepted.term', 'AppendAccepted.index'];
const HEARTBEAT = ['Heartbeat.term', 'Heartbeat.commit', 'Heartbeat.round', 'Heartbeat.sleep'];
const HEARTBEAT_ANSWER = ['HeartbeatAnswer.term', 'HeartbeatAnswer.round', 'HeartbeatAnswer.asleep'];
const READ_INDEX_REQUEST = ['ReadIndexRequest.term', 'ReadIndexRequest.batch'];
const READ_INDEX_ANSWER = ['ReadIndexAnswer.term', 'ReadIndexAnswer.batch', 'ReadIndexAnswer.index'];
const READ_INDEX_REFUSED = ['ReadIndexRefused.term', 'ReadIndexRefused.batch'];

/** Reads the message behind this tag of a `NodeMessage`; undefined, with nothing read, when it is not one of Raft's. */
export function readRaftMessage(reader: Reader, tag: number): SpokenMessage | undefined {
  switch (tag) {
    case 50:
      return readNested(reader, readAppend);
    case 58: {
      const [term, index] = nestedNumbers(reader, APPEND_ACCEPTED);
      return { type: 'AppendAccepted', term: term as Term, index: index as LogIndex };
    }
    case 74: {
      const [term, commit, round, sleep] = nestedNumbers(reader, HEARTBEAT);
      return heartbeatOf(term, commit, round, sleep);
    }
    case 82: {
      const [term, round, asleep] = nestedNumbers(reader, HEARTBEAT_ANSWER);
      return heartbeatAnswerOf(term, round, asleep);
    }
    case 162: {
      const [term, batch] = nestedNumbers(reader, READ_INDEX_REQUEST);
      return { type: 'ReadIndexRequest', term: term as Term, batch: batch as number };
    }
    case 170: {
      const [term, batch, index] = nestedNumbers(reader, READ_INDEX_ANSWER);
      return {
        type: 'ReadIndexAnswer',
        term: term as Term,
        batch: batch as number,
        index: index as LogIndex,
      };
    }
    case 178: {
      const [term, batch] = nestedNumbers(reader, READ_INDEX_REFUSED);
      return { type: 'ReadIndexRefused', term: term as Term, batch: batch as number };
    }
    default:
      return RARE.read(reader, tag);
  }
}

/** The parts are as `readNumbers` gives them. */
export function heartbeatOf(term = 0, commit = 0, round = 0, sleep = 0): Heartbeat {
  const heartbeat = { type: 'Heartbeat', term: term as Term, commit: commit as LogIndex, round } as const;
  return sleep === 0 ? heartbeat : { ...heartbeat, sleep: true };
}

export function heartbeatAnswerOf(term = 0, round = 0, asleep = 0): HeartbeatAnswer {
  const answer = { type: 'HeartbeatAnswer', term: term as Term, round } as const;
  return asleep === 0 ? answer : { ...answer, asleep: true };
}

export function nestedNumbers(reader: Reader, names: readonly string[]): readonly number[] {
  return nested(reader, (numbers) => readNumbers(numbers, names), names[0] as string);
}

/** Reads a message within a message; `first` is the name of its first field. */
function nested<T>(reader: Reader, read: (reader: Reader) => T, first: string): T {
  const outerEnd = reader.len;
  const end = reader.size() + reader.pos;
  if (end > outerEnd) malformed(reader, `the message of ${first} does not fit into what is left`);
  reader.len = end;
  const value = read(reader);
  reader.len = outerEnd;
  return value;
}

function writeAppend(writer: Writer, message: Append): void {
  writeUnsigned(writer, 8, message.term);
  writeUnsigned(writer, 16, message.previousIndex);
  writeUnsigned(writer, 24, message.previousTerm);
  writeEntries(writer, 34, message.entries);
  writeUnsigned(writer, 40, message.commit);
}

function readAppend(reader: Reader): Append {
  const start = reader.pos;
  let home: PayloadHome | undefined;
  let term = 0;
  let previousIndex = 0;
  let previousTerm = 0;
  const entries: Entry[] = [];
  let commit = 0;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        term = readUnsigned(reader, 'Append.term');
        break;
      case 16:
        previousIndex = readUnsigned(reader, 'Append.previous_index');
        break;
      case 24:
        previousTerm = readUnsigned(reader, 'Append.previous_term');
        break;
      case 34:
        home ??= payloadHome(reader, start);
        entries.push(readEntry(reader, home));
        break;
      case 40:
        commit = readUnsigned(reader, 'Append.commit');
        break;
      default:
        skipField(reader, tag);
    }
  }
  if (!Number.isSafeInteger(previousIndex + entries.length)) {
    malformed(
      reader,
      `Append has ${entries.length} entries after index ${previousIndex}, which passes 2^53 - 1`,
    );
  }
  return {
    type: 'Append',
    term: term as Term,
    previousIndex: previousIndex as LogIndex,
    previousTerm: previousTerm as Term,
    entries,
    commit: commit as LogIndex,
  };
}
