/** `wavetank workflow`, and `entity show` of a large outbox, against a real node. */

import { expect, it, onTestFinished } from 'vitest';

import {
  createClient,
  defineEffect,
  defineEntity,
  defineWorkflow,
  type Flow,
} from '../../../runtime-node/wavetank.js';
import { run } from '../../upgrades/program.js';
import { realNode } from '../adapter/support/real-node.js';

const HOUR_MS = 3_600_000;
const LONG_TIMEOUT = { timeout: 120_000 };
const HOSTILE = 'a\n\u001b[2Jb';
let isMended = false;

const echo = defineEntity<object, number, string>({
  name: 'echo',
  initial: {},
  maxBytes: 4 << 20,
  receive: (_, length, { reply }) => reply('x'.repeat(length)),
});
const down = defineEffect({
  name: 'down',
  timeoutMs: HOUR_MS,
  idempotencyKey: 'perCall',
  run: (n: number) =>
    n === 0 ? Promise.reject(new Error('it is down')) : new Promise<null>(() => undefined),
  fake: { initial: {}, receive: () => null },
});
const review = defineWorkflow({
  name: 'review',
  *run(flow: Flow<unknown>, _: bigint) {
    const answer = yield* flow.receive(HOUR_MS);
    if (answer === 'hopeless' || (answer === 'break' && !isMended)) throw new Error(HOSTILE);
    return answer;
  },
});
const fan = defineWorkflow({
  name: 'fan',
  maxBytes: 4 << 20,
  *run(flow: Flow, { calls, length }: { calls: number; length?: number }) {
    const call = (i: number) =>
      length === undefined ? flow.call(down, i) : flow.call(echo.of(`${i % 8}`), length);
    yield* flow.all<unknown>(Array.from({ length: calls }, (_, i) => call(i)));
  },
});

/** Stands for the deployed code. */
let greeting = 0;
const letter = defineWorkflow({
  name: 'letter',
  *run({ call, receive }: Flow<unknown>, _: null) {
    for (const id of ['a', 'b']) yield* call(echo.of(id), greeting);
    try {
      yield* receive(HOUR_MS);
    } catch {
      yield* receive(HOUR_MS);
    }
  },
});
const post = defineWorkflow({ name: 'post', run: (flow: Flow) => flow.child(review.of(flow.id), 1n) });

async function started() {
  const url = await realNode({}, [review, fan, letter, post, echo, down] as never);
  const client = createClient({ endpoints: [url], timeoutMs: LONG_TIMEOUT.timeout });
  onTestFinished(() => client.close());
  const wavetank = (...args: string[]) =>
    run([...args, '--endpoints', url, '--timeout', `${LONG_TIMEOUT.timeout}`]);
  return { url, client, wavetank, workflow: (...args: string[]) => wavetank('workflow', ...args) };
}

const ended = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

it('runs are listed, shown, signalled, cancelled, terminated and resumed', async () => {
  const { client, workflow } = await started();
  const listed = async (...args: string[]): Promise<string[]> =>
    (JSON.parse((await workflow('list', '--json', ...args)).text) as { runs: { id: string }[] }).runs
      .map(({ id }) => id)
      .sort();
  for (const id of ['a', 'b', 'c', 'd', 'e', 'f', HOSTILE]) await client.workflow(review, id).start(7n);
  await client.workflow(fan, 'z').start({ calls: 0 });

  expect(await workflow('signal', 'review/a', 'null')).toEqual(ended(0, 'the run is now done'));
  expect(await workflow('cancel', 'review/b', 'not needed')).toEqual(ended(0, 'now cancelled'));
  expect(await workflow('terminate', 'review/c')).toEqual(ended(0, 'now cancelled'));
  expect(await workflow('signal', 'review/a', '1')).toEqual(ended(0, 'done, so the signal had no effect'));
  expect(await workflow('terminate', 'review/b')).toEqual(
    ended(0, 'unchanged: the run was already cancelled'),
  );
  expect(await workflow('signal', 'review/d', '"break"')).toEqual(ended(0, 'now failed'));
  await client.workflow(review, 'e').signal('break');
  await client.workflow(review, 'f').signal('hopeless');

  const all = await workflow('list');
  expect(all.text.trimEnd().split('\n')).toHaveLength(10);
  expect(all.text).toMatch(/review\/b +cancelled +1 .*not needed\n[^]*fan\/z +done/);
  expect(all.text).not.toContain('\u001b');
  expect(await listed('review', '--status', 'failed', '--version', '1')).toEqual(['d', 'e', 'f']);
  expect(await listed('--version', '2')).toEqual([]);
  expect(await listed('--older-than', '1h')).toEqual([]);
  expect(await workflow('list', '--limit', '2')).toEqual(ended(0, '2 of more runs'));
  expect((await workflow('show', 'review/d')).text).toMatch(
    /^failed, version 1.*\nreason ".*"\ninput +\{"\$bigint":"7"\}\n\nstep.*\n0 +receive +ended .*"break"\n$/,
  );
  expect(await workflow('resume', 'review/d')).toEqual(
    ended(1, 'stays failed, because its code threw again'),
  );
  isMended = true;
  expect(await workflow('resume', 'review/d')).toEqual(ended(0, 'now done'));
  expect(await workflow('resume', '--all', 'review')).toEqual(
    ended(1, '1 resumed, 1 failed again, such as review/f'),
  );
  expect(await listed('--status', 'failed')).toEqual(['f']);
});

