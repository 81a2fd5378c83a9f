/**
 * Sends a known number of JSON lines as one response, each as soon as it is ready. The short lines of one tick go out in one
 * write. Long lines go out as fast as the client reads them, and count towards `maxSendingBytes` until then.
 */

import type { ServerResponse } from 'node:http';

import { lengthOfJson, piecesOfJson, type Json } from './json-pieces.js';
import type { Transfer, Transfers } from './transfers.js';

export interface AnswerLines {
  /** @param line ends with a line break. @returns false if it exceeds the sending budget; a short line must then replace it. */
  add(line: Json): boolean;
}

interface LongLine {
  readonly pieces: Iterator<Buffer>;
  readonly transfer: Transfer;
}

const SHORT_LINE = 8 << 10;

/** @param isClosing whether the response should announce that the connection will be closed. */
export function sendLines(
  response: ServerResponse,
  count: number,
  sending: Transfers,
  isClosing: () => boolean,
): AnswerLines {
  let missing = count;
  let short = '';
  /** The queue of long lines. The first one is being sent if `isInLine`. */
  const long: LongLine[] = [];
  let isInLine = false;
  let isDue = false;
  let isFull = false;

  response.setHeader('content-type', 'application/x-ndjson');
  // Without these headers, some proxies buffer the first lines until the last has arrived.
  response.setHeader('x-accel-buffering', 'no');
  response.setHeader('cache-control', 'no-store, no-transform');
  response.once('close', () => {
    for (const { transfer } of long.splice(0)) transfer.end();
  });

  function flush(): void {
    isDue = false;
    if (!response.headersSent && isClosing()) response.setHeader('connection', 'close');
    while (!isFull && !response.destroyed) {
      const [first] = long;
      if (first === undefined && missing === 0) return void response.end(short);
      if (short !== '' && !isInLine) {
        write(short);
        short = '';
      } else if (first === undefined) return;
      else writePiece(first);
    }
  }

  function writePiece({ pieces, transfer }: LongLine): void {
    const next = pieces.next();
    isInLine = next.done !== true;
    if (next.done === true) {
      long.shift();
      return transfer.end();
    }
    // Progress counts for the queued lines too, so that they are not aborted as slow.
    for (const line of long) line.transfer.move(next.value.length);
    write(next.value);
  }

  function write(piece: string | Buffer): void {
    isFull = !response.write(piece);
    if (!isFull) return;
    response.once('drain', () => {
      isFull = false;
      if (!isDue) flush();
    });
  }

  function addLong(line: Json): boolean {
    let isTaken = false;
    let hasCapacity = true;
    const transfer = sending.begin(() => (isTaken ? void response.destroy() : void (hasCapacity = false)));
    transfer.hold(lengthOfJson(line));
    isTaken = hasCapacity;
    if (isTaken) long.push({ pieces: piecesOfJson(line), transfer });
    return isTaken;
  }

  return {
    add(line) {
      if (response.destroyed) return true;
      if (typeof line === 'string' && line.length < SHORT_LINE) short += line;
      else if (!addLong(line)) return false;
      missing -= 1;
      // Flush after all promises that have settled by now, so that their lines share a write.
      if (!isDue) process.nextTick(flush);
      isDue = true;
      return true;
    },
  };
}
