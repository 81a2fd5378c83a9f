import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

import seedrandom from 'seedrandom';
import { describe, expect, it, onTestFinished } from 'vitest';

import { KeyValueCode } from '../../../../core/index.js';
import { refusal, refusalOf } from '../../../../core/operations/operation.js';
import { runs } from '../../../support/tiers.js';
import { grpcFake } from '../grpc/grpc-fake.js';

interface Line {
  readonly call: number;
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

const HEADERS = { 'content-type': 'application/json' };
const post = (url: string, body: string | Buffer<ArrayBuffer>) =>
  fetch(url, { method: 'POST', headers: HEADERS, body });
const get = (key: string) => ({ path: '/v1/kv/try-get', body: { key } });
const linesIn = (answer: string) =>
  answer
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line)
    .sort((a, b) => a.call - b.call);
const got = (bytes: number) => ({ ...refusal(KeyValueCode.got), value: new Uint8Array(bytes).fill(1) });

describe('the route for joined calls', () => {
  it('answers each call as its own route does, and asks the node the same', async () => {
    const fake = await grpcFake({}, { maxKeyBytes: 8 });
    fake.answerWith(({ operation }) =>
      'key' in operation && operation.key === 'bug'
        ? Promise.reject(new Error('a secret'))
        : Promise.resolve({ ...refusalOf(operation, 'invalidInput'), reason: 'two\nlines' }),
    );
    const random = seedrandom('joined calls');
    const pick = <T>(...all: readonly T[]) => all[Math.floor(random() * all.length)] as T;
    const usual = {
      key: 'a/ä',
      value: 'AQ==',
      resource: 'r',
      owner: 'AQ==',
      name: 's',
      expiresMs: 5,
      count: 1,
    };
    const odd = () =>
      pick<unknown>(null, '', 'bug', 'a long key', -1, 1.5, 7, '18446744073709551615', [], {}, true);
    const call = () => ({
      path: `/v1/${pick('kv/try-set', 'kv/try-get', 'kv/try-delete', 'locks/try-lock', 'sequences/reserve', 'kv/commit-tx-session')}`,
      body: pick<unknown>(
        usual,
        odd(),
        ...[...Object.keys(usual), 'KEY', 'operationIdLow'].map((name) => ({ ...usual, [name]: odd() })),
      ),
    });
    const calls = [...Array.from({ length: runs(120, 60) }, call), get('bug')];
    const alone: Line[] = [];
    for (const [i, { path, body }] of calls.entries()) {
      const answer = await post(fake.url + path, JSON.stringify(body));
      alone.push({ call: i, status: answer.status, body: (await answer.json()) as Line['body'] });
    }
    const askedAlone = fake.asked.splice(0);

    const joined = await post(`${fake.url}/v1/calls`, JSON.stringify({ calls }));

    expect(linesIn(await joined.text())).toEqual(alone);
    expect(fake.asked).toEqual(askedAlone);
    expect(new Set(alone.map(({ status }) => status))).toEqual(new Set([200, 400, 500]));
  });

  it('answers a damaged request with a line for each call, or refuses it before any call', async () => {
    const fake = await grpcFake();
    const random = seedrandom('damaged calls');
    const below = (n: number) => Math.floor(random() * n);
    const odd = [null, 1, 'x', [], {}, { path: 1 }, { path: '/v1/calls' }, { path: '/v1/kv/try-get' }];
    const statuses = new Set<number>();
    for (let round = 0; round < runs(400, 60); round++) {
      const calls = Array.from({ length: below(4) }, () =>
        below(4) === 0 ? odd[below(odd.length)] : get('k'),
      );
      const body = Buffer.from(JSON.stringify(below(10) === 0 ? odd[below(odd.length)] : { calls }));
      if (below(2) === 0) body[below(body.length)] = below(256);
      fake.asked.length = 0;

      const answer = await post(`${fake.url}/v1/calls`, body);

      const told = await answer.text();
      statuses.add(answer.status);
      if (answer.status !== 200) expect(fake.asked, told).toEqual([]);
      else expect(linesIn(told).map(({ call, status }) => status < 500 && call)).toEqual([...calls.keys()]);
    }
    expect(statuses).toEqual(new Set([200, 400]));
  });

  it.each([
    ['too many calls', Array.from({ length: 129 }, () => get('k')), 'more than 128'],
    ['too many bytes', [get('k'.repeat(64 << 10))], '65536 bytes together'],
    [
      'a large value',
      [{ path: '/v1/kv/try-set', body: { key: 'k', value: 'A'.repeat(1 << 20) } }],
      '65536 bytes together',
    ],
  ])('refuses %s', async (_name, calls, why) => {
    const fake = await grpcFake();

    const answer = await post(`${fake.url}/v1/calls`, JSON.stringify({ calls }));

    expect([answer.status, await answer.text(), fake.asked]).toEqual([413, expect.stringContaining(why), []]);
  });

  it('takes no route for administration, and counts each call towards maxRequestsUnderWay', async () => {
    const fake: Awaited<ReturnType<typeof grpcFake>> = await grpcFake(
      { underWay: () => fake.asked.length },
      { maxRequestsUnderWay: 2 },
    );
    const calls = [{ path: '/v1/cluster/leave', body: {} }, get('a'), get('b'), get('c')];

    const lines = linesIn(await (await post(`${fake.url}/v1/calls`, JSON.stringify({ calls }))).text());

    expect(lines.map(({ status, body }) => body['type'] ?? status)).toEqual([404, 103, 103, 101]);
  });

  it('sends long and short answers whole, also on HTTP/2', async () => {
    const fake = await grpcFake();
    fake.answerWith(({ operation }) => Promise.resolve(got(Number('key' in operation && operation.key))));
    const sizes = [3, 3_000_000, 6_000, 3, 600_000];
    const body = JSON.stringify({ calls: sizes.map((size) => get(String(size))) });
    const session = connect(fake.url);
    onTestFinished(() => session.destroy());

    const answers = [
      await (await post(`${fake.url}/v1/calls`, body)).text(),
      await text(session.request({ ...HEADERS, ':method': 'POST', ':path': '/v1/calls' }).end(body)),
    ];

    for (const answer of answers)
      expect(linesIn(answer).map((line) => atob(String(line.body['value'])).length)).toEqual(sizes);
  });

  it('counts unread answers towards maxSendingBytes, until their client has gone', async () => {
    const fake = await grpcFake({}, { maxSendingBytes: 30 << 20 });
    fake.answerWith(({ operation }) =>
      Promise.resolve(got(Number('key' in operation && operation.key) << 20)),
    );
    const held = async () =>
      Number(
        /^wavetank_client_sending_bytes (\d+)/m.exec(await (await fetch(`${fake.url}/metrics`)).text())?.[1],
      );

    const tooLong = await post(`${fake.url}/v1/calls`, JSON.stringify({ calls: [get('24'), get('0')] }));
    expect(linesIn(await tooLong.text()).map(({ status }) => status)).toEqual([503, 200]);
    const unread = request(`${fake.url}/v1/calls`, { method: 'POST', headers: HEADERS });
    await once(unread.end(JSON.stringify({ calls: [get('18')] })), 'response');
    expect(await held()).toBeGreaterThan(24 << 20);
    unread.destroy();

    await expect.poll(held).toBe(0);
  });
});
