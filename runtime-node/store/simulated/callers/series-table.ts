/** The series of writes of `series.ts`. Together they have every kind of write. */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { WALLET } from '../../../../sim/store/processes/wallet.js';
import { WavetankError, type WavetankErrorCode } from '../../../service/client/error.js';
import type { ItemResult } from '../../client/many-keys.js';
import { client } from './caller.js';
import { below, oneOf } from './chance.js';

export interface Series {
  readonly writes: readonly Write[];
  readonly read: () => Promise<string>;
}

export interface Write {
  readonly name: string;
  readonly run: () => Promise<unknown>;
  readonly answers: unknown;
  /** What `read` may give afterwards. */
  readonly leaves: readonly string[];
  /** For a write that exceeds a tiny limit: the codes of its refusal. */
  readonly refusedWith?: readonly WavetankErrorCode[];
}

export const NOTHING = 'nothing';

/** The unit of all leases here. No clock is wrong by half of it, so the end of a lease shows which write has given it. */
const DECADE_MS = 10 * 365 * 86_400_000;

const { keys, locks, sequences, holds } = client;
const APPEND = client.script(
  'let old = get @key if is_null(old) then set @key "x" else set @key concat(old, "x") end',
);

function write(name: string, answers: unknown, leaves: string, run: Write['run']): Write {
  return { name, run, answers, leaves: [leaves] };
}

function decadesUntil(expires: Timestamp | undefined): number {
  return expires === undefined ? 0 : Math.round((expires.wall - Date.now()) / DECADE_MS);
}

/** Such as `b 1 2`: the value, the revision, and the decades to live. */
async function readKey(key: string): Promise<string> {
  const found = await keys.get(key);
  if (found === undefined) return NOTHING;
  return `${Buffer.from(found.value ?? []).toString('utf8', 0, 8)} ${found.revision} ${decadesUntil(found.expires)}`;
}

/** The outcome of the first key of a batch. A row can be refused, or have an unknown outcome, although its call returns. */
function outcomeOf([row]: readonly ItemResult[]): string {
  const { outcome, key } = row as ItemResult;
  if (outcome !== 'mustRetry' && outcome !== 'invalidInput') return outcome;
  const isOutcomeUnknown = outcome === 'mustRetry';
  throw new WavetankError({ operation: key, code: outcome, reason: 'of a row', isOutcomeUnknown });
}

function ofKey(key: string): Series {
  const set = async (value: string): Promise<number> => (await keys.set(key, value)).revision;
  const extend = async (decades: number): Promise<boolean> =>
    (await keys.extend(key, decades * DECADE_MS)).extended;
  return {
    writes: [
      write('set', 0, 'a 0 0', () => set('a')),
      write('delete', true, NOTHING, async () => (await keys.delete(key)).deleted),
      write('set', 2, 'b 2 0', () => set('b')),
      write(
        'outdated delete',
        false,
        'b 2 0',
        async () => (await keys.delete(key, { ifRevision: 0 })).deleted,
      ),
      write('extend', true, 'b 2 1', () => extend(1)),
      write('extend', true, 'b 2 2', () => extend(2)),
      write('set', 3, 'c 3 0', () => set('c')),
    ],
    read: () => readKey(key),
  };
}

function ofBatches(key: string): Series {
  const set = (value: string): Promise<string> => keys.setMany([{ key, value }]).then(outcomeOf);
  return {
    writes: [
      write('setMany', 'set', 'a 0 0', () => set('a')),
      write('deleteMany', 'deleted', NOTHING, () => keys.deleteMany([key]).then(outcomeOf)),
      write('setMany', 'set', 'b 2 0', () => set('b')),
    ],
    read: () => readKey(key),
  };
}

function ofTransactions(key: string): Series {
  const script = async (): Promise<string> => (await APPEND.run({ key })).outcome;
  const session = (): Promise<string> =>
    client.transaction(async (open) => {
      const old = (await open.getText(key)) ?? '';
      await open.set(key, `${old}x`);
      return old;
    });
  return {
    writes: [
      write('script', 'set', 'x 0 0', script),
      write('transaction', 'x', 'xx 1 0', session),
      write('script', 'set', 'xxx 2 0', script),
    ],
    read: () => readKey(key),
  };
}

