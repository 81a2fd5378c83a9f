import { describe, expect, it } from 'vitest';

import type { Persist, StorageChange } from '../../../../core/machine/machine.js';
import { writeNumber } from '../../../../core/machine/units.js';
import { queueState } from '../../../../runtime-node/adapter/storage/state-queue.js';
import {
  createStateStore,
  type BatchStore,
  type StateStore,
} from '../../../../runtime-node/adapter/storage/state-store.js';
import { createWriteQueue, type WriteQueue } from '../../../../runtime-node/adapter/storage/write-queue.js';
import { textCodec } from '../support/text-codec.js';

/** Stores whose writes end when the test says so. `steps` lists the calls that they got. */
interface Rig {
  readonly queue: WriteQueue<string>;
  readonly steps: string[];
  readonly events: string[];
  /** Ends the oldest pending write. */
  finish(): Promise<void>;
  finishNewest(): Promise<void>;
  breakDown(error?: Error): Promise<void>;
}

/** Keys that begin with `state/` or `cold/` lie in the state store. */
function rig(knowsLanes = true): Rig {
  const steps: string[] = [];
  const events: string[] = [];
  const pending: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = [];
  const wait = (): Promise<void> => new Promise((resolve, reject) => pending.push({ resolve, reject }));
  const database: BatchStore = {
    batch() {
      const keys: string[] = [];
      return {
        put: (key) => keys.push(key),
        del: (key) => keys.push(`-${key}`),
        write() {
          steps.push(`state: ${keys.join(' ')}`);
          return wait();
        },
      };
    },
    clear({ gte, lt }) {
      steps.push(`clear [${gte.replace('\0', '+')}, ${lt})`);
      return wait();
    },
  };
  const queueOf: { queue?: WriteQueue<string> } = {};
  const state: StateStore<string> = queueState(
    createStateStore(database, textCodec, { batches: 0, removedUpTo: 0 }, (error) =>
      queueOf.queue?.fail(error),
    ),
  );
  let sequence = 0;
  const log = {
    append: (changes: readonly { readonly type: string }[]) => {
      sequence += 1;
      steps.push(`log: ${changes.map(describeChange).join(' ')}`);
      return wait();
    },
    note: () => undefined,
    sequence: () => sequence,
  };
  const isState = (key: string): boolean => key.startsWith('state/') || key.startsWith('cold/');
  const queue = createWriteQueue({ log, state, isState }, textCodec, {
    completed: (write) => events.push(`completed ${write}`),
    ...(knowsLanes && {
      partlyCompleted: (write, background) => events.push(`completed ${write}, background ${background}`),
    }),
    failed: (write, reason) => events.push(`failed ${write}: ${reason}`),
  });
  queueOf.queue = queue;
  return {
    queue,
    steps,
    events,
    async finish() {
      pending.shift()?.resolve();
      await settled();
    },
    async finishNewest() {
      pending.pop()?.resolve();
      await settled();
    },
    async breakDown(error = new Error('the disk is on fire')) {
      pending.shift()?.reject(error);
      await settled();
    },
  };
}

function describeChange(change: {
  readonly type: string;
  readonly key?: string;
  readonly from?: string;
}): string {
  return change.type === 'Put' ? `${change.key}` : `${change.type}(${change.key ?? change.from})`;
}

/** Waits until all pending promise jobs have run. */
async function settled(): Promise<void> {
  for (let i = 0; i < 3; i += 1) await new Promise((resolve) => setImmediate(resolve));
}

const put = (key: string): StorageChange<string> => ({ type: 'Put', key, value: `of ${key}` });
const drop = (key: string): StorageChange<string> => ({ type: 'Drop', key });
const dropRange = (from: string, before: string): StorageChange<string> => ({
  type: 'DropRange',
  from,
  before,
});

function persist(write: number, ...changes: readonly StorageChange<string>[]): Persist<string> {
  return { type: 'Persist', write: writeNumber(write), changes };
}

describe('group commit', () => {
  it('gathers what comes during a write into one record, and reports only its last write', async () => {
    const { queue, steps, events, finish } = rig();

    queue.write(persist(1, put('a')));
    await settled();
    queue.write(persist(2, put('b')));
    queue.write(persist(3, put('c'), put('d')));
    await settled();
    expect(events).toEqual([]);
    await finish();

    expect(events).toEqual(['completed 1']);
    expect(steps).toEqual(['log: a', 'log: b c d']);
    await finish();
    expect(events).toEqual(['completed 1', 'completed 3']);
  });

  it('goes on with a write that comes just when the one before it is done', async () => {
    const { queue, events, finish } = rig();

    queue.write(persist(1, put('a')));
    await settled();
    await finish();
    queue.write(persist(2, put('b')));
    await settled();
    await finish();

    expect(events).toEqual(['completed 1', 'completed 2']);
  });

  it('reports a write that changes nothing', async () => {
    const { queue, steps, events } = rig();

    queue.write(persist(1));
    await settled();

    expect(steps).toEqual([]);
    expect(events).toEqual(['completed 1']);
  });
});

