/** A replicated service on a real node in this process. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectTypeOf, it } from 'vitest';
import type { Result } from '../../../../core/machine/target.js';
import {
  createReplicatedClient,
  defineEffect,
  defineReplicated,
  startReplicated,
} from '../../../../runtime-node/wavetank.js';
import type { MembersAnswer } from '../../../../runtime-node/adapter/support/member-answers.js';
import { defined } from '../../../support/defined.js';
import { freePorts } from '../../../support/free-ports.js';
import { accessJson, tokenOf } from '../security/secure-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

type Command = { type: 'Add' | 'Later' | 'Fetch' | 'Who' } | { type: 'Fetched'; result: Result<number> };

function serviceWith(run: (key: string, signal: AbortSignal) => Promise<number> = () => Promise.resolve(0)) {
  const fetching = defineEffect({
    name: 'fetch',
    timeoutMs: 600_000,
    idempotencyKey: 'perCall',
    run: (_: null, { key, signal }) => run(key, signal),
    fake: { initial: {}, receive: () => 0 },
  });
  return defineReplicated({
    name: 'sum',
    initial: { sum: 0 },
    effects: [fetching],
    apply(state, command: Command, { after, call, caller }) {
      if (command.type === 'Add') state.sum += 1;
      if (command.type === 'Later') after(1, { type: 'Fetch' });
      if (command.type === 'Fetch') call(fetching, null, { type: 'Fetched' });
      if (command.type === 'Fetched' && command.result.ok) state.sum += command.result.value;
      return command.type === 'Who' ? caller?.user : state.sum;
    },
    reads: {
      sum: ({ sum }) => sum,
      time:
        () =>
        ({ now }) =>
          now,
    },
  });
}

async function optionsOfTest() {
  const folder = await temporaryFolder();
  return {
    dataFolder: join(folder, 'data'),
    timeoutMs: 600_000,
    tuning: { electionTimeoutMs: 300, heartbeatIntervalMs: 20 },
  };
}

it('an effect is tried with one key, also after a restart, and a watch sees its result', async () => {
  const attempts: { key: string; signal: AbortSignal }[] = [];
  const system = serviceWith((key, signal) => {
    const number = attempts.push({ key, signal });
    if (number === 1) throw new Error('busy');
    return number === 2 ? new Promise(() => undefined) : Promise.resolve(7);
  });
  const options = await optionsOfTest();
  await using first = await startReplicated(system, options);
  const sums = first.watch('sum');
  expect((await sums.next()).value).toBe(0);
  const end = sums.next();
  await first.send({ type: 'Later' });
  await expect.poll(() => attempts.length).toBe(2);

  await first.close();
  await using second = await startReplicated(system, options);
  for await (const sum of second.watch('sum')) if (sum > 0) break;

  expect([(await end).done, attempts[1]?.signal.aborted, await second.read('sum')]).toEqual([true, true, 7]);
  expect(new Set(attempts.map(({ key }) => key)).size).toBe(1);
  expectTypeOf(await second.read('time')).toBeNumber();
});

it('a read of a generic service has the type of its value', async () => {
  async function stored<Value>(value: Value): Promise<Value> {
    const system = defineReplicated({
      name: 'box',
      initial: { value },
      apply: () => 0,
      reads: { get: (box) => box.value },
    });
    await using node = await startReplicated(system, await optionsOfTest());
    return await node.read('get');
  }

  expect(await stored(7)).toBe(7);
});

it('over HTTP, `apply` gets the caller of the access file, and neither a watch nor a key needs a client', async () => {
  const system = serviceWith();
  const options = await optionsOfTest();
  const port = defined((await freePorts(1))[0]);
  const token = tokenOf('ada');
  const accessFile = join(options.dataFolder, '../access.json');
  writeFileSync(accessFile, accessJson({ ada: ['machine:ask'] }));
  await using node = await startReplicated(system, {
    ...options,
    clientAddress: { host: '127.0.0.1', port },
    security: { accessFile },
  });
  const url = `http://127.0.0.1:${port}`;
  await using client = createReplicatedClient(system, { endpoints: [url], token, timeoutMs: 600_000 });
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  const post = (body: object, more = {}) =>
    fetch(`${url}/v1/ask`, { method: 'POST', headers: { ...headers, ...more }, body: JSON.stringify(body) });
  const watch = async (seen: string) => (await (await post({ read: 'sum', seen })).json()) as { tag: string };

  expect([await client.send({ type: 'Who' }), await node.send({ type: 'Who' })]).toEqual(['ada', undefined]);
  expect((await post({ command: { type: 'Who' }, caller: { user: 'bob' } })).status).toBe(400);
  const { tag } = await watch('');
  expect(await watch(tag)).toEqual({ type: 'Unchanged' });
  await node.send({ type: 'Add' });
  expect(await watch(tag)).toMatchObject({ value: 1 });

  const add = async (note: string, header: string, more = {}) =>
    (await post({ command: { type: 'Add', note }, ...more }, { 'idempotency-key': header })).status;
  expect([await add('a', 'k'), await add('a', 'k'), await add('b', 'k')]).toEqual([200, 200, 400]);
  expect((await post({ command: { type: 'Add', note: 'a' }, idempotencyKey: 'k' })).status).toBe(200);
  for (const [header, more] of [[''], ['x'.repeat(257)], ['one', { idempotencyKey: 'other' }]] as const)
    expect(await add('c', header, more)).toBe(400);
  expect(await node.read('sum')).toBe(2);
});

it('a node that began without an address is listed with the one that it gets later', async () => {
  const host = '127.0.0.1';
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const options = { ...(await optionsOfTest()), clientAddress: { host, port: clientPort } };
  async function listed(): Promise<readonly string[] | undefined> {
    const answer = await fetch(`http://${host}:${clientPort}/v1/cluster/members`, {
      headers: { connection: 'close' },
    });
    const { members } = (await answer.json()) as Partial<MembersAnswer>;
    return members?.map(({ endpoint }) => endpoint);
  }

  {
    await using alone = await startReplicated(serviceWith(), options);
    await alone.send({ type: 'Add' });
    await expect.poll(listed).toEqual(['']);
  }
  const peers = new Map([[1, { host, port: peerPort }]]);
  await using founder = await startReplicated(serviceWith(), { ...options, node: 1, peers });

  await expect.poll(listed).toEqual([`${host}:${peerPort}`]);
  expect(await founder.read('sum')).toBe(1);
});

it.each<[object, string]>([
  [{ dataFolder: undefined }, 'and then { dataFolder }'],
  [{ pears: new Map() }, 'no option "pears"'],
  [{ peers: { 1: 'a:1' } }, 'peers must be a Map'],
  [{ node: 2, peers: new Map([[1, { host: '127.0.0.1', port: 0 }]]) }, 'its address in `peers`'],
])('wrong options are refused (%#)', async (more, message) => {
  await expect(startReplicated(serviceWith(), { ...(await optionsOfTest()), ...more })).rejects.toThrow(
    message,
  );
});
