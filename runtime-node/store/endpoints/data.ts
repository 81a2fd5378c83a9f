/** The endpoints for keys, locks, sequences, holds and transactions. Worker threads use them too, so this file loads no server. */

import { randomUUID } from 'node:crypto';

import { nameIn } from '../../../core/operations/operation-table.js';
import type { SessionAnswer } from '../../../core/transactions/calls.js';
import type { Json } from '../../service/http/json-pieces.js';
import type { RouteTable } from '../../service/security/routes.js';
import * as messages from '../grpc/messages/data.js';
import type { Message } from '../grpc/messages/reader.js';
import {
  codeMessage,
  endMessage,
  runMessage,
  sessionLockMessage,
  startMessage,
} from '../grpc/messages/session.js';
import { historyHoldsMessage } from '../grpc/messages/watch.js';
import { acquiredHoldJson, floorJson, releasedHoldJson, renewedHoldJson } from '../rest/answers/hold.js';
import { existsJson, getJson, writeJson } from '../rest/answers/key-value.js';
import { lockInfoJson, lockJson } from '../rest/answers/lock.js';
import { batchJson, mirrorPageJson, pageJson, rowsJson, type BatchKind } from '../rest/answers/rows.js';
import { allocationJson, sequenceJson, sequenceRecordJson } from '../rest/answers/sequence.js';
import {
  commitJson,
  keyLockJson,
  rollbackJson,
  runJson,
  sessionLockJson,
  startJson,
} from '../rest/answers/session.js';
import { historyHoldsJson } from '../rest/answers/watch.js';
import { doBatch, type BatchDone } from '../service/calls/batch.js';
import { callKeyLock } from '../service/calls/key-lock.js';
import { ask } from '../service/calls/operation.js';
import { admitRead, doBucket, doRange, doScanAll, type RowsDone } from '../service/calls/range.js';
import { callScript, callSession } from '../service/calls/session.js';
import { callMirrorPage } from '../service/calls/mirror-page.js';
import { callHistoryHolds } from '../service/calls/watch.js';
import type { RequestReader } from '../service/request-reader.js';
import * as batches from '../service/requests/batch.js';
import { readAskEntity } from '../service/requests/entity.js';
import * as holds from '../service/requests/hold.js';
import * as keys from '../service/requests/key-value.js';
import * as locks from '../service/requests/lock.js';
import { readBucket, readGrpcRange, readRange, type ParsedRange } from '../service/requests/range.js';
import { operationIn, type ParsedRequest } from '../service/requests/request.js';
import * as sequences from '../service/requests/sequence.js';
import * as sessions from '../service/requests/session.js';
import { data, point, restData, type Endpoint } from './endpoint.js';

const readJsonStart = sessions.readStart(sessions.jsonPriority('background'), sessions.JSON_YIELD);
const readGrpcStart = sessions.readStart(sessions.grpcPriority, sessions.GRPC_YIELD);

