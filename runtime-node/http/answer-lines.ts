/**
 * Sends a known number of JSON lines as one answer, each as soon as it is there. Short lines of one tick leave in one write. Long ones
 * leave as fast as the client reads them, and count towards `maxSendingBytes` until then.
 */

import type { ServerResponse } from 'node:http';

import { lengthOfJson, piecesOfJson, type Json } from './json-pieces.js';
import type { Transfer, Transfers } from './transfers.js';

export interface AnswerLines {
  /** @param line ends with a line break. @returns false if there is no room for it; a short line must then take its place. */
  add(line: Json): boolean;
}

interface LongLine {
  readonly pieces: Iterator<Buffer>;
  readonly transfer: Transfer;
}

const SHORT_LINE = 8 << 10;

/** @param isClosing whether the client is to learn that the connection will be closed. */
export function sendLines(
  response: ServerResponse,
  count: number,
  sending: Transfers,
  isClosing: () => boolean,
): AnswerLines {
  let missing = count;
  let short = '';
  /** The first one is being sent, if `isInLine`. */
  const long: LongLine[] = [];
  let isInLine = false;
  let isDue = false;
  let isFull = false;

  response.setHeader('content-type', 'application/x-ndjson');
  // Without these, some proxies keep the first lines until the last has come.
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
    // Those that wait behind it are not slow either.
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
    let hasRoom = true;
    const transfer = sending.begin(() => (isTaken ? void response.destroy() : void (hasRoom = false)));
    transfer.hold(lengthOfJson(line));
    isTaken = hasRoom;
    if (isTaken) long.push({ pieces: piecesOfJson(line), transfer });
    return isTaken;
  }

  return {
    add(line) {
      if (response.destroyed) return true;
      if (typeof line === 'string' && line.length < SHORT_LINE) short += line;
      else if (!addLong(line)) return false;
      missing -= 1;
      // After all promises that are settled by now.
      if (!isDue) process.nextTick(flush);
      isDue = true;
      return true;
    },
  };
}
