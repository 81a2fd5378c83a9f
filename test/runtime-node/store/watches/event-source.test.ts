import fc from 'fast-check';
import { expect, it } from 'vitest';

import { positionsIn } from '../../../../runtime-node/store/rest/event-source.js';
import { BadRequest } from '../../../../runtime-node/adapter/support/problem.js';
import { createClient } from '../../../../runtime-node/client/index.js';
import { realNode } from '../../adapter/support/real-node.js';

/** The events of a GET, as a browser reads them. */
async function* events(url: string, lastId?: string) {
  const response = await fetch(url, { headers: lastId === undefined ? {} : { 'last-event-id': lastId } });
  let text = '';
  for await (const piece of (response.body as ReadableStream).pipeThrough(new TextDecoderStream())) {
    const whole = (text + piece).split('\n\n');
    text = whole.pop() ?? '';
    for (const event of whole.filter((one) => one !== ':'))
      yield { id: /^id: (.*)$/m.exec(event)?.[1], ...JSON.parse(/^data: (.*)$/m.exec(event)?.[1] ?? '') };
  }
}

it('a browser that connects again after each change gets each change once, also inside a transaction', async () => {
  const url = await realNode();
  await using client = createClient({ endpoints: [url] });
  const watch = `${url}/v1/kv/watch?scopeKind=1&scopeValue=a%2F&keysOnly=false`;
  const opening = events(watch);
  let { id } = (await opening.next()).value;
  await opening.return();
  await client.keys.set('a/1', new Uint8Array(100_000));
  await client.transaction(async (transaction) => {
    for (const key of ['a/2', 'a/3', 'a/4']) await transaction.set(key, 'v');
  });
  await client.keys.set('a/5', 'v');

  const keys = [];
  while (keys.length < 5) {
    for await (const event of events(watch, id)) {
      id = event.id ?? id;
      if (event.frame === 0 && keys.push(event.key) > 0) break;
    }
  }

  expect(keys).toEqual(['a/1', 'a/2', 'a/3', 'a/4', 'a/5']);
});

it('a browser gets expiries', async () => {
  const url = await realNode();
  await using client = createClient({ endpoints: [url] });
  const watch = events(`${url}/v1/kv/watch?scopeKind=1&scopeValue=a%2F`);
  await watch.next();

  await client.keys.set('a/1', 'v', { expiresMs: 1 });

  const changes = [];
  for await (const event of watch) if (event.frame === 0 && changes.push(event) === 2) break;
  expect(changes).toMatchObject([{ kind: 0 }, { kind: 3, key: 'a/1' }]);
});

it.each([
  ['prefix=a', 'a watch has no parameter \\"prefix\\"'],
  ['scopeKind=one', 'scopeKind'],
  ['scopeValue=a&lastEventId=17', 'Last-Event-ID is no id of a watch'],
])('the query %s is refused', async (query, cause) => {
  const response = await fetch(`${await realNode()}/v1/kv/watch?${query}`);

  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(cause)]);
});

it('any id gives positions or a refusal', () => {
  const id = fc.string({ unit: fc.constantFrom('1', '.', '_', '-', 'x', '_1.2.3.4.5.6.7') });
  fc.assert(
    fc.property(id, (text) => {
      try {
        return [...positionsIn(text).values()].every(({ cursor }) => cursor.index >= 0);
      } catch (error) {
        return error instanceof BadRequest;
      }
    }),
    { seed: 1 },
  );
});
