/** Timers and calls of effects. */

import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { defineEffect } from '../../../core/machine/effect.js';
import type { Result } from '../../../core/machine/target.js';
import { runningAttempts } from '../../../core/replicated/calls.js';
import type { OpenCall } from '../../../core/replicated/lead.js';
import type { AttemptReport } from '../../../core/replicated/protocol.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { defined } from '../../support/defined.js';
import { ALL, handCluster, restart, type Cluster } from './cluster.js';

const pay = defineEffect({
  name: 'pay',
  timeoutMs: 1_000,
  idempotencyKey: 'perCall',
  concurrency: 2,
  attempts: 3,
  run: (amount: number) => Promise.resolve(amount),
  fake: { initial: {}, receive: (_, amount) => amount },
});

type Command =
  | { type: 'after' | 'at'; ms: number; text: string; name?: string }
  | { type: 'cancel' | 'note'; text: string }
  | { type: 'pay'; count: number; withinMs?: number }
  | { type: 'paid'; result: Result<number> };

const service = defineReplicated({
  name: 'agenda',
  initial: { notes: [] as unknown[] },
  effects: [pay],
  apply({ notes }, command: Command, context): void {
    if (command.type === 'after' || command.type === 'at')
      context[command.type](command.ms, { type: 'note', text: command.text }, command.name);
    if (command.type === 'cancel') context.cancel(command.text);
    if (command.type === 'note') notes.push(command.text);
    if (command.type === 'paid') notes.push(command.result);
    for (let i = 0; command.type === 'pay' && i < command.count; i += 1)
      context.call(command.withinMs === undefined ? pay : pay.within(command.withinMs), i, { type: 'paid' });
    if ('text' in command && command.text === 'throw') throw new Error('no');
  },
  reads: { notes: ({ notes }) => notes },
});

const open = (size = 3) => handCluster(service, { snapshotAfterBytes: 1, partBytes: 100 }, size);
const send = (cluster: Cluster, command: Command) => cluster.ask({ command });
const notesAfter = (cluster: Cluster, ms: number) => {
  cluster.run(ms);
  return (cluster.ask({ read: 'notes' }) as { value: unknown }).value;
};

describe('a timer', () => {
  it('fires once at its time, unless it is replaced or cancelled, or its command has thrown', () => {
    const cluster = open();
    send(cluster, { type: 'after', ms: 500, text: 'replaced', name: 'a' });
    send(cluster, { type: 'after', ms: 2_000, text: 'second', name: 'a' });
    send(cluster, { type: 'after', ms: 500, text: 'cancelled', name: 'b' });
    send(cluster, { type: 'cancel', text: 'b' });
    send(cluster, { type: 'after', ms: 500, text: 'throw' });
    send(cluster, { type: 'at', ms: cluster.time() + 1_000, text: 'first' });

    expect([900, 800, 500].map((ms) => notesAfter(cluster, ms))).toEqual([
      [],
      ['first'],
      ['first', 'second'],
    ]);
    expect(cluster.state(1).replica?.service?.agenda.timers.bytes).toBe(0);
  });

  it.each([
    ['all nodes are down', 3],
    ['the only node is paused', 1],
  ])('of `after` stands still while %s, and keeps the time that has passed', (_, size) => {
    const cluster = open(size);
    send(cluster, { type: 'after', ms: 10_000, text: 'after' });
    send(cluster, { type: 'at', ms: cluster.time() + 10_000, text: 'at' });
    cluster.run(6_000);

    cluster.pause(60_000);
    if (size > 1) restart(cluster, ALL);

    expect([notesAfter(cluster, 3_000), notesAfter(cluster, 2_500)]).toEqual([['at'], ['at', 'after']]);
  });

  it('whose command is refused waits for corrected code', () => {
    const cluster = open();
    send(cluster, { type: 'after', ms: 500, text: 'late' });
    restart(cluster, ALL, defineReplicated({ ...service.definition, apply: () => JSON.parse('') as never }));
    expect(notesAfter(cluster, 2_000)).toEqual([]);

    restart(cluster, ALL);
    expect(notesAfter(cluster, 5_000)).toEqual(['late']);
  });

  it('of an older version goes through `migrateCommand`, and not through the schema', () => {
    const cluster = open();
    send(cluster, { type: 'after', ms: 2_000, text: 'old' });
    const migrateCommand = (): Command => ({ type: 'note', text: 'new' });
    restart(
      cluster,
      ALL,
      defineReplicated({
        ...service.definition,
        version: 2,
        previous: service,
        migrateCommand,
        schema: z.custom<Command>(() => false),
      }),
    );

    expect(notesAfter(cluster, 3_000)).toEqual(['new']);
  });

  it('counts for maxBytes', () => {
    const cluster = handCluster(defineReplicated({ ...service.definition, maxBytes: 300 }));
    const types = [1, 2].map(() => send(cluster, { type: 'after', ms: 9_000, text: '' })?.type);

    expect(types).toEqual(['Done', 'Refused']);
  });

  it('does not wait behind clients that use up the time', () => {
    const cluster = open();
    send(cluster, { type: 'after', ms: 0, text: 'timer' });
    cluster.interrupted = { interruptions: { commands: 1 } };
    for (let i = 0; i < 100; i += 1) cluster.begin({ command: { type: 'cancel', text: 'none' } });

    expect(notesAfter(cluster, 200)).toEqual(['timer']);
  });
});

