/**
 * A simulated client runs several scripts at once that can share a commit. They are frequent enough for the client to choose a node
 * for them (`client/script-node.ts`), on which they meet those of the other client.
 */

import type { MicroOperation } from '../../../../sim/check/isolation/history.js';
import { call, client } from './caller.js';
import { below, unique } from './chance.js';

const AT_ONCE = 3;
const BUCKETS = 3;
const LISTS_PER_BUCKET = 4;
/** New lists are used after this time, so that none outgrows a tiny limit on values. */
const LIST_AGE_MS = 4_000;

const APPEND_TO_BOTH = client.script(
  'let a = get @a let b = get @b if a == null then let a = "" end if b == null then let b = "" end ' +
    'set @a concat(a, @x) set @b concat(b, @y) return [a, b]',
);

export async function runScripts(): Promise<void> {
  await Promise.all(Array.from({ length: AT_ONCE }, appendToTwoLists));
}

async function appendToTwoLists(): Promise<void> {
  const bucket = below(BUCKETS);
  const [first, second] = [appendIn(bucket), appendIn((bucket + 1) % BUCKETS)];
  await call('transaction', '', [first, second], async () => {
    const parameters = { a: first.key, x: `${first.value} `, b: second.key, y: `${second.value} ` };
    const lists = (await APPEND_TO_BOTH.run(parameters)).texts();
    return [first, second].flatMap((append, place): readonly MicroOperation[] => [
      { type: 'list', key: append.key, values: (lists[place] ?? '').split(' ').slice(0, -1) },
      append,
    ]);
  });
}

function appendIn(bucket: number): { readonly type: 'append'; readonly key: string; readonly value: string } {
  const age = Math.floor(Date.now() / LIST_AGE_MS) % 1_000;
  return { type: 'append', key: `shared-${bucket}/${age}.${below(LISTS_PER_BUCKET)}`, value: unique() };
}
