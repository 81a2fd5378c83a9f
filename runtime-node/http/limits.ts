/**
 * Every limit of the client port: its default, its range and what it is for. The limits of the node itself are in
 * `core/settings/tuning.ts`; `--set` and `wavetank settings` know both tables.
 */

import type { Tunable } from '../../core/machine/tunable.js';
import { WATCH_SETTINGS } from './watch-limits.js';

export const CLIENT_LIMITS = {
  maxConnections: {
    default: 10_000,
    least: 1,
    about:
      'Connections of clients that a node keeps at a time, fewer where its file descriptors do not suffice (ulimit -n). One more takes the place of the connection that has been idle for longest; if none is idle, it is refused.',
  },
  maxRequestsPerConnection: {
    default: 1_024,
    least: 1,
    about:
      'Requests that one connection may have under way at a time: calls and requests of batch streams in gRPC, which wait beyond it; pipelined requests in HTTP/1.1, which are refused with status 429.',
  },
  maxRequestsUnderWay: {
    default: 2_048,
    least: 1,
    about:
      'Requests that a node works on at a time, the rows of batches aside; beyond it a client is told to try again.',
  },
  maxBatchRowsUnderWay: {
    // With 512, single requests waited six times as long, and no more rows were written in a second.
    default: 128,
    least: 1,
    about:
      'Rows of batches that a node works on at a time. Batches take turns, so that single requests and other batches are served in between.',
  },
  maxBatchRowsWaiting: {
    default: 200_000,
    least: 0,
    about:
      'Rows of batches that may wait for their turn on a node. A batch that comes when there are more is refused as a whole.',
  },
  maxBodyBytes: {
    default: 192 << 20,
    least: 1_024,
    about: 'The body of a REST request for many keys. A larger one is refused by its declared length.',
  },
  maxDataBodyBytes: {
    default: 4 << 20,
    least: 1,
    about: 'Bytes of a JSON message to an entity, or to a machine of your own.',
  },
  maxSingleBodyBytes: {
    // One value of the largest size (64 MiB) in base64, and 2 MiB for the rest.
    default: Math.ceil((64 << 20) / 3) * 4 + (2 << 20),
    least: 1_024,
    about:
      'The same of every other REST request. The default has room for one value of the largest size; a value and a compareValue share it.',
  },
  maxReceivingBytes: {
    default: 256 << 20,
    least: 1_024,
    about:
      'Bytes of REST requests that a node has received and not answered, together. Beyond it the slowest sender is refused.',
  },
  maxParsedBytes: {
    default: 1 << 30,
    least: 64 << 10,
    about:
      'Memory of parsed requests on a node, by REST and gRPC together. It is estimated before parsing: 1,024 bytes for a row and 64 for a field. A request that needs more is refused, and one that finds no room is to be retried. At most a fifth of the memory limit.',
  },
  maxResponseBytes: {
    default: 64 << 20,
    least: 1_024,
    about:
      'Keys and values in one answer of many rows. A page of a range ends there and has a cursor; other answers are refused, and say what to ask instead. One value always fits.',
  },
  maxKeyBytes: {
    default: 0,
    least: 0,
    about:
      'UTF-8 bytes of a key that is set, and of a key, prefix or bound that a transaction locks. 0 for no such limit.',
  },
  maxValueBytes: {
    default: 0,
    least: 0,
    about: 'Bytes of the value, and of the compareValue, of a set. 0 for no such limit.',
  },
  maxBatchItems: {
    default: 0,
    least: 0,
    about: 'Items of a batch. Nothing of a larger one is done. 0 for no such limit.',
  },
  maxPageRows: {
    default: 0,
    least: 0,
    about:
      'Rows of a page of a range. With it, a request for fewer than 0 rows is refused. 0 for no such limit.',
  },
  maxFrameItems: {
    default: 0,
    least: 0,
    about:
      'Requests in one frame of a gRPC batch stream. The others are told to try again. 0 for no such limit.',
  },
  maxScriptBytes: {
    default: 0,
    least: 0,
    about: 'UTF-8 bytes of a script. 0 for no such limit.',
  },
  maxHoldLeaseMs: {
    default: 0,
    least: 0,
    about: 'The lease of a snapshot hold. 0 for no such limit.',
  },
  maxSendingBytes: {
    default: 256 << 20,
    least: 1_024,
    about:
      'Bytes of large REST answers that clients have not read yet, together. Beyond it the slowest reader is disconnected. The default is at most a fifth of the memory limit, and at least 96 MiB.',
  },
  transferTimeoutMs: {
    default: 30_000,
    least: 10,
    about:
      'A client that sends less than 64 KiB of a request within this time, or reads less than that of an answer, is disconnected. The wait for an answer does not count.',
  },
  keepAliveMs: {
    default: 30_000,
    least: 1_000,
    about: 'A silent connection is probed this often; one whose client has vanished is closed soon after.',
  },
  ...WATCH_SETTINGS,
} as const satisfies Readonly<Record<string, Tunable>>;

export type ClientLimitName = keyof typeof CLIENT_LIMITS;

/** A value for each of them. */
export type ClientLimits = { readonly [Name in ClientLimitName]: number };

export const CLIENT_LIMIT_NAMES = Object.keys(CLIENT_LIMITS) as readonly ClientLimitName[];

export const DEFAULT_CLIENT_LIMITS = Object.fromEntries(
  CLIENT_LIMIT_NAMES.map((name) => [name, CLIENT_LIMITS[name].default]),
) as ClientLimits;