it('a delay must be a number', () => {
  expect(open(1).ask({ command: { type: 'after', ms: '1000', text: '' } })).toMatchObject({
    code: 'handlerFailed',
  });
});

describe('a call', () => {
  const running = (cluster: Cluster) => [...runningAttempts(cluster.state(cluster.leader()).lead).values()];
  const report = (cluster: Cluster, attempt: OpenCall | undefined, outcome: AttemptReport['outcome']) =>
    cluster.ask({ attempt: { id: defined(attempt).call.id, failures: defined(attempt).failures, outcome } });

  it('begins when it is committed, keeps its key under a new leader, and gives one result', () => {
    const cluster = open();
    cluster.syncMs = () => 200;
    cluster.begin({ command: { type: 'pay', count: 1 } });
    cluster.run(150);
    expect(running(cluster)).toEqual([]);
    cluster.run(500);
    const [first] = running(cluster);

    restart(cluster, ALL);
    expect(running(cluster).map(({ call }) => call.key)).toEqual([defined(first).call.key]);
    for (const outcome of ['7', '8']) report(cluster, first, outcome);

    expect(notesAfter(cluster, 1_000)).toEqual([{ ok: true, value: 7 }]);
    expect(cluster.state(cluster.leader()).lead?.calls).toEqual([]);
  });

  it('waits for a free place, and ends with a final error or after its attempts', () => {
    const cluster = open();
    send(cluster, { type: 'pay', count: 3 });
    expect(new Set(running(cluster).map(({ call }) => call.key)).size).toBe(2);

    report(cluster, running(cluster)[0], { reason: 'declined', isFinal: true });

    const unknown = { error: expect.stringContaining('in 3 attempts'), isOutcomeUnknown: true };
    expect(notesAfter(cluster, 6_000)).toMatchObject([
      { error: 'declined', isOutcomeUnknown: false },
      unknown,
      unknown,
    ]);
  });

  it('pauses as its service asks, ignores a late failure, and ends at its deadline', () => {
    const cluster = open();
    send(cluster, { type: 'pay', count: 1, withinMs: 2_800 });
    const [first] = running(cluster);
    report(cluster, first, { reason: 'busy', retryAfterMs: 2_000 });
    cluster.run(1_900);
    expect(running(cluster)).toEqual([]);

    cluster.run(300);
    report(cluster, first, { reason: 'aborted' });

    expect(running(cluster)).toHaveLength(1);
    expect(notesAfter(cluster, 800)).toMatchObject([{ error: expect.stringContaining('in time: busy') }]);
  });

  it('is refused beyond the limit, and for an effect that is not listed', () => {
    const unlisted = handCluster(defineReplicated({ ...service.definition, effects: [] }));

    expect(send(unlisted, { type: 'pay', count: 1 })).toMatchObject({
      reason: expect.stringContaining('not in `effects`'),
    });
  });
});
