/**
 * A client that writes in several partitions and reads the keys back at once, in every way that the real client has. Its history is
 * judged by the checker of the simulator's observers (`sim/store/client-history/check.ts`).
 */

import { WavetankError, type WavetankClient } from '../../../runtime-node/client/index.js';
import { drawBelow, type Stream } from '../../../sim/index.js';
import { outlasting } from '../../../sim/store/client-history/expiry.js';
import type {
  ClientOperation,
  Guarantee,
  KeyRead,
  KeyWrite,
} from '../../../sim/store/client-history/history.js';
import { readOfRow, readsOfRows } from '../../../sim/store/client-history/rows.js';
import { scriptOf } from '../../../sim/store/client-history/scripts.js';
import { pause } from './inject.js';
import type { KeyNames } from './key-names.js';

export interface Observer {
  readonly number: number;
  readonly stream: Stream;
  readonly client: WavetankClient;
  readonly names: KeyNames;
  readonly history: ClientOperation[];
}

interface Round extends Observer {
  readonly name: string;
  readonly oneOf: <T>(choices: readonly T[]) => T;
}

const BUCKETS = [0, 1, 2, 3];
const KEYS = [0, 1, 2, 3];
/** The clients take new keys after this number of operations, so that lists stay short. */
const OPERATIONS_PER_GENERATION = 200;
const MODES = ['linearizable', 'linearizable', 'lease', 'follower', 'stale'] as const;
/** An error with another code is a mistake of the store or of this client. */
const FAILURES: readonly string[] = [
  'aborted',
  'alreadyLocked',
  'errored',
  'mustRetry',
  'unavailable',
  'admissionRefused',
];

/** @returns whether the last read was answered. */
export async function observe(observer: Observer, count: number): Promise<boolean> {
  const { number, stream, names, history } = observer;
  let draws = 0;
  const oneOf = <T>(choices: readonly T[]): T =>
    choices[drawBelow(stream, choices.length, count, (draws += 1))] as T;
  const round = { ...observer, name: `${number}.${count}`, oneOf };
  if (count % 12 === 0) return useTimedKeys(round);
  const generation = Math.floor(history.length / OPERATIONS_PER_GENERATION);
  const keysOf = (bucket: number): readonly string[] => KEYS.map((i) => names.list(generation, bucket, i));
  const keys = keysOf(oneOf(BUCKETS));
  const written = new Set([oneOf(keys), oneOf(keysOf(oneOf(BUCKETS))), oneOf(keysOf(oneOf(BUCKETS)))]);
  await transact(
    round,
    [],
    [...written].map((key) => ({ key, element: round.name })),
  );
  return read(round, keys);
}

/** A transaction gives two keys a time to live. A later put that lives longer shows by when the first must be gone. */
async function useTimedKeys(round: Round): Promise<boolean> {
  const { name: element, client, oneOf } = round;
  const [witness, key] = [`timed-${element}/0`, `timed-${element}/1`];
  const timeToLiveMs = oneOf([20, 100]);
  await transact(
    round,
    [],
    [key, `timed-too-${element}/0`].map((one) => ({ key: one, element, timeToLiveMs })),
  );
  const expiresMs = outlasting(timeToLiveMs);
  await record(round, 'set', 'atomic', [{ key: witness, element, timeToLiveMs: expiresMs }], async () => {
    await client.keys.set(witness, element, { expiresMs });
    return [];
  });
  await pause(oneOf([0, 1.2 * expiresMs]));
  await record(round, 'get', 'each key', [], async () => [
    readOfRow(witness, (await client.keys.get(witness)) ?? {}),
  ]);
  return read(round, [witness, key]);
}

function transact(round: Round, reads: readonly string[], writes: readonly KeyWrite[]): Promise<boolean> {
  return record(round, 'script', 'atomic', writes, async () => {
    const { entries } = await round.client.script(scriptOf(reads, writes)).run();
    return reads.map((key, place) => readOfRow(key, { value: entries[place]?.value }));
  });
}

/** Reads neighbouring keys of one bucket. */
function read(round: Round, keys: readonly string[]): Promise<boolean> {
  const { client, history, oneOf } = round;
  const [start, end] = [keys[0], keys.at(-1)] as [string, string];
  const bucket = start.slice(0, start.lastIndexOf('/'));
  const range = { start, end, endInclusive: true, limit: oneOf([1, 2, 100]) };
  const mode = oneOf(MODES);
  const at = oneOf([undefined, undefined, undefined, history.at(-8)?.reads[0]?.lastModified]);
  const options = { read: mode, ...(at && { at }) };
  const plain = (
    kind: string,
    guarantee: Guarantee,
    work: () => Promise<readonly KeyRead[]>,
  ): Promise<boolean> =>
    record(round, `${mode} ${kind}`, mode === 'stale' ? 'stale' : at ? 'past' : guarantee, [], work, {
      ...(at && { at }),
      ...(mode === 'follower' && { isFromFollower: true }),
    });
  const each = (work: (key: string) => Promise<KeyRead>): Promise<readonly KeyRead[]> =>
    Promise.all(keys.map(work));
  const listing = (): Promise<boolean> =>
    plain('listing', 'listing', async () =>
      readsOfRows(keys, await all(client.keys.iterate(bucket, { ...range, ...options }))),
    );
  return oneOf([
    listing,
    listing,
    listing,
    () =>
      plain('get', 'each key', () =>
        each(async (key) => readOfRow(key, (await client.keys.get(key, options)) ?? {})),
      ),
    () =>
      plain('exists', 'each key', () =>
        each(async (key) => ({ key, found: (await client.keys.exists(key, options)) ? 'exists' : [] })),
      ),
    () =>
      plain('scan', 'each key', async () => {
        const rows = await client.keys.scan(start.slice(0, -1), options);
        return readsOfRows(keys, rows);
      }),
    () =>
      record(round, 'getMany', 'each key', [], async () => {
        const rows = await client.keys.getMany(keys);
        const answered = rows.filter(({ outcome }) => outcome === 'got' || outcome === 'doesNotExist');
        return answered.map((row) => readOfRow(row.key, row.outcome === 'got' ? row : {}));
      }),
    () => transact(round, keys, []),
    () =>
      record(round, 'session', 'atomic', [], async () => {
        await using session = await client.begin({ locking: 'optimistic' });
        const rows = await all(session.iterate(bucket, range));
        await session.commit();
        return readsOfRows(keys, rows);
      }),
  ])();
}

async function all<T>(items: AsyncIterable<T>): Promise<readonly T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** Records one operation. @returns whether it has succeeded. */
async function record(
  { number, history }: Round,
  kind: string,
  guarantee: Guarantee,
  writes: readonly KeyWrite[],
  work: () => Promise<readonly KeyRead[]>,
  more: Pick<ClientOperation, 'at' | 'isFromFollower'> = {},
): Promise<boolean> {
  const operation: ClientOperation = {
    client: `o${number}`,
    kind,
    guarantee,
    invokedAt: performance.now(),
    answeredAt: undefined,
    outcome: 'unknown',
    reads: [],
    writes,
    ...more,
  };
  history.push(operation);
  try {
    operation.reads.push(...(await work()));
    Object.assign(operation, { outcome: 'committed', answeredAt: performance.now() });
  } catch (error) {
    if (!(error instanceof WavetankError) || !FAILURES.includes(error.code)) throw error;
    if (!error.isOutcomeUnknown)
      Object.assign(operation, { outcome: 'aborted', answeredAt: performance.now() });
  }
  return operation.outcome === 'committed';
}
