/**
 * The workload of locks, sequences and keys with a time to live. There are few of each, so that clients conflict, and leases are
 * short enough to expire within the run.
 */

import { compareTimestamps, type Timestamp } from '../../core/clock/hybrid-clock.js';
import { revision } from '../../core/machine/units.js';
import type { ClientAnswer, Operation } from '../../core/operations/command.js';
import { KeyValueCode, SetFlag } from '../../core/operations/key-value-command.js';
import { LockCode } from '../../core/operations/lock-command.js';
import { drawBelow, drawOne, type Stream } from '../world/chance.js';
import { drawLasting } from './lasting.js';
import { drawHistoryRead, rememberHistory, type Dice, type HistoryMemory } from './history-reads.js';
import type { SERVICE_KINDS, ServiceKind } from './settings.js';
import { toBytes } from './text.js';
import { toConditions } from './operations.js';

/** The answers that a client remembers, so that its later operations build on them. */
export interface Held {
  /** The locks that the client believes it holds. */
  readonly locks: Set<string>;
  /** By key: a revision that the client has seen, with its timestamp. */
  readonly seen: Map<string, { readonly revision: number; readonly at: Timestamp }>;
  readonly past: HistoryMemory;
}

export function nothingHeld(): Held {
  return { locks: new Set(), seen: new Map(), past: { wroteAt: undefined, wrote: 0, hold: undefined } };
}

/** This sequence is only created and allocated from. The others are also updated and deleted. */
export const PLAIN_SEQUENCE = 'seq-0';
const SEQUENCES = [PLAIN_SEQUENCE, PLAIN_SEQUENCE, 'seq-1', 'seq-2'];
/** The keys share one bucket, so that scans can list them. */
const BUCKET = 'timed';
const LEASES_MS = [50, 120, 300, 800, 2_000];
const MODES = ['lease', 'follower', 'stale'] as const;

/** The `number`th operation of a client, if the draw makes it a service operation. If a kind is given, only that kind is drawn. */
export function drawService(
  stream: Stream,
  number: number,
  client: number,
  held: Held,
  only?: ServiceKind,
  keys = 3,
  nowMs = 0,
): Operation {
  const dice: Dice = {
    below: (sides, salt) => drawBelow(stream, sides, number, salt),
    one: (choices, salt) => drawOne(stream, choices, number, salt),
  };
  if (only === 'lasting leases') return drawLasting(dice, `${client}-${number}`, held.past.wroteAt, nowMs);
  const isMix = only === undefined || only === 'mix and held pasts';
  if (only === 'held pasts' || (only === 'mix and held pasts' && dice.below(4, 68) === 0))
    return drawHistoryRead(dice, client, `${client}-${number}`, held.past);
  const [from, before] = isMix ? [0, 100] : SHARES[only];
  const kind = from + dice.below(before - from, 31);
  if (kind < 35) return drawLock(dice, client, held, false);
  if (kind < 42) return drawLock(dice, client, held, true);
  if (kind < 70) return drawSequence(dice, client);
  return drawKey(dice, `${client}-${number}`, held, kind >= 94, keys);
}

/** Gives some deletes and extensions a condition on the revision that the client has seen, or one that cannot hold. */
export function withCondition(stream: Stream, number: number, held: Held, operation: Operation): Operation {
  if (operation.type !== 'Delete' && operation.type !== 'Extend') return operation;
  const equalToRevision = held.seen.get(operation.key)?.revision ?? 0;
  const drawn = drawOne(
    stream,
    [undefined, undefined, { equalToRevision }, { equalToValue: '' }],
    number,
    80,
  );
  return drawn === undefined ? operation : { ...operation, conditions: toConditions(drawn) };
}

/** For each kind of operation, the interval of random numbers (out of 0 to 99) that selects it. */
const SHARES: Readonly<Record<(typeof SERVICE_KINDS)[number], readonly [from: number, before: number]>> = {
  locks: [0, 42],
  sequences: [42, 70],
  'timed keys': [70, 100],
};

function drawLock(dice: Dice, client: number, held: Held, ephemeral: boolean): Operation {
  const resource = `${ephemeral ? 'fleeting' : 'lock'}-${dice.below(2, 32)}`;
  const kept = ephemeral ? ({ ephemeral } as const) : {};
  const owner = toBytes(`owner-${client}`);
  const expiresMs = dice.one(LEASES_MS, 33);
  const what = dice.below(100, 34);
  const [acquires, extendsTo, releases] = held.locks.has(resource) ? [12, 42, 86] : [70, 75, 85];
  if (what < acquires) return { type: 'AcquireLock', resource, owner, expiresMs, ...kept };
  if (what < extendsTo) return { type: 'ExtendLock', resource, owner, expiresMs, ...kept };
  if (what < releases) return { type: 'ReleaseLock', resource, owner, ...kept };
  return { type: 'GetLock', resource, ...kept };
}

