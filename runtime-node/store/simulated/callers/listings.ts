/** A simulated client that adds keys to buckets with similar names, and lists them in every way. */

import { TOO_MANY, type Listing } from '../../../../sim/store/processes/calls.js';
import { isWavetankError } from '../../../service/client/error.js';
import { call, client } from './caller.js';
import { below, inTurn, oneOf, unique } from './chance.js';

/** The first name begins the others, and the third bucket lies below it. */
const BUCKETS = ['shelf/1', 'shelf/1', 'shelf/10', 'shelf/1/top'];
/** With its key, a row has fewer than 250 bytes. */
const VALUE = 'v'.repeat(200);
const MAX_STOCKINGS = 5;
const ROWS_THAT_FIT = Number(process.env['ROWS_THAT_FIT'] ?? 4_096);

const BY_BUCKET = client.script('get by bucket @name');
const BY_PREFIX = client.script('scan by prefix @name');

interface Way {
  readonly by: string;
  readonly reads: 'bucket' | 'prefix' | 'pages of a bucket';
  list(name: string): Promise<readonly { readonly key?: string }[]>;
}

const nextWay = inTurn<Way>([
  { by: 'getByBucket', reads: 'bucket', list: (name) => client.keys.getByBucket(name) },
  { by: 'scan', reads: 'prefix', list: (name) => client.keys.scan(name) },
  { by: 'iterate', reads: 'pages of a bucket', list: iterate },
  { by: 'a script', reads: 'bucket', list: async (name) => (await BY_BUCKET.run({ name })).entries },
  { by: 'getByBucket', reads: 'bucket', list: (name) => client.keys.getByBucket(`${name}/`) },
  {
    by: 'a transaction',
    reads: 'bucket',
    list: (name) =>
      client.transaction((session) => session.getByBucket(name), {
        locking: oneOf(['optimistic', 'pessimistic']),
        attempts: 1,
      }),
  },
  { by: 'a script', reads: 'prefix', list: async (name) => (await BY_PREFIX.run({ name })).entries },
]);

let stockings = 0;

export async function useShelves(): Promise<void> {
  if (stockings < MAX_STOCKINGS && (stockings === 0 || below(2) === 0)) await stock();
  const way = nextWay();
  const name = oneOf(BUCKETS);
  const listing: Listing = {
    by: way.by,
    of: way.reads === 'prefix' ? { prefix: name } : { bucket: name },
    ...(way.reads !== 'pages of a bucket' && { rowsThatFit: ROWS_THAT_FIT }),
  };
  await call('listing', '', listing, () =>
    way.list(name).then(
      (rows) => rows.flatMap(({ key }) => key ?? []),
      (error: unknown) => {
        if (isWavetankError(error) && error.reason.includes('iterate')) return TOO_MANY;
        throw error;
      },
    ),
  );
}

async function stock(): Promise<void> {
  stockings += 1;
  const keys = [0, 1, 2].map(() => `${oneOf(BUCKETS)}/${unique()}`);
  await Promise.all(
    keys.map((key) => call('stock', '', [key], () => client.keys.set(key, VALUE).then(() => 'stocked'))),
  );
}

async function iterate(name: string): Promise<readonly { readonly key: string }[]> {
  const rows = [];
  for await (const row of client.keys.iterate(name, { limit: oneOf([4, 100]) })) rows.push(row);
  return rows;
}