export const DATA_ENDPOINTS: RouteTable<Endpoint> = {
  'POST /v1/kv/try-set': {
    grpc: '/KeyValuer/TrySetKeyValue',
    batch: [1, 'TrySetKeyValue'],
    ...point('Set', keys.readSet, writeJson, messages.writeMessage),
  },
  'POST /v1/kv/try-extend': {
    grpc: '/KeyValuer/TryExtendKeyValue',
    batch: [3, 'TryExtendKeyValue'],
    ...point('Extend', keys.readExtend, writeJson, messages.writeMessage),
  },
  'POST /v1/kv/try-delete': {
    grpc: '/KeyValuer/TryDeleteKeyValue',
    batch: [4, 'TryDeleteKeyValue'],
    ...point('Delete', keys.readDelete, writeJson, messages.writeMessage),
  },
  'POST /v1/kv/try-get': {
    grpc: '/KeyValuer/TryGetKeyValue',
    batch: [5, 'TryGetKeyValue'],
    ...point('Get', keys.readGet, getJson, messages.getMessage),
  },
  'POST /v1/kv/try-exists': {
    grpc: '/KeyValuer/TryExistsKeyValue',
    batch: [6, 'TryExistsKeyValue'],
    ...point('Exists', keys.readExists, existsJson, messages.existsMessage),
  },
  'POST /v1/kv/try-set-many': {
    grpc: '/KeyValuer/TrySetManyKeyValue',
    batch: [2, 'TrySetManyKeyValue'],
    ...many('Set', batches.readSetMany, messages.writesMessage),
  },
  'POST /v1/kv/try-delete-many': {
    grpc: '/KeyValuer/TryDeleteManyKeyValue',
    batch: [14, 'TryDeleteManyKeyValue'],
    ...many('Delete', batches.readDeleteMany, messages.writesMessage),
  },
  'POST /v1/kv/try-get-many': {
    grpc: '/KeyValuer/TryGetManyValues',
    ...many('Get', batches.readGetMany, messages.readsMessage),
  },
  'POST /v1/kv/try-exists-many': {
    grpc: '/KeyValuer/TryExistsManyValues',
    ...many('Exists', batches.readExistsMany, messages.readsMessage),
  },
  'POST /v1/kv/get-by-range': {
    grpc: '/KeyValuer/GetByRange',
    ...scan(doRange, readRange, pageJson, messages.pageMessage, readGrpcRange),
  },
  'POST /v1/kv/get-by-bucket': {
    grpc: '/KeyValuer/GetByBucket',
    batch: [9, 'GetByBucket'],
    ...scan(doBucket, readBucket, rowsJson, messages.rowsMessage),
  },
  'POST /v1/kv/scan-all-by-prefix': {
    grpc: '/KeyValuer/ScanAllByPrefix',
    batch: [10, 'ScanByPrefix'],
    ...scan(doScanAll, readBucket, rowsJson, messages.rowsMessage),
  },
  'POST /v1/kv/mirror-page': { ...restData(callMirrorPage, mirrorPageJson), operation: 'Scan' },
  'POST /v1/entities/ask': point('AskEntity', readAskEntity, getJson),

  'POST /v1/locks/try-lock': {
    grpc: '/Locker/TryLock',
    batch: [1, 'TryLock'],
    ...point('AcquireLock', locks.readAcquire, lockJson, messages.lockMessage),
  },
  'POST /v1/locks/try-extend': {
    grpc: '/Locker/TryExtendLock',
    batch: [2, 'ExtendLock'],
    ...point('ExtendLock', locks.readExtendLock, lockJson, messages.lockMessage),
  },
  'POST /v1/locks/try-unlock': {
    grpc: '/Locker/Unlock',
    batch: [3, 'Unlock'],
    ...point('ReleaseLock', locks.readRelease, lockJson, messages.unlockMessage),
  },
  'POST /v1/locks/get-info': {
    grpc: '/Locker/GetLock',
    batch: [4, 'GetLock'],
    ...point('GetLock', locks.readGetLock, lockInfoJson, messages.lockInfoMessage),
  },

  'POST /v1/sequences/create': {
    grpc: '/Sequencer/CreateSequence',
    ...point('CreateSequence', sequences.readCreate, sequenceJson, messages.sequenceMessage),
  },
  'POST /v1/sequences/update': {
    grpc: '/Sequencer/UpdateSequence',
    ...point('UpdateSequence', sequences.readUpdate, sequenceJson, messages.sequenceMessage),
  },
  'POST /v1/sequences/delete': {
    grpc: '/Sequencer/DeleteSequence',
    ...point('DeleteSequence', sequences.readDeleteSequence, sequenceJson, messages.sequenceMessage),
  },
  'POST /v1/sequences/get': {
    grpc: '/Sequencer/GetSequence',
    ...point('GetSequence', sequences.readGetSequence, sequenceRecordJson, messages.sequenceRecordMessage),
  },
  'POST /v1/sequences/next': { grpc: '/Sequencer/NextSequenceValue', ...allocation(sequences.readNext) },
  'POST /v1/sequences/reserve': {
    grpc: '/Sequencer/ReserveSequenceRange',
    ...allocation(sequences.readReserve),
  },

  'POST /v1/kv/snapshot-hold/acquire': {
    grpc: '/KeyValuer/AcquireSnapshotHold',
    ...point('AcquireHold', holds.readAcquireHold, acquiredHoldJson, messages.acquiredHoldMessage),
  },
  'POST /v1/kv/snapshot-hold/renew': {
    grpc: '/KeyValuer/RenewSnapshotHold',
    ...point('RenewHold', holds.readRenewHold, renewedHoldJson, messages.renewedHoldMessage),
  },
  'POST /v1/kv/snapshot-hold/release': {
    grpc: '/KeyValuer/ReleaseSnapshotHold',
    ...point('ReleaseHold', holds.readReleaseHold, releasedHoldJson, messages.releasedHoldMessage),
  },
  'GET /v1/kv/snapshot-floor': {
    grpc: '/KeyValuer/GetSnapshotFloor',
    ...point('GetFloor', holds.readGetFloor, floorJson, messages.floorMessage),
    rest:
      ({ backendOf, send }) =>
      async (request, reply) =>
        send(reply, floorJson(await ask(backendOf(request), holds.readGetFloor()))),
  },
  'POST /v1/kv/history-holds': {
    grpc: '/KeyValuer/HistoryHold',
    ...data(callHistoryHolds, historyHoldsJson, historyHoldsMessage),
  },

  'POST /v1/kv/try-execute-tx-script': {
    grpc: '/KeyValuer/TryExecuteTransactionScript',
    batch: [7, 'TryExecuteTransactionScript'],
    ...script(),
  },
  'POST /v1/kv/start-tx-session': {
    grpc: '/KeyValuer/StartTransaction',
    batch: [11, 'StartTransaction'],
    ...session(readJsonStart, startJson, startMessage, readGrpcStart),
  },
  'POST /v1/kv/commit-tx-session': {
    grpc: '/KeyValuer/CommitTransaction',
    batch: [12, 'CommitTransaction'],
    ...session(sessions.readCommit, commitJson, endMessage),
  },
  'POST /v1/kv/rollback-tx-session': {
    grpc: '/KeyValuer/RollbackTransaction',
    batch: [13, 'RollbackTransaction'],
    ...session(sessions.readRollback, rollbackJson, codeMessage),
  },
  'POST /v1/kv/try-acquire-exclusive-lock': {
    grpc: '/KeyValuer/TryAcquireExclusiveLock',
    batch: [8, 'TryAcquireExclusiveLock'],
    ...data(callKeyLock, keyLockJson, sessionLockMessage, (backend, request) =>
      callSession(backend, sessions.readKeyLock(request)),
    ),
  },
  'POST /v1/kv/try-acquire-prefix-lock': {
    grpc: '/KeyValuer/TryAcquireExclusivePrefixLock',
    ...session(sessions.readPrefixLock, sessionLockJson, sessionLockMessage),
  },
  'POST /v1/kv/try-release-prefix-lock': {
    grpc: '/KeyValuer/TryReleaseExclusivePrefixLock',
    ...session(sessions.readPrefixUnlock(randomUUID), sessionLockJson, codeMessage),
  },
  'POST /v1/kv/try-acquire-range-lock': {
    grpc: '/KeyValuer/TryAcquireExclusiveRangeLock',
    ...session(sessions.readRangeLock, sessionLockJson, sessionLockMessage),
  },
  'POST /v1/kv/try-release-range-lock': {
    grpc: '/KeyValuer/TryReleaseExclusiveRangeLock',
    ...session(sessions.readRangeUnlock(randomUUID), sessionLockJson, codeMessage),
  },
};