function drawSequence(dice: Dice, client: number): Operation {
  const name = dice.one(SEQUENCES, 35);
  const what = dice.below(100, 36);
  if (what < 14) {
    const maxValue = dice.one([undefined, undefined, 90, 400], 37);
    const blockSize = dice.one([undefined, 1, 4, 20], 38);
    return {
      type: 'CreateSequence',
      name,
      initialValue: dice.one([0, 0, -5, 7], 39),
      increment: dice.one([1, 1, 3], 40),
      ...(maxValue === undefined ? {} : { maxValue }),
      ...(blockSize === undefined ? {} : { blockSize }),
    };
  }
  if (what < 22) return { type: 'GetSequence', name };
  if (what < 27 && name !== PLAIN_SEQUENCE) return { type: 'DeleteSequence', name };
  if (what < 32 && name !== PLAIN_SEQUENCE) {
    return dice.below(2, 41) === 0
      ? { type: 'UpdateSequence', name, blockSize: dice.one([null, 2, 10], 42) }
      : { type: 'UpdateSequence', name, currentValue: dice.below(300, 43) };
  }
  const count = 1 + dice.below(5, 44);
  if (dice.below(100, 45) >= 40) return { type: 'ReserveSequence', name, count };
  // The same idempotency key usually gets the same count, as in a real retry.
  const key = dice.below(6, 46);
  const usual = dice.below(10, 47) === 0 ? count : 1 + (key % 3);
  return { type: 'ReserveSequence', name, count: usual, idempotencyKey: `k-${client}-${key}` };
}

function drawKey(dice: Dice, name: string, held: Held, ephemeral: boolean, keys: number): Operation {
  const key = `${ephemeral ? 'fleeting' : BUCKET}/${dice.below(keys, 48)}`;
  const kept = ephemeral ? ({ ephemeral } as const) : {};
  const expiresMs = dice.one(LEASES_MS, 49);
  const what = dice.below(100, 50);
  if (what < 42) {
    const flags =
      SetFlag.set |
      dice.one([0, 0, 0, SetFlag.ifNotExists, SetFlag.ifExists], 51) |
      (dice.below(6, 52) === 0 ? SetFlag.noRevision : 0);
    const value = toBytes(name);
    const set = { type: 'Set', key, value, flags, compareValue: null, compareRevision: revision(0) } as const;
    return dice.below(4, 53) === 0 ? { ...set, ...kept } : { ...set, expiresMs, ...kept };
  }
  if (what < 54) return { type: 'Extend', key, expiresMs, ...kept };
  if (what < 60) return { type: 'Delete', key, ...kept };
  const mode = dice.below(100, 54) < 50 || ephemeral ? {} : { mode: dice.one(MODES, 55) };
  const seen = held.seen.get(key);
  if (what >= 92 && !ephemeral) {
    const at = seen !== undefined && dice.below(2, 56) === 0 ? { at: seen.at } : {};
    return { type: 'Scan', prefix: BUCKET, limit: 1 + dice.below(4, 57), ...at, ...mode };
  }
  const type = dice.one(['Get', 'Get', 'Exists'] as const, 58);
  const which = seen === undefined || ephemeral ? 0 : dice.below(4, 59);
  if (seen === undefined || which < 2) return { type, key, ...mode, ...kept };
  if (which === 2) return { type, key, at: seen.at, ...mode };
  return { type, key, revision: revision(Math.max(0, seen.revision - dice.below(3, 60))), ...mode };
}

/** Updates the client's memory from an answer. */
export function rememberService(held: Held, operation: Operation, answer: ClientAnswer): void {
  if (answer.family === 'lock' && 'resource' in operation) {
    const { resource, type } = operation;
    const { code } = answer;
    if (code === LockCode.locked || code === LockCode.extended) held.locks.add(resource);
    else if (type !== 'GetLock' && code !== LockCode.busy) held.locks.delete(resource);
    return;
  }
  rememberHistory(held.past, operation, answer);
  if (answer.family !== undefined || !('key' in operation)) return;
  const isOfNow = !('at' in operation) && !('revision' in operation);
  if (!isOfNow || !SHOWS.includes(answer.code)) return;
  const known = held.seen.get(operation.key);
  // Sometimes the older revision is kept, so that reads at a timestamp reach further back.
  if (known !== undefined && (answer.revision - known.revision) % 5 !== 0) return;
  if (known !== undefined && compareTimestamps(known.at, answer.lastModified) > 0) return;
  held.seen.set(operation.key, { revision: answer.revision, at: answer.lastModified });
}

/** The codes of answers that carry a key's revision and timestamp. */
export const SHOWS: readonly KeyValueCode[] = [
  KeyValueCode.set,
  KeyValueCode.got,
  KeyValueCode.exists,
  KeyValueCode.deleted,
];