it('a change is accepted in one run and in all, and a cancellation is repeated', async () => {
  const { client, workflow } = await started();
  const runs = ['a', 'b', 'c'].map((id) => client.workflow(letter, id));
  for (const each of runs) {
    await each.start(null);
    await expect.poll(async () => (await each.describe())?.steps.length, LONG_TIMEOUT).toBe(3);
  }
  greeting = 1;
  await runs[0]?.signal('go');
  await expect.poll(async () => (await runs[0]?.describe())?.timerError, LONG_TIMEOUT).toBeDefined();

  expect(await workflow('show', 'letter/a')).toEqual(ended(0, '`wavetank workflow accept letter/a 0`'));
  expect(await workflow('accept', 'letter/a', '0')).toEqual(ended(1, 'still does not fit: step 1 was'));
  expect((await workflow('show', 'letter/a')).text).toMatch(
    /\n0 +call echo a +ended, accepted .*\n1 +call echo b +ended  /,
  );
  expect((await workflow('accept', 'letter/a', '1')).text).toMatch(/\n1 +call echo b +0 +1\ndone/);
  await runs[0]?.result();
  const partly = await workflow('accept', '--all', 'letter', '0');
  expect(partly).toEqual(ended(1, '2 accepted, 0 had no change, 2 still do not fit (2 of them after'));
  expect(partly.text).toMatch(/\n0 +call echo a +0 +1\n/);
  await runs[1]?.accept('call echo');
  expect(await workflow('accept', '--all', 'letter', 'call echo')).toEqual(
    ended(0, '1 accepted, 1 had no change, 0 still'),
  );

  expect(await workflow('cancel', 'letter/c')).toEqual(
    ended(0, 'now cancelling, and waits for step 3, "receive"'),
  );
  expect(await workflow('cancel', 'letter/c')).toEqual(ended(0, '--again'));
  expect(await workflow('cancel', 'letter/c', '--again')).toEqual(ended(0, 'now cancelled'));
});

it('the parent of an erased child is told', async () => {
  const { client, wavetank } = await started();
  await client.workflow(post, 'a').start(null);
  await expect.poll(() => client.workflow(review, 'a').describe(), LONG_TIMEOUT).toBeDefined();

  expect(await wavetank('entity', 'erase', 'review/a', '--no-compact')).toEqual(ended(0, 'are erased'));

  expect(await client.workflow(post, 'a').result()).toMatchObject({ error: 'the child is erased' });
});

it('mistakes are refused, and write nothing', async () => {
  const { client, wavetank, workflow } = await started();
  await client.workflow(review, 'a').start(1n);

  expect(await wavetank('entity', 'erase', 'reveiw/a', '--no-compact')).toEqual(
    ended(0, 'hosts no type "reveiw"'),
  );
  expect(await workflow('signal', 'review/typo', '1')).toEqual(ended(1, 'no signal before the start'));
  expect(await workflow('show', 'review/typo')).toEqual(ended(1, 'no such run'));
  expect(await workflow('cancel', 'echo/a')).toEqual(ended(2, 'hosts no workflow "echo"'));
  expect(await workflow('signal', 'review/a', 'yes')).toEqual(ended(2, 'Write JSON'));
  expect(await workflow('resume', 'review')).toEqual(ended(2, '--all NAME'));
  expect(await workflow('resume', 'review/a')).toEqual(ended(1, 'only a failed run'));

  expect(await client.entity(review, 'typo').read()).toBeUndefined();
  expect(await client.entity(echo, 'a').read()).toBeUndefined();
});

it('a run with more steps than one answer has is shown whole', async () => {
  const { client, workflow } = await started();
  await client.workflow(fan, 'a').start({ calls: 1_200, length: 1 });
  await client.workflow(fan, 'a').result();

  expect(await workflow('show', 'fan/a')).toEqual(ended(0, '1150 earlier steps are not shown'));
  const { text } = await workflow('show', 'fan/a', '--last', '5000');
  expect(text.match(/^0\.\d+\.0/gm)).toEqual(Array.from({ length: 1_200 }, (_, i) => `0.${i}.0`));
});

it('large results make a page of steps shorter', async () => {
  const { client } = await started();
  await client.workflow(fan, 'a').start({ calls: 6, length: 1_000_000 });
  await client.workflow(fan, 'a').result();

  expect((await client.workflow(fan, 'a').describe())?.earlierSteps).toBe(2);
});

it('a large outbox is counted and cut, and its stuck items are shown first', async () => {
  const { url, client, wavetank, workflow } = await started();
  const read = async () =>
    (await (await fetch(`${url}/v1/entities/fan/a`)).json()) as {
      outbox: { id: string }[];
      outboxCount?: number;
    };
  await client.workflow(fan, 'a').start({ calls: 1_500 });
  // The calls start in batches, so the first may fail before or after the last has started.
  await expect.poll(async () => (await read()).outboxCount, LONG_TIMEOUT).toBe(1_500);
  await expect.poll(async () => (await workflow('show', 'fan/a')).text, LONG_TIMEOUT).toContain('it is down');

  const shown = await read();
  expect(shown).toMatchObject({ outbox: { length: 1_000 }, outboxCount: 1_500 });
  expect((await wavetank('entity', 'show', 'fan/a')).text).toMatch(/it is down[^]*500 more are not shown/);
  expect(await wavetank('entity', 'drop', 'fan/a', shown.outbox[900]?.id ?? '')).toEqual(
    ended(0, 'it is dropped'),
  );
});
