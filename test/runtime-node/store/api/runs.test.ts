import { describe, expect, it, onTestFinished } from 'vitest';

import type { FlowStep } from '../../../../core/workflows/flow.js';
import type { ApplicationClient } from '../../../../runtime-node/client/index.js';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import {
  createClient,
  defineEntity,
  defineWorkflow,
  startEmbedded,
  type Flow,
} from '../../../../runtime-node/wavetank.js';
import { LONG_TIMEOUT_TUNING as tuning, realNode } from '../../adapter/support/real-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const HOUR_MS = 3_600_000;
const LONG_TIMEOUT = { timeout: 60_000 };
let isMended = false;

const echo = defineEntity<object, number, string>({
  name: 'echo',
  initial: {},
  maxBytes: 4 << 20,
  receive: (_, length, { reply }) => reply('x'.repeat(length)),
});
function* reviewing(flow: Flow<string>, title: bigint): FlowStep<[bigint, string]> {
  const answer = (yield* flow.receive(HOUR_MS)) ?? '';
  if (answer === 'break' && !isMended) throw new Error('a mistake');
  return [title, answer];
}
const review = defineWorkflow({ name: 'review', run: reviewing });
const long = defineWorkflow({
  name: 'long',
  maxBytes: 4 << 20,
  *run(flow: Flow, { calls, length }: { calls: number; length: number }) {
    const calling = Array.from({ length: calls }, (_, i) => flow.call(echo.of(`${i % 8}`), length));
    yield* flow.all<unknown>([flow.sleep(HOUR_MS), ...calling]);
  },
});
const entities = [review, long, echo];

type Client = Pick<ApplicationClient, 'workflow' | 'runs'>;

async function embedded(): Promise<ApplicationClient> {
  const node = await startEmbedded({ entities, tuning, timeoutMs: LONG_TIMEOUT.timeout });
  onTestFinished(() => node.close());
  return node;
}

async function overHttp(): Promise<ApplicationClient> {
  const client = createClient({
    endpoints: [await realNode({}, entities)],
    timeoutMs: LONG_TIMEOUT.timeout,
  });
  onTestFinished(() => client.close());
  return client;
}

async function inBrowser(): Promise<Client> {
  return createBrowserClient({
    endpoints: [await realNode({}, entities)],
    timeoutMs: LONG_TIMEOUT.timeout,
  });
}

async function idsOf(runs: AsyncIterable<{ readonly id: string }>): Promise<string[]> {
  const ids = [];
  for await (const { id } of runs) ids.push(id);
  return ids.sort();
}

describe.each([
  ['an embedded node', embedded],
  ['the client', overHttp],
  ["the browser's client", inBrowser],
] as const)('through %s', (_, connect: () => Promise<Client>) => {
  it('a run is started once, gets a signal, and gives its output and its steps', async () => {
    const run = (await connect()).workflow(review, 'a/b:c');
    expect(await run.describe()).toBeUndefined();
    await expect(run.result()).rejects.toMatchObject({ code: 'notFound' });

    await run.start(7n);
    await run.start(7n);
    await expect(run.start(8n)).rejects.toMatchObject({ code: 'alreadyExists', isOutcomeUnknown: false });
    await expect(run.result({ signal: AbortSignal.timeout(30) })).rejects.toMatchObject({
      code: 'cancelled',
    });
    expect(await run.describe()).toMatchObject({ status: 'running', input: 7n, openSteps: 1 });
    const [output] = await Promise.all([run.result(), run.signal('yes')]);

    expect(output).toEqual([7n, 'yes']);
    expect(await run.describe()).toMatchObject({
      id: 'a/b:c',
      status: 'done',
      output,
      steps: [{ place: '0', what: 'receive', value: 'yes' }],
      earlierSteps: 0,
      openSteps: 0,
    });
  });

  it('runs are cancelled, terminated and resumed, and listed by their status', async () => {
    isMended = false;
    const client = await connect();
    const run = (id: string) => client.workflow(review, id);
    for (const id of ['cancelled', 'terminated', 'failed', 'running']) await run(id).start(1n);
    await run('only a signal').signal('early');

    await run('cancelled').cancel('not needed');
    await run('terminated').terminate();
    await run('failed').signal('break');

    await expect(run('cancelled').result()).rejects.toMatchObject({
      code: 'aborted',
      message: expect.stringContaining('not needed'),
    });
    await expect(run('failed').result()).rejects.toMatchObject({
      code: 'handlerFailed',
      message: expect.stringContaining('a mistake'),
    });
    await expect(run('running').resume()).rejects.toMatchObject({ code: 'handlerFailed' });
    expect(await idsOf(client.runs(review))).toEqual(['cancelled', 'failed', 'running', 'terminated']);
    expect(await idsOf(client.runs(review, { status: 'cancelled' }))).toEqual(['cancelled', 'terminated']);
    expect(await idsOf(client.runs(review, { status: 'cancelled', prefix: 't' }))).toEqual(['terminated']);
    expect(await idsOf(client.runs(review, { olderThanMs: HOUR_MS }))).toEqual([]);
    isMended = true;
    await run('failed').resume();
    expect(await run('failed').result()).toEqual([1n, 'break']);
  });
});

