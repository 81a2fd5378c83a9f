/** A simulated client's use of keys that all clients share: registers, a watch on them, and transactions. */

import type { MicroOperation } from '../../../../sim/check/isolation/history.js';
import { DEPENDENCY } from '../../../../sim/store/processes/client-checks.js';
import type { SetOptions } from '../../client/key-options.js';
import { call, client, tell, unlessExpected } from './caller.js';
import { below, unique } from './chance.js';

/** The keys that transactions append to. Each has another prefix, so that they are hashed to several partitions. */
const LISTS = ['a/list', 'b/list', 'c/list'];
const REGISTERS = 'registers/';

async function write(key: string, value: string, options: SetOptions): Promise<boolean> {
  const { written, revision } = await client.keys.set(key, value, options);
  if (written) tell({ type: 'wrote', key, revision, value });
  return written;
}

export async function useRegister(): Promise<void> {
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
export async function transact(): Promise<void> {
  const appends = LISTS.toSpliced(below(LISTS.length), 1).map(
    (key) => ({ type: 'append', key, value: unique() }) as const,
  );
  const committed = await call('transaction', '', appends, () =>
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
  if (committed?.some((step) => step.type === 'list' && step.values?.length !== 0) === true)
    tell({ done: DEPENDENCY });
}

export async function watch(): Promise<void> {
  tell({ type: 'watches' });
  try {
    for await (const { key, revision, value } of client.keys.watch(REGISTERS))
      tell({ type: 'sees', key, revision, value: Buffer.from(value ?? []).toString() });
  } catch (error) {
    unlessExpected(error);
  }
}
