/**
 * The client program for simulating Wavetank's own runtime (`runtime-system.ts`). It uses single keys, batches, scripts,
 * transactions, a lock and a watch at the same time, and records the answers for the history checks.
 */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { NO_RECORD, NO_SESSION } from '../../../core/transactions/lost-session.js';
import type { MicroOperation } from '../../../sim/check/isolation/history.js';
import type { CallInput, Calls, ClientFact, NO_EFFECT } from '../../../sim/store/processes/client-checks.js';
import { createClient } from '../../client/client.js';
import { isWavetankError } from '../../client/common/error.js';
import type { SetOptions } from '../../client/key-options.js';
import type { Lock } from '../../client/lock.js';
import { note, record } from '../../facts/facts.js';

const [leaseMs = '', ...endpoints] = process.argv.slice(2);
const client = createClient({ endpoints, timeoutMs: Number(process.env['TIMEOUT_MS']) });
const tell: (fact: ClientFact) => void = note;
const below = (count: number): number => Math.floor(count * Math.random());
const unique = (): string => randomUUID().slice(0, 8);
/** The keys that transactions append to. Each has another prefix, so that they are hashed to several partitions. */
const LISTS = ['a/list', 'b/list', 'c/list'];
const REGISTERS = 'registers/';

/** Performs a call and records it in the history. Returns undefined if it has failed with an expected error. */
async function call<Kind extends keyof Calls>(
  kind: Kind,
  key: string,
  input: Calls[Kind][0],
  perform: () => Promise<Calls[Kind][1]>,
): Promise<Calls[Kind][1] | undefined> {
  let result: Calls[Kind][1] | undefined;
  const attempt = async (): Promise<Calls[Kind][1] | typeof NO_EFFECT> => {
    try {
      result = await perform();
      tell({ done: kind });
      return result;
    } catch (error) {
      if (isExpected(error) && !error.isOutcomeUnknown) return 'no effect';
      throw error;
    }
  };
  await record({ kind, input } satisfies CallInput, attempt, key).catch((error: unknown) => {
    if (!isExpected(error)) throw error;
  });
  return result;
}

/** Whether an injected fault can cause this error. Any other error fails the run. */
function isExpected(error: unknown): error is { readonly isOutcomeUnknown: boolean } {
  const codes = [
    'unavailable',
    'mustRetry',
    'aborted',
    'alreadyLocked',
    'admissionRefused',
    'historyUnavailable',
  ];
  if (!isWavetankError(error)) return false;
  // `errored` is expected for a script or a session whose node has crashed, but not for an error in a line of the script. The
  // history check verifies `isOutcomeUnknown`.
  if (error.code === 'errored' && error.operation.startsWith('Script')) return !/line \d/.test(error.reason);
  return (
    codes.includes(error.code) ||
    (error.code === 'errored' && [NO_SESSION, NO_RECORD].some((words) => error.reason.includes(words)))
  );
}

async function write(key: string, value: string, options: SetOptions): Promise<boolean> {
  const { written, revision } = await client.keys.set(key, value, options);
  if (written) tell({ type: 'wrote', key, revision, value });
  return written;
}

async function useRegister(): Promise<void> {
  const key = `${REGISTERS}${below(2)}`;
  const value = unique();
  const read = await call('register', key, { type: 'read' }, async () => ({
    type: 'read',
    value: (await client.keys.getText(key)) ?? null,
  }));
  if (read?.type !== 'read' || below(4) === 0) {
    await call('register', key, { type: 'write', value }, () =>
      write(key, value, {}).then(() => ({ type: 'written' })),
    );
    return;
  }
  const from = read.value;
  await call('register', key, { type: 'compareAndSet', from, to: value }, async () => ({
    type: (await write(key, value, from === null ? { ifNotExists: true } : { ifValue: from }))
      ? 'swapped'
      : 'failed',
  }));
}

/** Reads two lists, and appends to each. */
async function transact(): Promise<void> {
  const appends = LISTS.toSpliced(below(LISTS.length), 1).map(
    (key) => ({ type: 'append', key, value: unique() }) as const,
  );
  await call('transaction', '', appends, () =>
    client.transaction(
      async (session) => {
        const done: MicroOperation[] = [];
        for (const append of appends) {
          const values = (await session.getText(append.key))?.split(' ') ?? [];
          await session.set(append.key, [...values, append.value].join(' '));
          done.push({ type: 'list', key: append.key, values }, append);
        }
        return done;
      },
      { locking: below(2) === 0 ? 'optimistic' : 'pessimistic', attempts: 3 },
    ),
  );
}

const SET = client.script('set @key @value');
const SET_TWO = client.script('set @key @value set @other @value');

/** Writes that have no operation id, and so must not be repeated. */
const UNREPEATABLE: readonly ((key: string, value: string) => Promise<unknown>)[] = [
  (key, value) => SET.run({ key, value }),
  (key, value) => SET_TWO.run({ key, value, other: `${below(3)}/other` }),
  (key, value) => client.keys.setMany([{ key, value }]),
];

/**
 * Makes one write that must not be repeated, and checks that it took effect at most once. Each write uses a new key, so that no
 * later write hides a duplicate.
 */
async function writeOnce(): Promise<void> {
  const [key, value] = [`once/${unique()}`, unique()];
  const perform = UNREPEATABLE[below(UNREPEATABLE.length)];
  await call('register', key, { type: 'write', value }, async () => {
    await perform?.(key, value);
    return { type: 'written' };
  });
  const read = async (): Promise<Calls['register'][1]> => {
    const found = await client.keys.get(key);
    if (found === undefined) return { type: 'read', value: null };
    return { type: 'read', value: found.revision === 0 ? value : `${value}, written again` };
  };
  while ((await call('register', key, { type: 'read' }, read)) === undefined) await sleep(100);
}

async function holdLock(): Promise<void> {
  const [owner, expiresMs] = [unique(), Number(leaseMs)];
  const autoExtend = below(2) === 0;
  let lock = undefined as Lock | undefined;
  await call('lock', 'job', { owner, request: { type: 'acquire', leaseMs: expiresMs } }, async () => {
    lock = await client.locks.acquire('job', { owner, expiresMs, autoExtend });
    return lock.isAcquired ? { type: 'locked', token: lock.fencingToken } : { type: 'refused' };
  });
  const held = lock;
  if (held?.isAcquired !== true) return;
  const acquiredAt = performance.now();
  for (let steps = below(20); steps > 0 && held.leftMs() > 0; steps -= 1) {
    const endsAfterMs = performance.now() + held.leftMs() - acquiredAt;
    tell({ type: 'holds', token: held.fencingToken, ...(!autoExtend && { endsAfterMs }) });
    await sleep(expiresMs / 10);
  }
  await call('lock', 'job', { owner, request: { type: 'release' } }, async () => ({
    type: (await held.release()) ? 'released' : 'refused',
  }));
}

async function watch(): Promise<void> {
  tell({ type: 'watches' });
  try {
    for await (const { key, revision, value } of client.keys.watch(REGISTERS))
      tell({ type: 'sees', key, revision, value: Buffer.from(value ?? []).toString() });
  } catch (error) {
    if (!isExpected(error)) throw error;
  }
}

async function repeat(work: () => Promise<void>, maxPauseMs: number): Promise<never> {
  for (;;) {
    await work();
    await sleep(below(maxPauseMs));
  }
}

await Promise.all([
  repeat(useRegister, 600),
  repeat(transact, 1_500),
  repeat(writeOnce, 600),
  repeat(holdLock, 600),
  repeat(watch, 200),
]);