function ofLock(name: string): Series {
  const owner = 'owner';
  const acquire = async (): Promise<boolean> =>
    (await locks.acquire(name, { owner, expiresMs: DECADE_MS })).isAcquired;
  const extend = (decades: number): Promise<boolean> =>
    locks.extend(name, owner, decades * DECADE_MS).then(() => true);
  return {
    writes: [
      write('acquire', true, 'held 1', acquire),
      write('extend', true, 'held 2', () => extend(2)),
      write('extend', true, 'held 3', () => extend(3)),
      write('release', true, NOTHING, () => locks.release(name, owner)),
      write('acquire', true, 'held 1', acquire),
    ],
    async read() {
      const info = await locks.info(name);
      return info === undefined ? NOTHING : `held ${decadesUntil(info.expires)}`;
    },
  };
}

function ofSequence(name: string): Series {
  let first: number | undefined;
  const create = async (increment: number): Promise<boolean> =>
    (await sequences.create(name, { increment })).increment === increment;
  const next = async (): Promise<boolean> => {
    const value = await sequences.next(name, { idempotencyKey: 'first' });
    return value === (first ??= value);
  };
  return {
    writes: [
      write('create', true, 'step 1', () => create(1)),
      write('next', true, 'step 1', next),
      write('next with the same key', true, 'step 1', next),
      write('update', 2, 'step 2', async () => (await sequences.update(name, { increment: 2 })).increment),
      write('delete', true, NOTHING, () => sequences.delete(name)),
      write('create', true, 'step 3', () => create(3)),
    ],
    async read() {
      const found = await sequences.get(name);
      return found === undefined ? NOTHING : `step ${found.increment}`;
    },
  };
}

function ofWallet(subject: string): Series {
  const wallet = client.entity(WALLET, subject.replace('/', '-'));
  return {
    writes: [1, 2, 3].map((count) => write('deposit', 30 * count, `${30 * count}`, () => wallet.ask(30))),
    read: async () => `${(await wallet.read())?.state.cents ?? NOTHING}`,
  };
}

/** Only the earliest hold of the cluster shows. A later series holds an earlier time, so it usually is that one. */
function ofHold(holder: string): Series {
  const wall = 1_000 * (2 ** 28 - (Date.now() % 2 ** 28)) + below(1_000);
  const options = { leaseMs: 30_000 };
  let id = '';
  const acquire = async (): Promise<boolean> => {
    ({ id } = await holds.acquire(holder, new Date(wall), options));
    return true;
  };
  const renew = async (): Promise<boolean> => (await holds.renew(id, options), true);
  const release = async (): Promise<boolean> => (await holds.release(id), true);
  const whileHeld = { answers: true, leaves: ['held', NOTHING] };
  return {
    writes: [
      { name: 'hold', run: acquire, ...whileHeld, refusedWith: ['limitReached'] },
      { name: 'renew', run: renew, ...whileHeld },
      write('release', true, NOTHING, release),
      write('release', true, NOTHING, release),
    ],
    read: async () => ((await holds.floor()).timestamp?.wall === wall ? 'held' : NOTHING),
  };
}

/** The second write exceeds one tiny limit on the size of requests. It is then refused, and has no effect. */
function ofLargeInput(key: string): Series {
  const padding = 'p'.repeat(3_000);
  const others = [1, 2, 3].map((place) => ({ key: `${key}-${place}`, value: '' }));
  const value = 'bbbbbbbb';
  const [name, run] = oneOf<readonly [string, () => Promise<unknown>]>([
    ['set of a large value', () => keys.set(key, value + padding)],
    ['large batch', () => keys.setMany([{ key, value }, ...others]).then(outcomeOf)],
    ['long script', () => client.script(`let p = "${padding}" set @key @value`).run({ key, value })],
  ]);
  const large = write(name, true, `${value} 1 0`, () => run().then(() => true));
  return {
    writes: [
      write('set', 0, 'a 0 0', async () => (await keys.set(key, 'a')).revision),
      { ...large, refusedWith: ['invalidInput', 'errored'] },
    ],
    read: () => readKey(key),
  };
}

export const ALL_SERIES: readonly ((subject: string) => Series)[] = [
  ofKey,
  ofWallet,
  ofLock,
  ofTransactions,
  ofSequence,
  ofBatches,
  ofHold,
  ofLargeInput,
];
