/** Sending JSON: short answers at once, long ones as fast as the client reads them. */

import { Readable } from 'node:stream';

import type { FastifyReply } from 'fastify';

import { problemJson } from '../../adapter/support/problem.js';
import { lengthOfJson, piecesOfJson, type Json } from './json-pieces.js';
import type { Transfers } from './transfers.js';

const JSON_TYPE = 'application/json; charset=utf-8';
/** A longer answer is tracked as a transfer while the client reads it. */
const LONG_ANSWER = 64 << 10;

export type Send = (reply: FastifyReply, json: Json) => FastifyReply;

export function sendJson(reply: FastifyReply, json: string): FastifyReply {
  return reply.header('content-type', JSON_TYPE).send(json);
}

/** @param sending tracks long answers, and bounds the bytes that clients have not read yet. */
export function createSend(sending: Transfers, maxSendingBytes: number): Send {
  return (reply, json) =>
    typeof json === 'string' && json.length < LONG_ANSWER
      ? sendJson(reply, json)
      : sendLong(reply, json, sending, maxSendingBytes);
}

function sendLong(
  reply: FastifyReply,
  json: Json,
  sending: Transfers,
  maxSendingBytes: number,
): FastifyReply {
  const length = lengthOfJson(json);
  if (length < LONG_ANSWER) {
    const whole = Buffer.concat([...piecesOfJson(json)], length);
    return reply.header('content-type', JSON_TYPE).send(whole);
  }
  let isUnderWay = false;
  let isGivenUp = false;
  const transfer = sending.begin(() => {
    isGivenUp = true;
    if (isUnderWay) reply.raw.destroy();
  });
  transfer.hold(length);
  if (isGivenUp) return sendJson(reply.code(503), noCapacityJson(maxSendingBytes));
  function* counted(pieces: Iterable<Buffer>): Generator<Buffer> {
    for (const piece of pieces) {
      transfer.move(piece.length);
      yield piece;
    }
  }
  const stream = Readable.from(counted(piecesOfJson(json)), { objectMode: false });
  isUnderWay = true;
  reply.raw.once('close', () => transfer.end());
  return reply.header('content-type', JSON_TYPE).header('content-length', length).send(stream);
}

/** The body of the 503 response when `maxSendingBytes` is used up. */
export function noCapacityJson(maxSendingBytes: number): string {
  const reason =
    `clients have yet to read more than ${maxSendingBytes} bytes of this node's answers (maxSendingBytes), and this one ` +
    'does not fit: retry it later';
  return problemJson(503, reason);
}