/**
 * The rows of a scan exceed a limit. Kahuna's clients read no reason in the gRPC message for rows, so a unary call reports this
 * error in its status, and a batch stream as `invalidInput`.
 */
export class AnswerTooLarge extends Error {
  override readonly name = 'AnswerTooLarge';
}

type Read<Parsed> = (request: RequestReader) => Parsed;

function many(
  operation: BatchKind,
  read: Read<batches.ParsedBatch>,
  message: (done: BatchDone, elapsedMs: number) => Message,
): Endpoint {
  const handlers = data(
    (backend, request, isWanted) => doBatch(backend, read(request), isWanted),
    (done, elapsedMs) => batchJson(operation, done, elapsedMs),
    message,
  );
  return { ...handlers, operation, onFailure: 'retryEachRow' };
}

function scan(
  run: typeof doRange,
  read: Read<ParsedRange>,
  json: (done: RowsDone) => Json,
  message: (done: RowsDone) => Message,
  readGrpc: Read<ParsedRange> = read,
): Endpoint {
  const handlers = data(
    (backend, request, isWanted) => admitRead(run, backend, read(request), isWanted),
    json,
    (done) => {
      if (done.isTooLarge === true) throw new AnswerTooLarge(done.reason);
      return message(done);
    },
    (backend, request, isWanted) => admitRead(run, backend, readGrpc(request), isWanted),
  );
  return { ...handlers, operation: 'Scan' };
}

/**
 * An endpoint that takes values from a sequence. Its answer must include the sequence's name, which is taken from the request
 * because the outcome lacks it.
 */
function allocation(read: Read<ParsedRequest>): Endpoint {
  const handlers = data(
    async (backend, request) => {
      const parsed = read(request);
      return { name: nameIn(operationIn(parsed)), ...(await ask(backend, parsed)) };
    },
    (answered) => allocationJson(answered.name, answered),
    (answered, elapsedMs) => messages.allocationMessage(answered.name, answered, elapsedMs),
  );
  return { ...handlers, operation: 'ReserveSequence' };
}

function session(
  read: Read<sessions.ParsedCall>,
  json: (answer: SessionAnswer) => Json,
  message: (answer: SessionAnswer) => Message,
  readGrpc: Read<sessions.ParsedCall> = read,
): Endpoint {
  return data(
    (backend, request) => callSession(backend, read(request)),
    json,
    message,
    (backend, request) => callSession(backend, readGrpc(request)),
  );
}

function script(): Endpoint {
  const handlers = data(
    (backend, request) => callScript(backend, sessions.readJsonRun(request)),
    runJson,
    runMessage,
    (backend, request) => callScript(backend, sessions.readGrpcRun(request)),
  );
  // A failed script is answered with `errored` and not `mustRetry`, because a script that is sent again may take effect twice.
  return { ...handlers, onFailure: 'errored' };
}
