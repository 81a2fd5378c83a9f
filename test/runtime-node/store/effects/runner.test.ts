import { expect, it, onTestFinished } from 'vitest';
import { MAX_ENTITY_BYTES } from '../../../../core/machine/entity.js';
import { perform } from '../../../../runtime-node/adapter/host/effect-executor.js';
import { MAX_LACKING } from '../../../../runtime-node/store/effects/runner.js';
import {
  createClient,
  defineEffect,
  defineEntity,
  defineWorkflow,
  startEmbedded,
} from '../../../../runtime-node/wavetank.js';
import { loneServer, UNHURRIED, until } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

function effectOf(run: (input: unknown, attempt: { signal: AbortSignal }) => Promise<unknown>, name = 'pay') {
  return defineEffect({
    name,
    timeoutMs: 600_000,
    idempotencyKey: 'perCall',
    run,
    fake: { initial: {}, receive: () => null },
  });
}

function application(run: Parameters<typeof effectOf>[0]) {
  const pay = effectOf(run);
  const order = defineWorkflow({ name: 'order', run: ({ call, id }, _: null) => call(pay, id) });
  return { order, entities: [order, pay] };
}

const TASK = { effect: 'pay', key: '', caller: '', input: new TextEncoder().encode('""') };

it.each(
  [
    [{ next: () => 1 }, 'value.next is a function'],
    ['x'.repeat(MAX_ENTITY_BYTES), `the limit is ${MAX_ENTITY_BYTES}`],
  ].map(([result, why]) => [why as string, result] as const),
)('a result cannot be stored: %s', async (why, result) => {
  const outcome = await perform([effectOf(async () => result)], TASK, new AbortController().signal);

  expect(outcome).toEqual({ isUnstorable: true, reason: expect.stringContaining(why) });
});

it('a thrown value whose getters throw is a failure like any other', async () => {
  const thrown = new Proxy(new Error('odd'), { get: () => expect.unreachable() });

  const outcome = await perform([effectOf(() => Promise.reject(thrown))], TASK, new AbortController().signal);

  expect(outcome).toEqual({ reason: 'it threw a value that has no text' });
});

it('`close` commits the result of a running attempt, and begins no other one', async () => {
  const [folder, log] = [await temporaryFolder(), recordingLog()];
  const began: unknown[] = [];
  const pay = effectOf(async (input) => (began.push(input), log.waitFor('waiting up to').then(() => input)));
  const order = defineWorkflow({
    name: 'order',
    *run({ call }, _: null) {
      yield* call(pay, 'first');
      yield* call(pay, 'second');
    },
  });
  const before = await startEmbedded({ entities: [order, pay], folder, log });
  await before.entity(order, 'a').ask({ start: null });
  await until(() => began.length > 0);

  await before.close();
  expect(began).toEqual(['first']);
  const after = await startEmbedded({ entities: [order, pay], folder });
  onTestFinished(() => after.close());
  await until(() => began.length > 1);

  expect(began).toEqual(['first', 'second']);
});

it('calls that share a named key all get their results', async () => {
  let letGo = (): void => undefined;
  const allBegun = new Promise<void>((resolve) => (letGo = resolve));
  const keys: string[] = [];
  const pay = defineEffect({
    ...effectOf(async () => null),
    idempotencyKey: { from: () => 'pay-17' },
    async run(_input, { key }) {
      if (keys.push(key) === 3) letGo();
      return allBegun.then(() => null);
    },
  });
  const order = defineWorkflow({
    name: 'order',
    run: ({ all, call }, _: null) => all([1, 2, 3].map(() => call(pay, null))),
  });
  await using node = await startEmbedded({ entities: [order, pay], tuning: { entityTimeLimitMs: 10_000 } });

  await node.workflow(order, 'a').start(null);

  expect(await node.workflow(order, 'a').result()).toEqual(Array(3).fill({ ok: true, value: null }));
  expect(keys).toEqual(Array(3).fill('pay-17'));
});

