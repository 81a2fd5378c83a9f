/** The unary calls of the services: what each reads, does and answers (gRPC specification, sections 2 to 5). */

import { randomUUID } from 'node:crypto';

import type { SessionAnswer } from '../../../core/transactions/calls.js';
import { sequenceNameIn } from '../rest/rest.js';
import type { ApiBackend } from '../service/backend.js';
import { doBatch, type BatchDone } from '../service/calls/batch.js';
import { ask } from '../service/calls/operation.js';
import { doBucket, doRange, doScanAll, type RowsDone } from '../service/calls/range.js';
import { callScript, callSession } from '../service/calls/session.js';
import { callHistoryHolds } from '../service/calls/watch.js';
import type { RequestReader } from '../service/request-reader.js';
import { readBucket, readGrpcRange, type ParsedRange } from '../service/requests/range.js';
import { operationIn, type ParsedRequest } from '../service/requests/request.js';
import { CLUSTER_CALLS, type UnaryCall } from './cluster-calls.js';
import { KEY_CALLS } from './key-calls.js';
import { readMessage, type Message } from './message-reader.js';
import { historyHoldsMessage } from './watch-answers.js';
import * as batches from '../service/requests/batch.js';
import * as holds from '../service/requests/hold.js';
import * as sequences from '../service/requests/sequence.js';
import * as sessions from '../service/requests/session.js';
import * as answers from './answers.js';
import * as sessionAnswers from './session-answers.js';

/** By service and method; what is not here is not implemented. */
export const UNARY_CALLS: Readonly<Record<string, UnaryCall>> = {
  ...Object.fromEntries(
    Object.entries(KEY_CALLS).map(([path, { read, write }]) => [path, point(read, write)]),
  ),

  '/KeyValuer/TrySetManyKeyValue': batch(batches.readSetMany, answers.writesMessage),
  '/KeyValuer/TryDeleteManyKeyValue': batch(batches.readDeleteMany, answers.writesMessage),
  '/KeyValuer/TryGetManyValues': batch(batches.readGetMany, answers.readsMessage),
  '/KeyValuer/TryExistsManyValues': batch(batches.readExistsMany, answers.readsMessage),
  '/KeyValuer/GetByRange': range(readGrpcRange, doRange, answers.pageMessage),
  '/KeyValuer/GetByBucket': range(readBucket, doBucket, answers.rowsMessage),
  '/KeyValuer/ScanAllByPrefix': range(readBucket, doScanAll, answers.rowsMessage),

  '/KeyValuer/TryExecuteTransactionScript': async (backend, request) => {
    const elapsed = stopwatch();
    // A text that is left out is an empty one here, which is a script with a mistake in it.
    const whole = { Script: new Uint8Array(0), ...request };
    const asked = sessions.readRun(sessions.grpcPriority)(readMessage(whole));
    return sessionAnswers.runMessage(await callScript(backend, asked), elapsed());
  },
  '/KeyValuer/StartTransaction': session(
    sessions.readStart(sessions.grpcPriority, sessions.GRPC_YIELD),
    sessionAnswers.startMessage,
  ),
  '/KeyValuer/CommitTransaction': session(sessions.readCommit, sessionAnswers.endMessage),
  '/KeyValuer/RollbackTransaction': session(sessions.readRollback, sessionAnswers.codeMessage),
  '/KeyValuer/TryAcquireExclusiveLock': session(sessions.readKeyLock, sessionAnswers.sessionLockMessage),
  '/KeyValuer/TryAcquireExclusivePrefixLock': session(
    sessions.readPrefixLock,
    sessionAnswers.sessionLockMessage,
  ),
  '/KeyValuer/TryAcquireExclusiveRangeLock': session(
    sessions.readRangeLock,
    sessionAnswers.sessionLockMessage,
  ),
  '/KeyValuer/TryReleaseExclusivePrefixLock': session(
    sessions.readPrefixUnlock(randomUUID),
    sessionAnswers.codeMessage,
  ),
  '/KeyValuer/TryReleaseExclusiveRangeLock': session(
    sessions.readRangeUnlock(randomUUID),
    sessionAnswers.codeMessage,
  ),
  '/KeyValuer/HistoryHold': async (backend, request) =>
    historyHoldsMessage(await callHistoryHolds(backend, readMessage(request))),
  '/KeyValuer/AcquireSnapshotHold': point(holds.readAcquireHold, answers.acquiredHoldMessage),
  '/KeyValuer/RenewSnapshotHold': point(holds.readRenewHold, answers.renewedHoldMessage),
  '/KeyValuer/ReleaseSnapshotHold': point(holds.readReleaseHold, answers.releasedHoldMessage),
  '/KeyValuer/GetSnapshotFloor': point(holds.readGetFloor, answers.floorMessage),

  '/Sequencer/CreateSequence': point(sequences.readCreate, answers.sequenceMessage),
  '/Sequencer/UpdateSequence': point(sequences.readUpdate, answers.sequenceMessage),
  '/Sequencer/GetSequence': point(sequences.readGetSequence, answers.sequenceRecordMessage),
  '/Sequencer/NextSequenceValue': allocation(sequences.readNext),
  '/Sequencer/ReserveSequenceRange': allocation(sequences.readReserve),
  '/Sequencer/DeleteSequence': point(sequences.readDeleteSequence, answers.sequenceMessage),

  ...CLUSTER_CALLS,
};

function point(read: (request: RequestReader) => ParsedRequest, write: answers.WriteAnswer): UnaryCall {
  return async (backend, request) => {
    const elapsed = stopwatch();
    return write(await ask(backend, read(readMessage(request))), elapsed());
  };
}

function session(
  read: (request: RequestReader) => sessions.ParsedCall,
  write: (answer: SessionAnswer) => Message,
): UnaryCall {
  return async (backend, request) => write(await callSession(backend, read(readMessage(request))));
}

function allocation(read: (request: RequestReader) => ParsedRequest): UnaryCall {
  return async (backend, request) => {
    const elapsed = stopwatch();
    const asked = read(readMessage(request));
    const name = sequenceNameIn(operationIn(asked));
    return answers.allocationMessage(name, await ask(backend, asked), elapsed());
  };
}

function batch(
  read: (request: RequestReader) => batches.ParsedBatch,
  write: (done: BatchDone, elapsedMs: number) => Message,
): UnaryCall {
  return async (backend, request, isWanted) => {
    const elapsed = stopwatch();
    return write(await doBatch(backend, read(readMessage(request)), isWanted), elapsed());
  };
}

function range(
  read: (request: RequestReader) => ParsedRange,
  run: (backend: ApiBackend, asked: ParsedRange) => Promise<RowsDone>,
  write: (done: RowsDone) => Message,
): UnaryCall {
  return async (backend, request) => {
    const done = await run(backend, read(readMessage(request)));
    if (done.isTooLarge === true) throw new AnswerTooLarge(done.reason);
    return write(done);
  };
}

/** The messages of such answers have no field for words: a call says them with its status, a batch stream has only a code. */
export class AnswerTooLarge extends Error {
  override readonly name = 'AnswerTooLarge';
}

/** Whole milliseconds since it was made. */
function stopwatch(): () => number {
  const startedAt = performance.now();
  return () => Math.round(performance.now() - startedAt);
}