describe('a write to both stores', () => {
  it('has its data durable before the record that names them, and removes what the record replaces afterwards', async () => {
    const { queue, steps, events, finish } = rig();

    queue.write(
      persist(1, put('switch'), put('state/new'), drop('state/old'), dropRange('state/a', 'state/c')),
    );
    await settled();
    expect(steps).toEqual(['state: batches data/state/new']);
    await finish();
    expect(steps.slice(1)).toEqual(['log: switch DropState(state/old)']);
    expect(events).toEqual([]);
    await finish();

    expect(events).toEqual(['completed 1']);
    expect(steps.slice(2)).toEqual(['clear [data/state/a, data/state/c)', 'state: removed -data/state/old']);
  });

  it('writes state alone in one batch, with its removals', async () => {
    const { queue, steps, events, finish } = rig();

    queue.write(persist(1, put('state/new'), drop('state/old')));
    await settled();
    await finish();

    expect(steps).toEqual(['state: batches data/state/new -data/state/old']);
    expect(events).toEqual(['completed 1']);
  });
});

describe('a dropped range of the state store', () => {
  it('is cleared while later writes go on', async () => {
    const { queue, steps, events, finish } = rig();

    queue.write(persist(1, dropRange('state/a', 'state/c')));
    await settled();
    queue.write(persist(2, put('state/x')));
    await settled();

    expect(steps).toEqual(['clear [data/state/a, data/state/c)', 'state: batches data/state/x']);
    expect(events).toEqual(['completed 1']);
    await finish();
    await finish();
    expect(events).toEqual(['completed 1', 'completed 2']);
  });

  it('spares the keys that the same write puts there after it', async () => {
    const { queue, steps, finish } = rig();

    queue.write(persist(1, put('state/b'), dropRange('state/a', 'state/e'), put('state/c')));
    await settled();
    await finish();
    await finish();

    expect(steps.slice(1)).toEqual([
      'clear [data/state/a, data/state/c)',
      'clear [data/state/c+, data/state/e)',
    ]);
  });

  it('holds back only a batch that writes into it', async () => {
    const { queue, steps, events, finish } = rig();

    queue.write(persist(1, dropRange('state/a', 'state/c')));
    await settled();
    queue.write(persist(2, put('state/b')));
    await settled();
    expect(steps).toEqual(['clear [data/state/a, data/state/c)']);
    await finish();

    expect(steps.slice(1)).toEqual(['state: batches data/state/b']);
    await finish();
    expect(events).toEqual(['completed 1', 'completed 2']);
  });
});

describe('a store that fails', () => {
  it('fails the write once, and takes no more', async () => {
    const { queue, steps, events, breakDown } = rig();

    queue.write(persist(1, put('a')));
    await settled();
    queue.write(persist(2, put('b')));
    await breakDown();
    queue.write(persist(3, put('c')));
    await settled();

    expect(events).toEqual(['failed 1: the disk is on fire']);
    expect(steps).toEqual(['log: a']);
    await queue.settled();
  });

  it('in the background fails the next write that is not durable', async () => {
    const { queue, events, breakDown } = rig();

    queue.write(persist(4, dropRange('state/a', 'state/c')));
    await settled();
    await breakDown();

    expect(events).toEqual(['completed 4', 'failed 5: the disk is on fire']);
    await queue.settled();
  });

  it('says what to do where the disk is full', async () => {
    const { queue, events, breakDown } = rig();

    queue.write(persist(1, put('a')));
    await settled();
    await breakDown(Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' }));

    expect(events[0]).toContain('its disk is full');
    expect(events[0]).toContain('What was acknowledged is durable');
  });
});

describe('the background lane', () => {
  const later = (key: string): StorageChange<string> => ({ type: 'Put', key, value: '', inBackground: true });

  /** The state store is busy with write 1, which the log already has. */
  async function behind(): Promise<Rig> {
    const made = rig();
    made.queue.write(persist(1, later('cold/a')));
    await settled();
    return made;
  }

  it('holds up no write of the log, and joins what waits for it', async () => {
    const { queue, steps, events, finish, finishNewest } = await behind();

    for (const write of [2, 3]) {
      queue.write(persist(write, later(`cold/${write}`), put(`${write}`)));
      await settled();
      await finishNewest();
    }
    expect(events).toEqual([1, 2, 3].map((write) => `completed ${write}, background 0`));
    await finish();
    expect(events.at(-1)).toBe('completed 3, background 1');
    await finish();

    expect(events.at(-1)).toBe('completed 3');
    expect(steps.at(-1)).toMatch(/^state: .*cold\/2 .*cold\/3$/);
  });

  it('removes a key only after its Put', async () => {
    const { queue, steps, finish, finishNewest } = await behind();

    queue.write(persist(2, put('b'), drop('cold/a')));
    await settled();
    await finishNewest();
    expect(steps).toHaveLength(2);
    await finish();

    expect(steps[2]).toMatch(/^state: .*-.*cold\/a$/);
  });

  it('fails the queue when it fails', async () => {
    const { queue, events, breakDown } = await behind();

    await breakDown();
    queue.write(persist(2, put('b')));
    await queue.settled();

    expect(events).toEqual(['completed 1, background 0', expect.stringMatching(/^failed 2: .*on fire/)]);
  });

  it('is not used for a listener that does not know it', async () => {
    const { queue, events, finish } = rig(false);

    queue.write(persist(1, later('cold/a')));
    await settled();
    expect(events).toEqual([]);
    await finish();

    expect(events).toEqual(['completed 1']);
  });
});
