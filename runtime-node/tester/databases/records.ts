/** The protocol between the simulator and the library in `preload`: records of 16 bytes. A record with a text is followed by its bytes. */

import type { ServerRecord } from '../../../sim/tester/processes/protocol.js';

export type { ServerRecord };

/** The record types, with the numbers of `lockstep.h`. A record has an id and a value. */
export const RECORD = {
  /** Sent in both directions. The id names a connection, and the value has the bytes. */
  data: 0,
  /** Both directions. The id is a connection that the sender has closed. */
  end: 1,
  /** The id is a new connection, and the value the client's address as a number. */
  connect: 2,
  /** To a process, it delivers a signal. From a process, the id is the target and the value the signal. */
  signal: 3,
  /** The value of `wall` and `steady` is a clock in microseconds. */
  wall: 4,
  steady: 5,
  /** The value is the seed of the process. */
  seed: 6,
  /** The id is a process that has ended. In an answer, the value may be the end of the server's log. */
  dead: 7,
  /** Ends an input. The id is that of the next child, and the value the error number of a sync, or 0. */
  go: 8,
  /** Tells the process to pause its next statement between taking its snapshot and reading its first row. */
  pause: 9,
  listen: 10,
  /** The id is the new child. */
  fork: 11,
  /** The value is the number of microseconds until SIGALRM is due, or 0. */
  alarm: 12,
  /** A semaphore was raised. */
  post: 13,
  /** Ends an answer. The id is one of `WAIT`, and the value the timeout in microseconds, or negative for none. */
  wait: 14,
  /** The value is the duration of the turn in microseconds. */
  ticks: 15,
  /** The id is a connection, and the value its idle time in seconds. */
  keepAlive: 16,
  /** The text names the call that a guard has refused. */
  refused: 17,
} as const;

/** Why a process waits. */
export const WAIT = { poll: 0, sleep: 1, semaphore: 2, sync: 3, busy: 4 } as const;

const HEAD_BYTES = 16;

export function encode(records: readonly ServerRecord[]): Buffer {
  const sizeOf = ([, , value]: ServerRecord): number =>
    HEAD_BYTES + (typeof value === 'string' ? value.length : 0);
  const bytes = Buffer.allocUnsafe(records.reduce((sum, record) => sum + sizeOf(record), 0));
  let at = 0;
  for (const [type, id, value] of records) {
    bytes.writeInt32LE(type, at);
    bytes.writeInt32LE(id, at + 4);
    at = bytes.writeDoubleLE(typeof value === 'string' ? value.length : value, at + 8);
    if (typeof value === 'string') at += bytes.write(value, at, 'latin1');
  }
  return bytes;
}

/**
 * Adds the complete records in `bytes` to `records`, and returns their length. Pieces of data are joined, because the real kernel
 * splits them arbitrarily.
 */
export function decode(bytes: Buffer, records: ServerRecord[]): number {
  let at = 0;
  while (at + HEAD_BYTES <= bytes.length) {
    const [type, id, value] = [bytes.readInt32LE(at), bytes.readInt32LE(at + 4), bytes.readDoubleLE(at + 8)];
    const hasText = type === RECORD.data || type === RECORD.refused;
    if (hasText && !(Number.isInteger(value) && value >= 0))
      throw new Error('the server has damaged its pipe');
    const end = at + HEAD_BYTES + (hasText ? value : 0);
    if (end > bytes.length) break;
    const text = hasText ? bytes.toString('latin1', at + HEAD_BYTES, end) : '';
    const last = records.at(-1);
    if (type === RECORD.data && last?.[0] === type && last[1] === id)
      records[records.length - 1] = [type, id, `${last[2]}${text}`];
    else records.push([type, id, hasText ? text : value]);
    at = end;
  }
  return at;
}
