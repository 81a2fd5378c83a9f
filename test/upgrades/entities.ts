/** The checks of entities at each stage of the rolling upgrade. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

import { defineEntity } from '../../core/index.js';
import { createClient } from '../../runtime-node/client/index.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';

/** Each node takes `defineEntity` from its own version. */
const SOURCE = `
const { defineEntity, defineEffect } = await import(process.argv[1].replace(/runtime-node.(?!.*runtime-node).*/, 'core/index.js'));
export const echo = defineEffect?.({ name: 'echo', timeoutMs: 60000, idempotencyKey: 'perCall', run: async (input) => input, fake: { initial: {}, receive: () => 0 } });
export const box = defineEntity({
  name: 'box',
  initial: { log: [] },
  receive({ log }, { use, ms, then, result }, { now, reply, after, at, send, call, publish, destroy }) {
    reply(log.push(result?.value ?? use));
    if (use === 'after') after(ms, { use: then });
    if (use === 'name') after(1e9, { use: 'note' }, 'name');
    if (use === 'at') at(now, { use: 'date' });
    if (use === 'send') send(box.of('target'), { use: 'sent' });
    if (use === 'call') call(box.of('callee'), { use: 'called' }, {});
    if (use === 'effect') call(echo, 'echoed', {});
    if (use === 'publish') publish('event');
    if (use === 'destroy') destroy();
  },
});`;
const NEW_FEATURES = ['name', 'at', 'send', 'call', 'effect', 'publish', 'destroy'];
const LONG_TIMEOUT = { timeout: 60_000 };
const HOUR_MS = 3_600_000;

const box = defineEntity<{ log: unknown[] }, { use: string; ms?: number; then?: string }, number, string>({
  name: 'box',
  initial: { log: [] },
  receive: () => undefined,
});
const clientOf = (endpoints: readonly string[]) =>
  createClient({ endpoints, timeoutMs: LONG_TIMEOUT.timeout, routed: false });

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

export async function upgradedEntities() {
  const file = join(await temporaryFolder(), 'box.mjs');
  writeFileSync(file, SOURCE);
  /** One entity for each new feature. */
  const ids = NEW_FEATURES;
  /** These have had only `note`, so their logs all have this length. */
  let untouched = [...ids, 'plain'];
  let length = 0;

  async function expectWorking(endpoint: string): Promise<void> {
    await using client = clientOf([endpoint]);
    length += 1;
    const replies = await Promise.all(untouched.map((id) => client.entity(box, id).ask({ use: 'note' })));
    expect(replies).toEqual(untouched.map(() => length));
    // It fires under the leader of that time, which may have either version.
    await client.entity(box, 'timers').ask({ use: 'after', ms: 1_500, then: 'fired' });
  }

  return {
    flags: ['--system', file],
    expectWorking,

    /** All nodes run the release. */
    async store(endpoints: readonly string[]): Promise<void> {
      await expectWorking(endpoints[0] as string);
      await using client = clientOf(endpoints);
      await client.entity(box, 'late').ask({ use: 'after', ms: HOUR_MS, then: 'fired' });
    },

    /** All nodes run this version. */
    async expectPending(endpoints: readonly string[]): Promise<void> {
      await using client = clientOf(endpoints);
      expect(await client.entity(box, 'waiting').ask({ use: 'send' })).toBe(1);
    },

    async expectFinalized(endpoints: readonly string[]): Promise<void> {
      await using client = clientOf(endpoints);
      untouched = ['plain'];
      const logOf = async (id: string) => (await client.entity(box, id).read())?.state.log ?? [];
      const replies = await Promise.all(ids.map((use) => client.entity(box, use).ask({ use })));

      expect(replies).toEqual(ids.map(() => length + 1));
      await expect.poll(() => logOf('target'), LONG_TIMEOUT).toEqual(['sent', 'sent']);
      for (const [id, last] of Object.entries({ at: 'date', call: 1, effect: 'echoed' }))
        await expect.poll(async () => (await logOf(id)).slice(length), LONG_TIMEOUT).toEqual([id, last]);
      await expect
        .poll(async () => (await logOf('timers')).filter((use) => use === 'fired'), LONG_TIMEOUT)
        .toHaveLength(length);
      const events = client.entity(box, 'publish').subscribe({ after: -1 })[Symbol.asyncIterator]();
      expect((await events.next()).value).toMatchObject({ event: 'event' });
      expect((await all(client.list(box))).filter((id) => ids.includes(id)).sort()).toEqual(
        ids.filter((id) => id !== 'destroy').sort(),
      );
      expect((await client.entity(box, 'send').read({ revision: 0 }))?.state.log).toEqual(['note']);
      const late = await fetch(`${endpoints[0]}/v1/entities/box/late`);
      expect(await late.json()).toMatchObject({ timers: [{ message: { use: 'fired' } }] });
    },
  };
}