it('runs are listed by the version with which they began, and by their age', async () => {
  const folder = await temporaryFolder();
  const older = await startEmbedded({ entities, tuning, folder });
  await older.workflow(review, 'old').start(1n);
  await older.close();
  const newer = defineWorkflow({ name: 'review', version: 2, run: reviewing, previous: { 1: reviewing } });
  await using node = await startEmbedded({ entities: [newer], tuning, folder });
  await node.workflow(newer, 'new').start(1n);

  expect(await idsOf(node.runs(newer, { version: 1 }))).toEqual(['old']);
  expect(await idsOf(node.runs(newer, { version: 2 }))).toEqual(['new']);
  await expect.poll(() => idsOf(node.runs(newer, { olderThanMs: 1 })), LONG_TIMEOUT).toEqual(['new', 'old']);
});

it('a list goes through all pages of a partition', async () => {
  await using node = await startEmbedded({
    entities,
    tuning,
    partitions: 1,
    timeoutMs: LONG_TIMEOUT.timeout,
  });
  const ids = Array.from({ length: 510 }, (_, i) => `a:${i}`).sort();
  await Promise.all(ids.map((id) => node.workflow(review, id).start(1n)));

  expect(await idsOf(node.runs(review))).toEqual(ids);
});

it('the steps of a long run come in pages, and the open ones can be asked for', async () => {
  const run = (await embedded()).workflow(long, 'a');
  await run.start({ calls: 300, length: 1 });
  await expect.poll(async () => (await run.describe())?.openSteps, LONG_TIMEOUT).toBe(1);

  const newest = await run.describe();
  const earlier = await run.describe({ before: newest?.earlierSteps, steps: 1_000 });

  expect([newest?.steps.length, newest?.earlierSteps, earlier?.earlierSteps]).toEqual([100, 201, 0]);
  expect([...(earlier?.steps ?? []), ...(newest?.steps ?? [])].map(({ place }) => place)).toEqual(
    Array.from({ length: 301 }, (_, i) => `0.${i}.0`),
  );
  expect((await run.describe({ open: true }))?.steps).toMatchObject([{ what: 'sleep' }]);
});

it('`authorize` is asked for a description, a list and each message', async () => {
  const owned = defineWorkflow({
    name: 'owned',
    run: reviewing,
    authorize: (caller, access) => caller?.user === (access.type === 'list' ? access.prefix : access.id),
  });
  await using node = await startEmbedded({ entities: [owned], tuning });
  const [ada, bob] = [node.as({ user: 'ada' }), node.as({ user: 'bob' })];
  const others = bob.workflow(owned, 'ada');
  await ada.workflow(owned, 'ada').start(1n);

  const refused = await Promise.allSettled([
    others.describe(),
    others.result(),
    others.terminate(),
    idsOf(bob.runs(owned)),
    idsOf(bob.runs(owned, { prefix: 'ada' })),
  ]);

  expect(refused).toMatchObject(refused.map(() => ({ reason: { code: 'permissionDenied' } })));
  expect(await idsOf(ada.runs(owned, { prefix: 'ada' }))).toEqual(['ada']);
  expect(await ada.workflow(owned, 'ada').describe()).toMatchObject({ status: 'running' });
});

it('bad parameters are refused with the reason', async () => {
  const client = await overHttp();
  const refusal = (text: string) => ({ code: 'invalidInput', message: expect.stringContaining(text) });
  const run = client.workflow(review, 'a');
  const unknown = defineWorkflow({ name: 'echo', run: reviewing });

  await expect(run.describe({ steps: 1_001 })).rejects.toMatchObject(refusal('at most 1000'));
  await expect(run.describe({ before: -1 })).rejects.toMatchObject(refusal('before must be a whole number'));
  expect(() => client.runs(review, { status: 'open' as never })).toThrow('status cannot be "open"');
  await expect(idsOf(client.runs(unknown))).rejects.toMatchObject(refusal('it hosts: review, long'));
  expect(() => client.workflow(echo as never, 'a')).toThrow('defineWorkflow');
  expect(() => client.runs(echo)).toThrow('defineWorkflow');
});

it('over HTTP a start with another input is refused, and a wrong cursor is refused', async () => {
  const url = await realNode({}, entities);
  const start = async (body: string): Promise<unknown> => {
    const headers = { 'content-type': 'application/json' };
    return (await fetch(`${url}/v1/entities/review/a`, { method: 'POST', headers, body })).json();
  };

  expect(await start('{"start":1}')).not.toHaveProperty('warning');
  expect(await start('{"start":1}')).not.toHaveProperty('warning');
  expect(await start('{"start":2}')).toMatchObject({ message: expect.stringContaining('another input') });
  for (const cursor of ['long:1', 'review:0', 'review:5', 'review'])
    expect((await fetch(`${url}/v1/workflow-runs?name=review&cursor=${cursor}`)).status).toBe(400);
});
