/** Watches and history holds in the fields of REST. */

import {
  CHANGE_KINDS,
  FRAME_NUMBERS,
  HOLD_REQUEST_TYPES,
  type WatchFrame,
  type WatchRequest,
} from '../../../core/watches/frames.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../core/watches/hold-plan.js';
import { asObjects, bytesIn, numberIn, reasonIn, textIn, timestampIn, timestampJson } from './rest-fields.js';
import { type Fields } from '../../service/client/json-body.js';

export function watchFields({
  scope,
  ephemeral,
  keysOnly,
  expiries,
  earlyProgress,
  capacity,
  partitions,
  resumeFrom,
  cursors,
}: WatchRequest): Fields {
  return {
    ...scopeFields(scope),
    durability: ephemeral === true ? 0 : 1,
    keysOnly,
    expiries,
    earlyProgress,
    capacity,
    partitions,
    resumeFrom: resumeFrom && timestampJson(resumeFrom),
    resumePartitions: cursors?.map(({ partition, timestamp, index, cluster }) => ({
      partitionId: partition,
      timestamp: timestampJson(timestamp),
      index,
      cluster,
    })),
  };
}

function scopeFields(scope: WatchRequest['scope']): Fields {
  if ('key' in scope) return { scopeKind: 0, scopeValue: scope.key };
  if ('prefix' in scope) return { scopeKind: 1, scopeValue: scope.prefix };
  return { scopeKind: 2, scopeValue: scope.keySpace, startKey: scope.start, endKey: scope.end };
}

/** Returns undefined for an unknown kind of frame. */
export function frameIn(fields: Fields): WatchFrame | undefined {
  const partition = numberIn(fields, 'partitionId');
  switch (fields['frame']) {
    case FRAME_NUMBERS.Change: {
      const kind = CHANGE_KINDS[numberIn(fields, 'kind')];
      if (kind === undefined) return undefined;
      return {
        type: 'Change',
        kind,
        key: textIn(fields, 'key'),
        value: bytesIn(fields, 'value'),
        revision: numberIn(fields, 'revision'),
        expires: timestampIn(fields, 'expires'),
        commitTimestamp: timestampIn(fields, 'commitTimestamp'),
        transactionId: timestampIn(fields, 'transactionId'),
        origin: textIn(fields, 'origin') || null,
        partition,
        index: numberIn(fields, 'index'),
      };
    }
    case FRAME_NUMBERS.Opened:
      return { type: 'Opened', cursors: asObjects(fields['cursors']).map(cursorIn) };
    case FRAME_NUMBERS.Progress:
      return { type: 'Progress', cursor: cursorIn(fields) };
    case FRAME_NUMBERS.TransactionEnd:
      return { type: 'TransactionEnd', partition, transactionId: timestampIn(fields, 'transactionId') };
    case FRAME_NUMBERS.Lagged:
      return {
        type: 'Lagged',
        lagReason: numberIn(fields, 'lagReason'),
        watermark: timestampIn(fields, 'timestamp'),
      };
    case FRAME_NUMBERS.HistoryUnavailable:
      return { type: 'HistoryUnavailable', partition };
    case FRAME_NUMBERS.Refused:
      return { type: 'Refused', code: numberIn(fields, 'type'), reason: textIn(fields, 'reason') };
    default:
      return undefined;
  }
}

function cursorIn(fields: Fields): WatchCursor {
  const cluster = textIn(fields, 'cluster');
  return {
    partition: numberIn(fields, 'partitionId'),
    timestamp: timestampIn(fields, 'timestamp'),
    index: numberIn(fields, 'index'),
    ...(cluster !== '' && { cluster }),
  };
}

export function holdFields(request: HistoryHoldRequest): Fields {
  return {
    operation: HOLD_REQUEST_TYPES.indexOf(request.type),
    ...('holder' in request ? { holderId: request.holder } : { holdIds: request.ids }),
    ...('partitions' in request ? { partitions: request.partitions } : {}),
    ...('leaseMs' in request
      ? { leaseMs: request.leaseMs, timestamp: timestampJson(request.timestamp) }
      : {}),
  };
}

export function holdAnswerIn(fields: Fields): HistoryHoldAnswer {
  const holds = asObjects(fields['holds']).map((hold) => ({
    id: textIn(hold, 'holdId'),
    holder: textIn(hold, 'holderId'),
    partition: numberIn(hold, 'partitionId'),
    timestamp: timestampIn(hold, 'timestamp'),
    expires: timestampIn(hold, 'leaseExpiry'),
  }));
  return { code: numberIn(fields, 'type'), holds, ...reasonIn(fields) };
}
