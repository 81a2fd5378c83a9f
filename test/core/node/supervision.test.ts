/** What the leader of an entity does when its host declines a call. */

import { expect, it } from 'vitest';
import { defineEntity, KeyValueCode } from '../../../core/index.js';
import type { Declined, Supervise } from '../../../core/machine/supervision.js';
import { defineEffect, defineWorkflow, type Flow } from '../../../runtime-node/wavetank.js';
import { startApplication } from './application.js';

function supervised() {
  const host = { declines: undefined as Declined | undefined, calls: 0 };
  const counter = defineEntity<{ n: number }, string>({
    name: 'counter',
    initial: { n: 0 },
    receive(state, message, { after }) {
      host.calls += 1;
      state.n += 1;
      if (message === 'later') after(100, 'add');
    },
  });
  const charge = defineEffect({
    name: 'charge',
    timeoutMs: 600_000,
    idempotencyKey: 'perCall',
    run: (_: string) => Promise.resolve(1),
    fake: { initial: {}, receive: () => 1 },
  });
  const long = defineWorkflow({
    name: 'long',
    *run({ call }: Flow) {
      host.calls += 1;
      for (let step = 0; step < 3; step += 1) yield* call(charge, 'x'.repeat(10_000));
    },
  });
  const supervise: Supervise = (batch) => (batch(() => host.declines), true);
  const app = startApplication([], { entities: { types: [counter, long], effects: [charge], supervise } });
  return { app, host };
}

it('a message that has hung fails without a run', () => {
  const { app, host } = supervised();
  host.declines = 'hung';

  expect(app.ask('counter/a', 'add')?.reason).toContain('did not return within 2100 ms');
  expect([host.calls, app.stored('counter/a').error]).toEqual([0, expect.stringContaining('endless loop')]);
});

it('so does a message in which another node fell silent', () => {
  const { app, host } = supervised();
  host.declines = 'fatal';

  expect([app.ask('counter/a', 'add')?.reason, host.calls]).toEqual([
    expect.stringContaining('fell silent'),
    0,
  ]);
});

it('an untrusted node fails no message and no timer, and both run elsewhere', () => {
  const { app, host } = supervised();
  app.ask('counter/a', 'later');
  const { calls } = host;
  host.declines = 'untrusted';

  expect(app.ask('counter/a', 'add')?.code).toBe(KeyValueCode.mustRetry);
  app.cluster.pass(2_000);
  expect([host.calls, app.stored('counter/a').error]).toEqual([calls, '']);
  host.declines = undefined;
  app.restart();
  expect(app.state('counter/a')).toEqual({ n: 2 });
});

it.each(['late', 'elsewhere'] as const)('a message waits while it is declined as %s', (cause) => {
  const { app, host } = supervised();
  host.declines = cause;

  expect(app.ask('counter/a', 'add')).toBeUndefined();
  host.declines = undefined;
  app.cluster.pass(200);
  expect(app.state('counter/a')).toEqual({ n: 1 });
});

it.each([
  ['hung', /did not return/],
  ['untrusted', /^$/],
] as const)('a run with a journal is not replayed if it is declined as %s', (cause, reason) => {
  const { app, host } = supervised();
  app.ask('long/1', { start: null });
  app.succeed(app.attempts()[0]);
  app.restart();
  const { calls } = host;
  host.declines = cause;

  expect(app.ask('long/1', { cancel: '' })?.reason ?? '').toMatch(reason);
  expect(host.calls).toBe(calls);
});
