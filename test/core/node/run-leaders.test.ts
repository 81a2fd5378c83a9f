/** The leader's part in the runs of workflows. */

import { describe, expect, it } from 'vitest';
import { abortedAttempts } from '../../../core/actors/entities/attempts.js';
import { MAX_INTERRUPTIONS } from '../../../core/actors/entities/running.js';
import { REPLAY, type ReplayRows } from '../../../core/entities/workflow-host.js';
import { defineEffect, defineWorkflow, type Flow } from '../../../core/index.js';
import { startApplication } from './application.js';

const fake = { initial: {}, receive: (): number => 0 };
const effectOf = (name: string) =>
  defineEffect({ name, timeoutMs: 20_000, idempotencyKey: 'perCall', run: async () => 0, fake });
const [charge, refund] = [effectOf('charge'), effectOf('refund')];
const order = defineWorkflow({
  name: 'order',
  *run({ call, uncancellable }: Flow) {
    try {
      yield* call(charge, null);
    } finally {
      yield* uncancellable(call(refund, null));
    }
  },
});

it.each(['before', 'after'])(
  'a clean-up waits for the attempt of a leader that went %s the cancel',
  (when) => {
    const app = startApplication([order, charge, refund]);
    const attempted = () => app.attempts().map(({ effect }) => effect);
    app.ask('order/1', { start: null });
    if (when === 'before') {
      app.restart();
      app.fail(app.attempts()[0], { reason: 'status 409', retryAfterMs: 60_000 });
    }
    app.ask('order/1', { cancel: '' });
    if (when === 'after') app.restart();

    app.cluster.pass(14_000);
    expect(attempted()).toEqual([]);
    expect(app.stored('order/1').outbox?.[0]?.error).toContain('the leader has changed');
    app.cluster.pass(12_000);
    expect(attempted()).toEqual(['refund']);
  },
);

it('a run takes a kept result at once when its change is accepted', () => {
  const codeOf = (text: string) =>
    defineWorkflow({ name: 'mail', run: ({ call }: Flow) => call(charge, text) });
  let deployed = codeOf('Hi');
  const type = {
    ...deployed,
    receive: (...given: Parameters<typeof deployed.receive>) => deployed.receive(...given),
  };
  const app = startApplication([type, charge]);
  app.ask('mail/1', { start: null });
  deployed = codeOf('Hello');
  app.succeed(app.attempts()[0]);
  app.cluster.pass(8_000);
  expect(app.stored('mail/1').outbox?.[0]?.error).toContain('accept mail/1 0');

  app.ask('mail/1', { accept: '0' });
  app.cluster.pass(10);

  expect(app.state('mail/1').status).toBe('done');
});

it('a new leader replays rows one by one when several exceed the time limit', () => {
  const long = defineWorkflow({
    name: 'long',
    *run({ call }: Flow) {
      for (let step = 0; step < 4; step += 1) yield* call(charge, 'x'.repeat(10_000));
    },
  });
  const parts = new Set<number>();
  const noting: ReplayRows = (id, state, rows, known) => {
    parts.add(rows.length);
    return (Reflect.get(long, REPLAY) as ReplayRows)(id, state, rows, known);
  };
  let timeouts = 0;
  const timeLimit = (work: () => void): boolean => {
    if ((timeouts -= 1) < 0) work();
    return timeouts < 0;
  };
  const app = startApplication([], { entities: { types: [{ ...long, [REPLAY]: noting }], timeLimit } });
  app.ask('long/1', { start: null });
  for (let step = 0; step < 3; step += 1) app.succeed(app.attempts()[0]);
  app.restart();
  // The test cluster takes each step twice.
  timeouts = 2;

  app.succeed(app.attempts()[0]);

  expect([[...parts], app.state('long/1').status]).toEqual([[1, 2, 3, 4], 'done']);
});

describe('a call that has lost a race', () => {
  function afterRace(more = {}, options = {}) {
    const build = defineEffect({ ...charge, timeoutMs: 3_600_000, idempotencyKey: 'perCall', ...more });
    const job = defineWorkflow({
      name: 'job',
      *run(flow: Flow<null>) {
        yield* flow.race([flow.call(build, null), flow.receive(60_000)]);
        yield* flow.uncancellable(flow.call(refund, null));
      },
    });
    const app = startApplication([job, build, refund], options);
    app.ask('job/1', { start: null });
    app.ask('job/1', { signal: null });
    const attemptedAfter = (ms: number) => (app.cluster.pass(ms), app.attempts().map(({ effect }) => effect));
    return { app, attemptedAfter, aborted: abortedAttempts(undefined, app.own()) };
  }

  it('is aborted, and the clean-up begins two seconds after its failure', () => {
    const { app, attemptedAfter, aborted } = afterRace();

    app.fail(aborted[0]?.attempt, { reason: 'aborted' });

    expect([attemptedAfter(1_900), attemptedAfter(300)]).toEqual([[], ['refund']]);
    expect(abortedAttempts(undefined, app.own())).toEqual([]);
  });

  it.each([false, true])('is waited for and listed while it may run (new leader: %s)', (restarts) => {
    const { app, attemptedAfter } = afterRace();
    if (restarts) app.restart();

    expect(attemptedAfter(13_000)).not.toContain('refund');
    expect(app.stored('job/1').outbox?.[0]?.error).toContain('`stopMs`');
  });

  it.each([false, true])('is waited for only `stopMs` (new leader: %s)', (restarts) => {
    const { app, attemptedAfter } = afterRace({ stopMs: 6_000 });
    if (restarts) app.restart();

    expect([attemptedAfter(500), attemptedAfter(9_000)]).toEqual([[], ['refund']]);
  });
});

it.each([
  [MAX_INTERRUPTIONS, /^$/],
  [MAX_INTERRUPTIONS + 1, /endless loop/],
])('a message to a long run that is interrupted %i times gives %s', (interruptions, error) => {
  const long = defineWorkflow({ name: 'long', run: ({ call }: Flow) => call(charge, 'x'.repeat(10_000)) });
  let left = 0;
  const type = { ...long };
  // An exception that `onThrown` passes on leaves the batch as an interruption does.
  type.receive = (...given) => ((left -= 1) < 0 ? long.receive(...given) : expect.unreachable());
  function timeLimit(work: () => void): boolean {
    try {
      work();
      return true;
    } catch {
      return false;
    }
  }
  const entities = { types: [type], timeLimit, onThrown: () => expect.unreachable() };
  const app = startApplication([], { entities, entityTimeLimitMs: 5 });
  app.ask('long/1', { start: null });
  // The test cluster takes each step twice.
  left = 2 * interruptions;

  expect(app.ask('long/1', { cancel: '' })?.reason ?? '').toMatch(error);
  expect(app.state('long/1').isCancelling === true).toBe(interruptions === MAX_INTERRUPTIONS);
});
