/** A simulated client that changes the keys of a prefix in every way, and mirrors that prefix. */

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

const pairIn = (bucket: string) => ({ left: `${bucket}/left`, right: `${bucket}/right` });

const nextChange = inTurn<(bucket: string) => Promise<unknown>>([
  (bucket) => SET_PAIR.run({ ...pairIn(bucket), value: unique() }),
  async (bucket) => {
    const key = `${bucket}/${unique()}`;
    await client.keys.set(key, 'v');
    own.push(key);
    tell({ mirror: 'added', key });
  },
  (bucket) => client.keys.set(`${bucket}/lease-${unique()}`, 'v', { expiresMs: LEASE_MS }),
  (bucket) =>
    below(2) === 0 ? DELETE_PAIR.run(pairIn(bucket)) : SET_PAIR.run({ ...pairIn(bucket), value: unique() }),
  async () => {
    const key = own.length > 1 ? own.shift() : undefined;
    if (key === undefined) return;
    tell({ mirror: 'removes', key });
    await client.keys.delete(key);
    tell({ mirror: 'removed', key });
  },
]);

export async function changeMirrored(): Promise<void> {
  await nextChange()(oneOf(BUCKETS)).catch(unlessExpected);
}

/** Opens a mirror, and closes it after it has caught up with the store once or several times. */
export async function useMirror(): Promise<void> {
  tell({ mirror: 'opens' });
  const mirror = await client.keys.mirror(PREFIX, { onChange: report }).catch(unlessExpected);
  if (mirror === undefined) return;
  do {
    await sleep(below(1_000));
    await catchUp(mirror);
  } while (below(2) === 0);
  await mirror.close();
}

function report(changed: readonly string[], mirror: Mirror): void {
  const keys = mirror
    .keys()
    .map((key): ShownKey => [key, mirror.get(key)?.revision ?? -1, mirror.getText(key) ?? '']);
  tell({ mirror: 'shows', keys, changed });
}

/** Waits until the mirror has each key that the store has now, and has dropped each key that the store no longer has. */
async function catchUp(mirror: Mirror): Promise<void> {
  const had = mirror.keys().map((key) => ({ key, revision: mirror.get(key)?.revision }));
  const rows = await readAll().catch(unlessExpected);
  if (rows === undefined) return;
  const gone = had.filter(({ key }) => !rows.some((row) => row.key === key));
  const isBehind = async ({ key, revision }: (typeof rows)[number]): Promise<boolean> => {
    const shown = mirror.get(key);
    return shown
      ? shown.revision < revision
      : ((await client.keys.exists(key).catch(unlessExpected)) ?? true);
  };
  for (const row of rows) while (await isBehind(row)) await sleep(POLL_MS);
  for (const { key, revision } of gone) while (mirror.get(key)?.revision === revision) await sleep(POLL_MS);
  tell({ done: 'mirror' });
}

async function readAll(): Promise<readonly { readonly key: string; readonly revision: number }[]> {
  const rows = [];
  for (const bucket of BUCKETS) for await (const row of client.keys.iterate(bucket)) rows.push(row);
  return rows;
}
