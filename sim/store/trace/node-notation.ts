/** The notation of the store's messages, requests and records in traces, which is their wire encoding. */

import { fromBase64, toBase64 } from '../../../core/data/base64.js';
import type { Decoded } from '../../../core/data/decoded.js';
import { groupId } from '../../../core/machine/units.js';
import type { NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeMachine } from '../../../core/node/host.js';
import type { Operation, RequestId } from '../../../core/operations/command.js';
import { decodeNodeMessage, encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { decodeTransactionCall, encodeTransactionCall } from '../../../core/wire/messages/session.js';
import { decodeStored, encodeStored } from '../../../core/wire/records/stored.js';
import { describer } from '../../trace/brief-words.js';
import { createNotation, type Notation, type RequestEvent } from '../../trace/notation.js';
import type { StartLine, TraceLine, TurnLine } from '../../trace/record.js';
import { createObserver, type TraceWriter } from '../../trace/recorder.js';
import type { NodeObserver } from '../check/node-observer.js';
import { hashOfStep } from '../threads/hash.js';
import { asRequest, orderOfRequest, readOrder } from '../threads/orders.js';
import { wordsOfEffect, wordsOfEvent } from './describe.js';
import type { TraceOperation } from './request-events.js';

/** The fields of operations that hold bytes. */
const BYTE_FIELDS: readonly string[] = ['value', 'compareValue', 'owner', 'message'];

export const nodeNotation: Notation & TraceWriter = {
  ...createNotation({
    writeMessage: (message: NodeMessage) => toBase64(encodeNodeMessage(message)),
    readMessage: (text) => valueOf(decodeNodeMessage(bytesOf(text))),
    writeRecord: (value: Stored) => toBase64(encodeStored(value)),
    readRecord: (text) => valueOf(decodeStored(bytesOf(text))),
    writeRequest,
    readRequest,
  }),
  describeEvent: describer(wordsOfEvent),
  describeEffect: describer(wordsOfEffect),
  hashOf: hashOfStep,
};

/** Decodes the boot input of a node's machine. @throws Error when a record cannot be read. */
export const decodeBoot = nodeNotation.bootOf as (line: StartLine) => Parameters<NodeMachine['start']>[0];

/** Decodes the input of a node's turn. @throws Error when a message cannot be read. */
export const decodeTurn = nodeNotation.turnOf as (line: TurnLine) => Parameters<NodeMachine['step']>[1];

function writeRequest(token: number, request: NodeRequest): RequestEvent {
  const order = orderOfRequest(request);
  if (order !== undefined) return { token, order };
  if ('admin' in request) return { token, admin: request.admin };
  if ('ranges' in request) return { token, ranges: request.ranges };
  if ('transaction' in request) {
    return { token, transaction: toBase64(encodeTransactionCall(request.transaction)) };
  }
  const { requestId, operation, isInternal } = 'direct' in request ? request.direct : request;
  const event = { token, requestId: requestId ?? null, operation: writeOperation(operation) };
  const call = isInternal === true ? { ...event, isInternal } : event;
  return 'direct' in request ? { ...call, group: request.group } : call;
}

function readRequest(event: RequestEvent): NodeRequest {
  if ('order' in event) return asRequest(readOrder(event.order));
  if ('admin' in event) return { admin: event.admin } as NodeRequest;
  if ('ranges' in event) return { ranges: event.ranges };
  if ('transaction' in event) {
    return { transaction: valueOf(decodeTransactionCall(bytesOf(event.transaction))) };
  }
  if ('request' in event) throw new Error('it is one to another system than ours');
  const operation = readOperation(event.operation);
  const { requestId, isInternal, group } = event;
  const call = requestId === null ? { operation } : { requestId: requestId as RequestId, operation };
  const request = isInternal === true ? { ...call, isInternal } : call;
  return group === undefined ? request : { direct: request, group: groupId(group) };
}

function writeOperation(operation: object): TraceOperation {
  const fields = Object.entries(operation).map(([name, value]: [string, unknown]) => {
    if (name === 'conditions') return [name, writeOperation(value as object)];
    return [name, value instanceof Uint8Array ? toBase64(value) : value];
  });
  return Object.fromEntries(fields) as TraceOperation;
}

function readOperation(operation: object): Operation {
  const fields = Object.entries(operation).map(([name, value]: [string, unknown]) => {
    if (name === 'conditions') return [name, readOperation(value as object)];
    return [name, typeof value === 'string' && BYTE_FIELDS.includes(name) ? bytesOf(value) : value];
  });
  return Object.fromEntries(fields) as Operation;
}

function bytesOf(text: string): Uint8Array {
  const bytes = fromBase64(text);
  if (bytes === undefined) throw new Error('it holds bytes that are not base64');
  return bytes;
}

function valueOf<Value>(decoded: Decoded<Value>): Value {
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

/** An observer of the store's nodes that records every step into `lines`. */
export function createRecorder(lines: TraceLine[], nowUs: () => number): NodeObserver {
  return createObserver(lines, nowUs, nodeNotation);
}
