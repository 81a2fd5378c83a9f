/**
 * Observers write in several partitions and read the keys back at once, in every way that a client can. They check nothing themselves:
 * their history is judged at the end of the run (`client-history/check.ts`).
 */

import { compareTimestamps } from '../../../core/clock/hybrid-clock.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { outlasting } from '../client-history/expiry.js';
import type { ClientOperation, KeyWrite } from '../client-history/history.js';
import { setOperation } from '../transactions/programs.js';
import {
  list,
  put,
  readKeys,
  scanInScript,
  transactInScript,
  transactInSession,
  type Bucket,
  type ReadOptions,
} from './recorded-calls.js';
import { perform, type Round, type RoundContext, type SideClient } from './round.js';

/** An operator divides this bucket in scenarios with ranges. */
export const DIVIDED_BUCKET: Bucket = bucketOf('seen-0', 4);
const BUCKETS: readonly Bucket[] = [
  DIVIDED_BUCKET,
  ...[1, 2, 3].map((number) => bucketOf(`seen-${number}`, 4)),
];
const MODES: readonly ReadOptions[] = [
  {},
  {},
  {},
  { mode: 'lease' },
  { mode: 'follower' },
  { mode: 'follower' },
  { mode: 'stale' },
];

export const observers: SideClient = {
  workers: 3,
  requests: 40,
  // Few operations succeed in a storm. These rounds also show whether it has lost a write.
  calmRounds: 3,
  pauses: 1,
  round: (context) =>
    context.oneOf([useLists, useLists, useLists, useLists, useTimedKeys, useEphemeralKeys])(context),
};

function bucketOf(name: string, size: number): Bucket {
  return { name, keys: Array.from({ length: size }, (_, number) => `${name}/${number}`) };
}

function* useLists(context: RoundContext): Round {
  const { name, settings, history, below, oneOf } = context;
  const drawn = oneOf(BUCKETS);
  const bucket = { ...drawn, mayBeDivided: drawn === DIVIDED_BUCKET && settings.ranges !== undefined };
  const anyKey = (): string => oneOf(oneOf(BUCKETS).keys);
  // A bucket needs some keys before a listing has several pages.
  const firstKeys = bucket.keys.slice(0, 2).map((key) => ({ key, element: `${name}.first` }));
  const isFilled = history.some(
    ({ outcome, writes }) => outcome === 'committed' && writes.some(({ key }) => key === bucket.keys[1]),
  );
  if (!isFilled) yield* transactInScript(context, [], firstKeys);
  const write = { key: oneOf(bucket.keys), element: name };
  const others = BUCKETS.flatMap((other) => (other === drawn || below(4) === 0 ? [] : oneOf(other.keys)));
  const writes = [write, ...others.map((key) => ({ key, element: name }))];
  yield* oneOf([
    () => transactInScript(context, [], writes),
    () => transactInScript(context, [], writes),
    () => transactInScript(context, [anyKey()], writes),
    () => transactInSession(context, oneOf([undefined, undefined, oneOf(BUCKETS)]), writes),
    () => put(context, write),
  ])();
  yield* observe(context, bucket, oneOf(MODES));
  const times = history.slice(-20).flatMap(({ at }) => (at === undefined || at.node === 0 ? [] : at));
  if (below(3) > 0 || times.length === 0) return;
  const past = { ...oneOf(MODES), at: oneOf(times) };
  yield* below(2) === 0
    ? readKeys(context, 'Get', [write.key, ...others], past)
    : list(context, bucket, { first: 0, limit: 2 }, past);
}

/** Reads a bucket, or some of its keys. */
function observe(context: RoundContext, bucket: Bucket, options: ReadOptions): Round<ClientOperation> {
  const { below, oneOf } = context;
  const { keys } = bucket;
  const listing = (): Round<ClientOperation> =>
    list(
      context,
      bucket,
      { first: below(6) === 0 ? below(keys.length) : 0, limit: oneOf([1, 1, 2]) },
      options,
    );
  const plain = [
    ...Array.from({ length: 8 }, () => listing),
    () => list(context, bucket, { first: 0, limit: 100 }, options),
    () => readKeys(context, oneOf(['Get', 'Get', 'Exists'] as const), keys, options),
  ];
  const inTransactions = [
    () => transactInScript(context, keys, []),
    () => scanInScript(context, bucket),
    () => transactInSession(context, bucket, []),
  ];
  return oneOf(options.ephemeral === true ? plain : [...plain, ...inTransactions])();
}

/** A transaction gives two keys a time to live. A later put that lives longer shows by when the first must be gone. */
function* useTimedKeys(context: RoundContext): Round {
  const { name, below, oneOf } = context;
  const bucket = bucketOf(`timed-${name}`, 2);
  const [witness, key] = bucket.keys as [string, string];
  const timeToLiveMs = oneOf([20, 150, 600]);
  const isExtension = below(4) === 0;
  if (isExtension && (yield* perform(setOperation(key, name, {})))?.code !== KeyValueCode.set) return;
  const writes: readonly KeyWrite[] = [
    { key, element: name, timeToLiveMs, ...(isExtension && { isExtension }) },
    { key: `timed-too-${name}/0`, element: name, timeToLiveMs },
  ];
  const { outcome } = yield* below(3) === 0
    ? transactInSession(context, undefined, writes)
    : transactInScript(context, [], writes);
  const longerMs = outlasting(timeToLiveMs);
  yield* put(context, { key: witness, element: name, timeToLiveMs: longerMs });
  // A read settles the transaction, so most rounds do without this one.
  if (below(3) === 0 || outcome !== 'committed') yield* observe(context, bucket, oneOf(MODES));
  yield { pauseMs: oneOf([timeToLiveMs, 2 * longerMs, 2 * longerMs]) };
  yield* readKeys(context, 'Get', [witness], {});
  yield* observe(context, bucket, oneOf(MODES));
}

/** Ephemeral keys are lost with their leader. So the round counts only if a key that it has written first is still there at its end. */
function* useEphemeralKeys(outer: RoundContext): Round {
  const context = { ...outer, history: [] };
  const { name, oneOf } = context;
  const bucket = bucketOf(`fleeting-${name}`, 3);
  // A listing shows its empty value as a list that nobody has appended to.
  const witness = { key: `${bucket.name}/witness`, ephemeral: true } as const;
  const first = yield* perform({ ...setOperation(witness.key, '', {}), ...witness });
  if (first === undefined || first.family !== undefined || first.code !== KeyValueCode.set) return;
  const writesOf = (keys: readonly string[], element: string): readonly KeyWrite[] =>
    keys.map((key) => ({ key, element }));
  yield* transactInScript(context, [], writesOf(bucket.keys.slice(0, 2), 'first'), true);
  const elsewhere = [1, 2].map((number) => `fleeting-${name}-${number}/0`);
  yield* transactInScript(context, [], writesOf([...bucket.keys.slice(2), ...elsewhere], 'second'), true);
  yield* observe(context, bucket, { ...oneOf([{}, { mode: 'lease' }] as const), ephemeral: true });
  const last = yield* perform({ type: 'Get', ...witness });
  if (
    last === undefined ||
    last.family !== undefined ||
    compareTimestamps(last.lastModified, first.lastModified) !== 0
  )
    return;
  outer.history.push(...context.history);
  outer.reach('a client read ephemeral keys of one leader');
}
