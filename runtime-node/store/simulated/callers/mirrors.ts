/** A simulated client that mirrors a prefix, and changes its keys in every way. It writes in bursts, so that few writes make races. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ShownKey } from '../../../../sim/store/processes/mirror-checks.js';
import type { Mirror } from '../../client/mirror.js';
import { client, tell, unlessExpected } from './caller.js';
import { below, inTurn, oneOf, unique } from './chance.js';

const PREFIX = 'mirrored/';
const BUCKETS = [`${PREFIX}1`, `${PREFIX}2`];
const LEASE_MS = 300;
const POLL_MS = 200;

const SET_PAIR = client.script('set @left @value set @right @value');
const DELETE_PAIR = client.script('delete @left delete @right');

/** The keys that this client has added, and has not begun to remove. Nobody else writes them. */
const own: string[] = [];
let mirror: Mirror | undefined;

const pairIn = (bucket: string) => ({ left: `${bucket}/left`, right: `${bucket}/right` });
const setPair = (bucket: string) => SET_PAIR.run({ ...pairIn(bucket), value: unique() });

const nextChange = inTurn<(bucket: string) => Promise<unknown>>([
  setPair,
  (bucket) => client.keys.set(`${bucket}/lease-${unique()}`, 'v', { expiresMs: LEASE_MS }),
  setPair,
  (bucket) => DELETE_PAIR.run(pairIn(bucket)),
  removeOne,
]);

/** Makes a burst of changes, and waits until the mirror has them. Half of the bursts get a new mirror, which opens meanwhile. */
export async function useMirror(): Promise<void> {
  const bucket = oneOf(BUCKETS);
  const changes = [0, 1, 2].map(() => nextChange()(bucket).catch(unlessExpected));
  if (mirror === undefined || below(2) === 0) {
    await mirror?.close();
    if (below(2) === 0) await Promise.race(changes);
    tell({ mirror: 'opens' });
    mirror = await client.keys.mirror(PREFIX, { onChange: report }).catch(unlessExpected);
  }
  await Promise.all(changes);
  const last = await addOne(bucket).catch(unlessExpected);
  if (mirror === undefined || last === undefined) return;
  while (mirror.get(last) === undefined) await sleep(POLL_MS);
  for (const key of mirror.keys()) while (key.includes('/lease-') && mirror.get(key)) await sleep(POLL_MS);
  tell({ done: 'mirror' });
}

async function addOne(bucket: string): Promise<string> {
  const key = `${bucket}/${unique()}`;
  tell({ mirror: 'adds', key });
  await client.keys.set(key, 'v');
  own.push(key);
  tell({ mirror: 'added', key });
  return key;
}

async function removeOne(): Promise<void> {
  const key = own.shift();
  if (key === undefined) return;
  tell({ mirror: 'removes', key });
  await client.keys.delete(key);
  tell({ mirror: 'removed', key });
}

function report(changed: readonly string[], shown: Mirror): void {
  const keys = shown
    .keys()
    .map((key): ShownKey => [key, shown.get(key)?.revision ?? -1, shown.getText(key) ?? '']);
  tell({ mirror: 'shows', keys, changed });
}
