/**
 * Every limit of the client port: its default, its range and what it is for. The limits of the node itself are in
 * `core/settings/tuning.ts`; `--set` and `wavetank settings` know both tables.
 */

import type { Tunable } from '../../../core/machine/tunable.js';
import { WATCH_SETTINGS } from './watch-limits.js';

export const CLIENT_LIMITS = {
  maxConnections: {
    section: 'Client port',
    default: 10_000,
    least: 1,
    about:
      'Client connections of a node, or fewer if its file descriptors (ulimit -n) do not suffice. A further one replaces the connection that has been idle longest. If none is idle, it is refused with status 503.',
  },
  maxRequestsPerConnection: {
    section: 'Client port',
    default: 1_024,
    least: 1,
    about:
      'Unanswered requests on one client connection. Beyond it, gRPC requests wait, and pipelined HTTP/1.1 requests get status 429.',
  },
  maxRequestsUnderWay: {
    section: 'Client port',
    default: 2_048,
    least: 1,
    about:
      'REST and gRPC requests that a node works on at the same time, without the rows of batches. Beyond it, clients are told to retry. Renewals, releases and the requests of open transactions may exceed it by a quarter.',
  },
  maxQueueingMs: {
    section: 'Client port',
    default: 100,
    least: 0,
    about:
      'A node without idle time is overloaded when its answers take three times this long. It then takes only as many requests as it answers in this time, and tells the other clients to retry. Callers without the header `Prefer: wait=0` first wait for up to 250 times this long. 0 for no such limit; nobody waits then, and the node also begins requests whose callers have left.',
  },
  maxBatchRowsUnderWay: {
    section: 'Client port',
    // Measured with 512: single requests waited six times as long, and batches were no faster.
    default: 128,
    least: 1,
    about:
      'Rows of batches that a node works on at the same time. Batches take turns, so that other requests are served in between.',
  },
  maxBatchRowsWaiting: {
    section: 'Client port',
    default: 200_000,
    least: 0,
    about:
      'Rows of batches that may wait for their turn on a node. Beyond it, a new batch is refused as a whole with code 101.',
  },
  maxBodyBytes: {
    section: 'Client port',
    default: 192 << 20,
    least: 1_024,
    about:
      'Size of the body of a REST request for many keys. A larger one gets status 413 before it is read.',
  },
  maxDataBodyBytes: {
    section: 'Client port',
    default: 4 << 20,
    least: 1,
    about: 'Size of a JSON message to an entity or to a machine of your own. A larger one gets status 413.',
  },
  maxSingleBodyBytes: {
    section: 'Client port',
    // One value of the largest size (64 MiB) in base64, and 2 MiB for the rest.
    default: Math.ceil((64 << 20) / 3) * 4 + (2 << 20),
    least: 1_024,
    about:
      'Size of the body of a REST request that is not for many keys. A larger one gets status 413. The default fits one value of 64 MiB, which a value and its compareValue share.',
  },
  maxReceivingBytes: {
    section: 'Client port',
    default: 256 << 20,
    least: 1_024,
    about:
      'Bytes of all REST requests that a node has received and not answered. Beyond it, the slowest sender is refused.',
  },
  maxParsedBytes: {
    section: 'Client port',
    default: 1 << 30,
    least: 64 << 10,
    about:
      'Memory of a node for parsed REST and gRPC requests, estimated as 1,024 bytes for a row and 64 for a field. A request that cannot fit gets status 413, and one that does not fit now gets 503; in gRPC both get RESOURCE_EXHAUSTED. At most a fifth of the memory limit.',
  },
  maxResponseBytes: {
    section: 'Client port',
    default: 64 << 20,
    least: 1_024,
    about:
      'Bytes of keys and values in one answer with many rows. A page of a range ends there and has a cursor. Other answers are refused. One value always fits.',
  },
  maxKeyBytes: {
    section: 'Client port',
    default: 0,
    least: 0,
    about:
      'UTF-8 bytes of a key that is set, and of a key, prefix or bound that a transaction locks. A longer one gets code 100. 0 for no limit.',
  },
  maxValueBytes: {
    section: 'Client port',
    default: 0,
    least: 0,
    about:
      'Bytes of the value and of the compareValue of a set. A larger one gets code 100. 0 for no limit below 64 MiB.',
  },
  maxBatchItems: {
    section: 'Client port',
    default: 0,
    least: 0,
    about:
      'Items of a request that sets, deletes, gets or checks many keys. A larger batch gets code 100, and nothing of it is done. 0 for no limit.',
  },
  maxPageRows: {
    section: 'Client port',
    default: 0,
    least: 0,
    about:
      'Rows in one page of a range. A full page has a cursor. With this limit, a request for a negative number of rows gets code 100, except for -1 in gRPC. 0 for no limit.',
  },
  maxFrameItems: {
    section: 'Client port',
    default: 0,
    least: 0,
    about: 'Requests in one frame of a gRPC batch stream. Further ones get code 101. 0 for no limit.',
  },
  maxScriptBytes: {
    section: 'Client port',
    default: 0,
    least: 0,
    about: 'UTF-8 bytes of a script. A longer one gets code 99. 0 for no limit.',
  },
  maxHoldLeaseMs: {
    section: 'History',
    default: 0,
    least: 0,
    about: 'Longest lease of a snapshot hold. A longer one gets code 100. 0 for no limit.',
  },
  maxSendingBytes: {
    section: 'Client port',
    default: 256 << 20,
    least: 1_024,
    about:
      'Bytes of all large REST answers that clients have not read yet. Beyond it, the slowest reader is disconnected. The default is at most a fifth of the memory limit, and at least 96 MiB.',
  },
  transferTimeoutMs: {
    section: 'Client port',
    default: 30_000,
    least: 10,
    about:
      'Time in which a client must send 64 KiB of a request, or read 64 KiB of an answer. A slower one gets status 408 or is disconnected. The wait for an answer does not count.',
  },
  keepAliveMs: {
    section: 'Client port',
    default: 30_000,
    least: 1_000,
    about:
      'Silence after which a client connection is probed. It is closed soon afterwards if the client has vanished.',
  },
  ...WATCH_SETTINGS,
} as const satisfies Readonly<Record<string, Tunable>>;

/** The name of a limit of the client port. */
export type ClientLimitName = keyof typeof CLIENT_LIMITS;

/** A value for each limit of the client port. */
export type ClientLimits = { readonly [Name in ClientLimitName]: number };

export const CLIENT_LIMIT_NAMES = Object.keys(CLIENT_LIMITS) as readonly ClientLimitName[];

export const DEFAULT_CLIENT_LIMITS = Object.fromEntries(
  CLIENT_LIMIT_NAMES.map((name) => [name, CLIENT_LIMITS[name].default]),
) as ClientLimits;