it('a node that lacks an effect says so in its log and in a metric', async () => {
  const log = recordingLog();
  const { order } = application(async () => null);
  await using node = await startEmbedded({ entities: [order], log });
  expect(node.metrics()).toContain('\nwavetank_code_lacking 0\n');

  await node.entity(order, 'a').ask({ start: null });
  await until(() => log.lines.some(({ fields }) => fields['event'] === 'code-lacking'));

  expect(log.lines.at(-1)?.message).toContain('no effect "pay"');
  expect(node.metrics()).toContain('\nwavetank_code_lacking 1\n');
});

it('a node keeps a bounded number of lacking effects', async () => {
  const log = recordingLog();
  const effects = Array.from({ length: MAX_LACKING + 5 }, (_, i) =>
    effectOf(async () => null, `effect-${i}`),
  );
  const sender = defineEntity<object, null, null>({
    name: 'sender',
    initial: {},
    receive: (_state, _message, { send }) => effects.forEach((effect) => send(effect, '')),
  });
  await using node = await startEmbedded({ entities: [sender], log, tuning: { entityTimeLimitMs: 10_000 } });

  await node.entity(sender, 'a').ask(null);
  await Promise.all(effects.map(({ name }) => log.waitFor(`no effect "${name}"`)));

  expect(node.metrics()).toContain(`\nwavetank_code_lacking ${MAX_LACKING}\n`);
});

it('a node with older code names the stored version in its log and its status', async () => {
  const [folder, log] = [await temporaryFolder(), recordingLog()];
  const renewalOf = (version: number) =>
    defineEntity<object, null, null>({
      name: 'renewal',
      version,
      initial: {},
      migrate: () => ({}),
      receive: (_state, _message, { after }) => after(100, null),
    });
  const newer = await loneServer(folder, { entities: [renewalOf(2)] });
  await using client = createClient({ endpoints: [`http://127.0.0.1:${newer.clientAddress.port}`] });
  await client.entity(renewalOf(2), 'a').ask(null);
  expect(newer.status().warnings).toBeUndefined();
  await newer.stop();

  const older = await loneServer(folder, { entities: [renewalOf(1)], log });
  await until(() => log.lines.some(({ fields }) => fields['event'] === 'code-lacking'));

  expect(older.status().warnings).toEqual([expect.stringMatching(/renewal.*version|version.*renewal/)]);
});

it('the loser of a race is aborted, and the clean-up follows its end', async () => {
  const seen: unknown[] = [];
  const pay = effectOf(async (input, { signal }) => {
    seen.push(input);
    if (input !== 'build') return;
    await new Promise((done) => signal.addEventListener('abort', done));
    seen.push('aborted');
  });
  const job = defineWorkflow<null, void, null>({
    name: 'job',
    *run(flow) {
      yield* flow.race([flow.call(pay, 'build'), flow.receive(600_000)]);
      yield* flow.uncancellable(flow.call(pay, 'stop'));
    },
  });
  const node = await startEmbedded({ entities: [job, pay] });
  onTestFinished(() => node.close());
  const run = node.workflow(job, '1');
  await run.start(null);
  await until(() => seen.length > 0);

  await run.signal(null);
  await run.result();

  expect(seen).toEqual(['build', 'aborted', 'stop']);
});

it('the results of a wide run do not count as requests of clients', async () => {
  const pay = effectOf(async (input) => input);
  const wide = defineWorkflow({
    name: 'wide',
    run: ({ all, call }, _: null) => all(Array.from({ length: 200 }, (_, i) => call(pay, i))),
  });
  const server = await loneServer(await temporaryFolder(), {
    entities: [wide, pay],
    tuning: { ...UNHURRIED, electionTimeoutMs: 20, heartbeatIntervalMs: 5, entityTimeLimitMs: 10_000 },
    limits: { maxRequestsUnderWay: 4 },
  });
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  await using client = createClient({ endpoints: [url] });
  await client.workflow(wide, '1').start(null);

  const put = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ key: 'a', value: 'eA==' }),
  };
  do {
    const answer = await fetch(`${url}/v1/kv/try-set`, put);
    expect([answer.status, await answer.text()]).toEqual([200, expect.not.stringContaining('overloaded')]);
  } while ((await client.workflow(wide, '1').describe({ steps: 0 }))?.status === 'running');
});
