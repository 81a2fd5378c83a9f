/** The type of a parsed request, and the readers that all families of requests share. */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { NodeId } from '../../../../core/machine/units.js';
import type { ClientCall, Operation, RequestId } from '../../../../core/operations/command.js';
import {
  READ_MODES,
  type KeyValueOperation,
  type ReadMode,
  type ScanOperation,
} from '../../../../core/operations/key-value-command.js';
import type { TransactionHandle } from '../../../../core/transactions/calls.js';
import { parseMark, type Mark } from '../../../../core/operations/mark.js';
import { BadRequest } from '../../../adapter/support/problem.js';
import { INT32, type RequestReader } from '../request-reader.js';

export type ParsedRequest =
  | { readonly type: 'Request'; readonly request: ClientCall }
  /** An operation that is part of a transaction. */
  | { readonly type: 'InSession'; readonly session: InSession; readonly operation: KeyValueOperation }
  /** A well-formed but invalid request. It is answered with the code for bad input and this reason. */
  | { readonly type: 'Refused'; readonly operation: Operation; readonly reason: string };

export const EPHEMERAL = 0;
export const PERSISTENT = 1;

/** The requested storage class. In JSON an omitted one means persistent. In gRPC it arrives as 0, which means ephemeral. */
export function readDurability(reader: RequestReader): number {
  return reader.integer('durability', INT32, PERSISTENT);
}

export function problemWithDurability(durability: number): string | undefined {
  return durability === EPHEMERAL || durability === PERSISTENT
    ? undefined
    : `durability must be ${EPHEMERAL} (ephemeral) or ${PERSISTENT} (persistent), but is ${durability}`;
}

/** The field that marks an operation as ephemeral, if it is. */
export function storageOf(durability: number): { readonly ephemeral?: true } {
  return durability === EPHEMERAL ? { ephemeral: true } : {};
}

export function withStorage<Bare extends Operation>(bare: Bare, durability: number): Bare {
  return durability === EPHEMERAL ? { ...bare, ephemeral: true } : bare;
}

/**
 * The client's id for the operation, by which a retry is recognized; undefined if it sends none. For locks and sequences, only
 * Wavetank's client sends one.
 */
export function readRequestId(reader: RequestReader): RequestId | undefined {
  const high = reader.uint64('operationIdHigh');
  const low = reader.uint64('operationIdLow');
  return high === '0' && low === '0' ? undefined : (`c:${high}:${low}` as RequestId);
}

/** @throws BadRequest */
export function readMark(text: string): Mark | undefined {
  const mark = parseMark(text);
  if (mark !== undefined || text === '') return mark;
  throw new BadRequest(
    `mark must be "0.0" or the mark of an earlier answer, but is ${JSON.stringify(text.slice(0, 40))}`,
  );
}

/** Like `parsedUnless`, with the operation id and the mark of the request. */
export function identifiedUnless(
  reason: string | undefined,
  operation: Operation,
  reader: RequestReader,
): ParsedRequest {
  return parsedUnless(reason, operation, readRequestId(reader), readMark(reader.text('mark')));
}

/** A node id above all real ones. */
const ANY_NODE = (2 ** 31 - 1) as NodeId;

/**
 * The timestamp to read at; undefined for the present. A timestamp without a node id stands for the end of its millisecond, so it
 * includes the writes of all nodes in that millisecond.
 */
export function readReadTimestamp(reader: RequestReader): Timestamp | undefined {
  const at = reader.timestamp('readTimestamp');
  return at === undefined ? undefined : ofAnyNode(at);
}

export function ofAnyNode(at: Timestamp): Timestamp {
  return at.node === 0 ? { ...at, node: ANY_NODE } : at;
}

export function problemWithTimestamp({ node, wall, counter }: Timestamp): string | undefined {
  const isSound = [node, wall, counter].every((part) => Number.isSafeInteger(part) && part >= 0);
  return isSound ? undefined : 'readTimestamp: its parts must be whole numbers from 0 to 2^53';
}

/**
 * Kahuna's clients send the read mode as a number: 0 for the default, and 1 for a read at `readTimestamp` that also sees the
 * transaction's own writes.
 */
const DEFAULT_MODE = 0;
const STATEMENT_SNAPSHOT = 1;

/**
 * Reads the consistency mode of a read, given as one of Wavetank's names or as a number from Kahuna's clients. The default is
 * linearizable.
 *
 * @param at the timestamp to read at. The mode `statement` shows what was committed at that time, and in a transaction also the
 * transaction's own writes.
 * @returns a reason if the mode is unknown, or lacks its timestamp.
 */
export function readReadMode(
  reader: RequestReader,
  at: Timestamp | undefined,
): ReadMode | 'statement' | { readonly reason: string } {
  const said = reader.choice('readMode');
  if (said === '' || said === DEFAULT_MODE) return 'linearizable';
  if (said === STATEMENT_SNAPSHOT) {
    if (at === undefined) return { reason: "readMode 1 (a statement's snapshot) needs a readTimestamp" };
    return reader.timestamp('transactionId') === undefined ? 'linearizable' : 'statement';
  }
  const mode = READ_MODES.find((known) => known === said);
  return (
    mode ?? {
      reason: `readMode must be 0, 1 or one of ${READ_MODES.join(', ')}, but is ${JSON.stringify(said)}`,
    }
  );
}

/** The fields of a read with this mode. */
export function fieldsOfMode(mode: ReadMode | 'statement'): Pick<ScanOperation, 'mode' | 'statement'> {
  if (mode === 'statement') return { statement: true };
  return mode === 'linearizable' ? {} : { mode };
}

export function operationIn(asked: ParsedRequest): Operation {
  return asked.type === 'Request' ? asked.request.operation : asked.operation;
}

export function refused(operation: Operation, reason: string): ParsedRequest {
  return { type: 'Refused', operation, reason };
}

/** The parsed request, or a refusal if there is a problem. */
export function parsedUnless(
  reason: string | undefined,
  operation: Operation,
  requestId?: RequestId,
  mark?: Mark,
): ParsedRequest {
  if (reason !== undefined) return refused(operation, reason);
  if (mark !== undefined)
    return {
      type: 'Request',
      request: requestId === undefined ? { mark, operation } : { requestId, mark, operation },
    };
  return {
    type: 'Request',
    request: requestId === undefined ? { operation } : { requestId, operation },
  };
}

/** The session of an operation, and the id of that operation. */
export interface InSession {
  readonly handle: TransactionHandle;
  readonly operationId: string;
}
