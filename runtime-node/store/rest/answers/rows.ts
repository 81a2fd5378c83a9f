/** Answers of many rows as JSON: batches, and reads by prefix. */

import { KeyValueCode, type PageItem } from '../../../../core/operations/key-value-command.js';
import type { Json } from '../../../service/http/json-pieces.js';
import { knowsNothing, type BatchDone, type RowDone } from '../../service/calls/batch.js';
import type { MirrorPageDone } from '../../service/calls/mirror-page.js';
import type { RowsDone } from '../../service/calls/range.js';
import { NO_TIME, reasonJson, retryJson, routeJson, timeJson } from './json.js';
import { joinJson, listJson, valueJson } from './parts.js';
import { wasNotExecuted, withUnknownOutcome } from '../../../../core/operations/unknown-outcome.js';

export type BatchKind = 'Set' | 'Delete' | 'Get' | 'Exists';

/** The top-level code in the answer to a batch that was executed, whatever the outcomes of its rows. */
const ENVELOPE_CODES: Readonly<Record<BatchKind, KeyValueCode>> = {
  Set: KeyValueCode.set,
  Delete: KeyValueCode.deleted,
  Get: KeyValueCode.got,
  Exists: KeyValueCode.got,
};

/** @param elapsedMs the time since the batch was accepted. */
export function batchJson(kind: BatchKind, done: BatchDone, elapsedMs: number): Json {
  if (knowsNothing(done)) return retryJson(KeyValueCode.mustRetry, reasonForAll(kind, done));
  const code = done.isRefused ? KeyValueCode.invalidInput : ENVELOPE_CODES[kind];
  const servedFrom = kind === 'Get' || kind === 'Exists' ? ',"servedFrom":null' : '';
  return joinJson(
    `{"type":${code}${servedFrom},"items":[`,
    listJson(done.rows, (row) => rowJson(kind, row)),
    `],"timeElapsedMs":${elapsedMs},"routes":[${done.routes.map(routeJson).join(',')}]}`,
  );
}

/**
 * The reason in the answer to a batch that must be retried as a whole. If any write may have taken effect, the reason says that
 * the outcome is unknown.
 */
function reasonForAll(kind: BatchKind, { rows }: BatchDone): string | undefined {
  const isWrite = kind === 'Set' || kind === 'Delete';
  const unknown = isWrite ? rows.find(({ answer }) => !wasNotExecuted(answer)) : undefined;
  return unknown === undefined
    ? rows[0]?.answer.reason
    : withUnknownOutcome(unknown.answer.reason ?? 'a write got no answer');
}

function rowJson(kind: BatchKind, { key, durability, answer, routeIndex }: RowDone): Json {
  const { code, value, revision, lastModified, reason } = answer;
  const isRead = kind === 'Get' || kind === 'Exists';
  const begin = `${isRead ? '{' : '{"servedFrom":null,'}"key":${JSON.stringify(key)},"type":${code}`;
  const end =
    `,"revision":${revision},"lastModified":${timeJson(lastModified)},"durability":${durability},` +
    `"routeIndex":${routeIndex}` +
    (kind === 'Set' ? `,"holderTransactionId":${NO_TIME}` : '') +
    `${reasonJson(reason)}}`;
  return isRead ? joinJson(`${begin},"value":`, valueJson(value), end) : begin + end;
}

/** The answer with the keys of a prefix. */
export function rowsJson({ code, reason, items }: RowsDone): Json {
  if (code === KeyValueCode.mustRetry) return retryJson(code, reason);
  return joinJson(`{"servedFrom":null,"type":${code},"items":[`, itemsJson(items), `]${reasonJson(reason)}}`);
}

/** One page of a range. */
export function pageJson({ code, reason, items, nextCursor, hasMore }: RowsDone): Json {
  if (code === KeyValueCode.mustRetry) return retryJson(code, reason);
  return joinJson(
    `{"servedFrom":null,"type":${code},"items":[`,
    itemsJson(items),
    `],"nextCursor":${JSON.stringify(nextCursor)},"hasMore":${hasMore}${reasonJson(reason)}}`,
  );
}

export function mirrorPageJson({ code, reason, items, nextCursor, at }: MirrorPageDone): Json {
  if (code === KeyValueCode.mustRetry) return retryJson(code, reason);
  return joinJson(
    `{"type":${code},"items":[`,
    itemsJson(items),
    `],"nextCursor":${JSON.stringify(nextCursor)},"timestamp":${at ? timeJson(at) : NO_TIME}${reasonJson(reason)}}`,
  );
}

function itemsJson(items: readonly PageItem[]): Json {
  return listJson(items, ({ key, value, revision, lastModified }) =>
    joinJson(
      `{"key":${JSON.stringify(key)},"value":`,
      valueJson(value),
      `,"revision":${revision},"lastModified":${timeJson(lastModified)}}`,
    ),
  );
}
