/**
 * Describes an answer of the store's REST API, such as `locked, token 3`. A packet is shown without its request, so the fields of an
 * answer tell which table has its code.
 */

import { COMMIT_REFUSALS } from '../../../core/machine/commit-refusal.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { CHANGE_KINDS, FRAME_NUMBERS, LagReason, WatchCode } from '../../../core/watches/frames.js';
import { atMost } from '../../story/rows.js';
import {
  fieldsIn,
  itemsIn,
  nameOfCode,
  numberIn,
  parseFields,
  showBytes,
  showField,
  showList,
  showTimestamp,
  type Fields,
} from './api-fields.js';

const MAX_LINES = 6;
const MAX_REASON_CHARS = 200;
const EVENT_DATA = 'data: ';
const KEY_CODES = { ...KeyValueCode, limitReached: HoldCode.limitReached };

/** Undefined unless the body is the answer to a call, or has whole lines of the answer to joined calls or to a watch. */
export function describeAnswer(body: string): string | undefined {
  const lines = body.split('\n').filter((line) => line !== '' && !line.startsWith('id:'));
  const words = lines.map(describeLine);
  if (words.length === 0 || words.includes(undefined)) return undefined;
  return atMost(words as readonly string[], MAX_LINES, 'answers').join('; ');
}

function describeLine(line: string): string | undefined {
  if (line === ':') return 'watch: keep-alive';
  const isEvent = line.startsWith(EVENT_DATA);
  const fields = parseFields(isEvent ? line.slice(EVENT_DATA.length) : line);
  if (fields === undefined) return undefined;
  if (isEvent) return 'frame' in fields ? `watch: ${frameOf(fields)}` : undefined;
  const { call, status, body } = fields;
  if (typeof call !== 'number') return resultOf(fields);
  return `#${call + 1} ${resultOf(fieldsIn(body) ?? {}) ?? `HTTP ${showField(status)}`}`;
}

function resultOf(answer: Fields): string | undefined {
  const { type: code, reason } = answer;
  if (typeof code !== 'number') return undefined;
  const words = partsOf(answer, code).filter((part) => part !== undefined);
  const why = typeof reason === 'string' && reason !== '' ? `: ${showField(reason, MAX_REASON_CHARS)}` : '';
  return words.join(', ') + why;
}

function partsOf(answer: Fields, code: number): readonly (string | undefined)[] {
  const named = (codes: Readonly<Record<string, number>>): string =>
    nameOfCode(codes, code) ?? nameOfCode(SessionCode, code) ?? `code ${code}`;
  if ('fencingToken' in answer) {
    const { fencingToken, owner } = answer;
    const isHeld = code === LockCode.locked || code === LockCode.extended || code === LockCode.got;
    const holder = typeof owner === 'string' ? `owner ${showBytes(owner)}` : undefined;
    return [named(LockCode), isHeld ? `token ${showField(fencingToken)}` : undefined, holder];
  }
  // An answer that asks for a retry has only its code. Sequences have their own code for that.
  if ('sequence' in answer || (code === SequenceCode.mustRetry && !('holderTransactionId' in answer)))
    return [named(SequenceCode), sequenceOf(answer)];
  if ('values' in answer) {
    const values = itemsIn(answer['values']).map((entry) => showBytes(entry['value']));
    const isDone = code < ScriptCode.errored || code === ScriptCode.doesNotExist;
    return [isDone ? `returns ${showList(values)}` : named(ScriptCode)];
  }
  if ('items' in answer) {
    const rows = showList(itemsIn(answer['items']).map(rowOf));
    return [
      code < KeyValueCode.errored ? rows : named(KEY_CODES),
      answer['hasMore'] === true ? 'and more' : undefined,
    ];
  }
  const session = showTimestamp(answer['transactionId']);
  if (session !== undefined) return [`session ${session}`];
  if ('recordAnchorKey' in answer || 'holderTransactionId' in answer) {
    const [holder, read] = [showTimestamp(answer['holderTransactionId']), fieldsIn(answer['read'])];
    const refusal = COMMIT_REFUSALS[numberIn(answer['refusal'])];
    return [
      named(SessionCode),
      refusal === 'none' ? undefined : refusal,
      holder && `held by session ${holder}`,
      read && resultOf(read),
    ];
  }
  const hold = typeof answer['holdId'] === 'string' && code === HoldCode.set;
  if (hold) return [`hold ${showField(answer['holdId'])}`];
  return [
    code === KeyValueCode.got && 'value' in answer ? showBytes(answer['value']) : named(KEY_CODES),
    revisionOf(answer),
  ];
}

function revisionOf({ type: code, revision }: Fields): string | undefined {
  const isKnown = typeof revision === 'number' && revision >= 0 && numberIn(code) < KeyValueCode.errored;
  return isKnown ? `revision ${revision}` : undefined;
}

/** A row of a listing has no code. */
function rowOf(row: Fields): string {
  const { key, value, type: code = KeyValueCode.got } = row;
  const result = code === KeyValueCode.got ? showBytes(value) : nameOfCode(KEY_CODES, code);
  return `${showField(key)}: ${result ?? `code ${showField(code)}`}`;
}

function sequenceOf({ sequence, allocation }: Fields): string | undefined {
  const { start, end, count = 0 } = fieldsIn(allocation) ?? {};
  if (count !== 0)
    return count === 1 ? `value ${showField(start)}` : `values ${showField(start)} to ${showField(end)}`;
  const record = fieldsIn(sequence);
  return record && `current value ${showField(record['currentValue'])}`;
}

function frameOf(frame: Fields): string {
  const { key, value, revision, kind, reason } = frame;
  switch (frame['frame']) {
    case FRAME_NUMBERS.Change: {
      const what = typeof value === 'string' ? ` to ${showBytes(value)}` : '';
      return `${showField(key)} ${CHANGE_KINDS[numberIn(kind)] ?? 'changed'}${what}, revision ${showField(revision)}`;
    }
    case FRAME_NUMBERS.Opened:
      return 'opened';
    case FRAME_NUMBERS.Progress:
      return `progress of partition ${showField(frame['partitionId'])}`;
    case FRAME_NUMBERS.TransactionEnd:
      return 'end of a transaction';
    case FRAME_NUMBERS.Lagged:
      return `lagged (${nameOfCode(LagReason, frame['lagReason']) ?? 'no reason'})`;
    case FRAME_NUMBERS.HistoryUnavailable:
      return 'historyUnavailable';
    case FRAME_NUMBERS.Refused:
      return `${nameOfCode(WatchCode, frame['type']) ?? 'refused'}: ${showField(reason, MAX_REASON_CHARS)}`;
    default:
      return `frame ${showField(frame['frame'])}`;
  }
}
