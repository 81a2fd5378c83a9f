import { describe, expect, it } from 'vitest';
import { createClient, defineEntity, startEmbedded } from '../../../../runtime-node/wavetank.js';
import { realNode } from '../../adapter/support/real-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const list = defineEntity<unknown[], unknown, number>({
  name: 'list',
  initial: [],
  maxBytes: 1 << 20,
  receive(items, message, { reply }) {
    reply(items.push(message));
    if (message === 'throw') throw new Error('as asked');
  },
});

describe('the typed client', () => {
  it('sends any data, and reads the history', async () => {
    await using client = createClient({ endpoints: [await realNode({}, [list])] });
    const entity = client.entity(list, 'ü/ 1:2');
    const data = new Map([[1n, new Set([new Uint8Array([1])])]]);

    expect(await entity.read()).toBeUndefined();
    expect([await entity.ask(data), await entity.ask(undefined)]).toEqual([1, 2]);
    expect(await entity.read()).toMatchObject({ revision: 1, state: [data, undefined] });
    expect(await entity.read({ revision: 0 })).toMatchObject({ state: [data], message: data, reply: 1 });
    await expect(entity.ask(/a/)).rejects.toMatchObject({ code: 'invalidInput' });
  });

  it('finds a state again that was evicted to the disk, and after a restart', async () => {
    const options = {
      entities: [list],
      folder: await temporaryFolder(),
      tuning: { maxValueBytesInMemory: 0, snapshotEveryEntries: 2 },
    };
    const replies = [];
    for (let run = 0; run < 2; run += 1) {
      await using node = await startEmbedded(options);
      for (let i = 0; i < 3; i += 1) replies.push(await node.entity(list, 'a').ask('x'.repeat(1_000)));
    }

    expect(replies).toEqual([1, 2, 3, 4, 5, 6]);
  });
});

describe('the HTTP route', () => {
  async function open() {
    const endpoint = await realNode({}, [list]);
    return async (path: string, body?: string, headers = {}) => {
      const post = {
        method: 'POST',
        body: body ?? '',
        headers: { 'content-type': 'application/json', ...headers },
      };
      const answer = await fetch(`${endpoint}/v1/entities/${path}`, body === undefined ? {} : post);
      return [answer.status, await answer.json()];
    };
  }

  it('handles a message once for each idempotency key and entity', async () => {
    const send = await open();
    const key = { 'Idempotency-Key': 'k' };

    const answers = [
      await send('list/a/1', '\uFEFF{"$bigint":"7"}', key),
      await send('list/a%2F1', '{ "$bigint": "7" }', key),
      await send('list/a/2', '2', key),
    ];

    expect(answers).toEqual(Array(3).fill([200, { reply: 1, revision: 0 }]));
    expect(await send('list/a/1', '1', key)).toMatchObject([
      400,
      { message: expect.stringMatching(/another message.*do not send it with a new key/) },
    ]);
    expect(await send('list/a/1')).toMatchObject([200, { state: [{ $bigint: '7' }] }]);
  });

  it('keeps a long text whole that looks like base64', async () => {
    const send = await open();
    const message = { value: 'QUJD'.repeat(100_000) };

    await send('list/a', JSON.stringify(message));

    expect(await send('list/a?revision=0')).toMatchObject([200, { state: [message] }]);
  });

  it('says what is wrong', async () => {
    const send = await open();

    for (const [status, text, path, body] of [
      [404, 'never had a message', 'list/a'],
      [422, 'as asked', 'list/a', '"throw"'],
      [400, '100 levels', 'list/a', '['.repeat(200) + ']'.repeat(200)],
      [400, 'not JSON', 'list/a', '{'],
      [400, 'the limit of "list"', 'list/a', `"${'x'.repeat(1 << 20)}"`],
      [413, 'maxDataBodyBytes', 'list/a', `"${'x'.repeat(4 << 20)}"`],
      [404, 'it hosts: list', 'nothing/a', '1'],
      [400, 'whole number', 'list/a?revision=x'],
      [404, 'no revision 9', 'list/a?revision=9'],
    ] as const) {
      expect(await send(path, body)).toMatchObject([status, { message: expect.stringContaining(text) }]);
    }
  });
});
