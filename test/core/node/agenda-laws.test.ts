/** The laws of timers and calls. Entities and replicated services have their own code for them, and both must keep each law. */

import { describe, expect, it } from 'vitest';
import { defineEffect, defineEntity, type Result } from '../../../core/index.js';
import type { AttemptFailure } from '../../../core/machine/retries.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import { runningAttempts } from '../../../core/replicated/calls.js';
import type { CommandContext } from '../../../core/replicated/context.js';
import { listStuck } from '../../../core/replicated/mending.js';
import { stuckMessages } from '../../../runtime-node/store/observe/stuck-messages.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { defined } from '../../support/defined.js';
import { handCluster, restart } from '../replicated/cluster.js';
import { startApplication } from './application.js';

const effect = (name: string, options = {}) =>
  defineEffect({
    name,
    timeoutMs: 600_000,
    idempotencyKey: 'perCall',
    run: (_: number) => Promise.resolve(0),
    fake: { initial: {}, receive: () => 0 },
    ...options,
  });
const EFFECTS = {
  narrow: effect('narrow', { concurrency: 2 }),
  plain: effect('plain', { backoff: { firstMs: 30_000 } }),
  limited: effect('limited', { attempts: 3, backoff: { firstMs: 1_000, maxMs: 1_500 } }),
};

type Message =
  | { type: 'after' | 'at'; ms: number; text: string; name?: string }
  | { type: 'cancel' | 'note'; text: string }
  | { type: 'call'; to: keyof typeof EFFECTS; count?: number; withinMs?: number }
  | { type: 'ended'; result: Result<number> };

function handle(notes: unknown[], message: Message, context: CommandContext<Message>): void {
  const { now, after, at, cancel, call } = context;
  if (message.type === 'after') after(message.ms, { type: 'note', text: message.text }, message.name);
  if (message.type === 'at') at(now + message.ms, { type: 'note', text: message.text }, message.name);
  if (message.type === 'cancel') cancel(message.text);
  if (message.type === 'note') notes.push(message.text);
  if (message.type === 'ended') notes.push(message.result);
  if (message.type === 'call') {
    const { to, count = 1, withinMs } = message;
    for (let i = 0; i < count; i += 1)
      call(withinMs === undefined ? EFFECTS[to] : EFFECTS[to].within(withinMs), i, { type: 'ended' });
  }
  if ('text' in message && message.text === 'throw') throw new Error('no');
  if (message.type === 'note' && message.text === 'refused') throw new Error('not now');
}

interface Attempt {
  readonly effect: string;
  readonly id: string;
  end(outcome: number | AttemptFailure): void;
}

interface Subject {
  send(message: Message): void;
  pass(ms: number): void;
  restart(): void;
  notes(): unknown;
  attempts(): readonly Attempt[];
  stuck(): readonly { readonly id: string; readonly kind: string; readonly error?: string }[];
  order(type: 'Retry' | 'Drop', id: string): void;
}

function entity(): Subject {
  const box = defineEntity<{ notes: unknown[] }, Message>({
    name: 'box',
    initial: { notes: [] },
    receive: ({ notes }, message, context) =>
      handle(notes, message, context as unknown as CommandContext<Message>),
  });
  const app = startApplication([box, ...Object.values(EFFECTS)]);
  return {
    send: (message) => void app.ask('box/a', message),
    pass: (ms) => app.cluster.pass(ms),
    restart: () => app.restart(),
    notes: () => app.state('box/a')['notes'],
    attempts: () =>
      app.attempts().map((attempt) => ({
        effect: attempt.effect,
        id: attempt.id,
        end: (outcome) =>
          void (typeof outcome === 'number' ? app.succeed(attempt, outcome) : app.fail(attempt, outcome)),
      })),
    stuck: () => stuckMessages(app.cluster.leader().state).stuck,
    order: (type, id) =>
      void app.ask('box/a', null, { envelope: plainEnvelope(type === 'Drop' ? 'drop' : 'retry', id) }),
  };
}

function replicated(): Subject {
  const system = defineReplicated({
    name: 'box',
    initial: { notes: [] as unknown[] },
    effects: Object.values(EFFECTS),
    apply: ({ notes }, message: Message, context) => handle(notes, message, context),
    reads: { notes: ({ notes }) => notes },
  });
  const cluster = handCluster(system, {}, 1);
  return {
    send: (command) => void cluster.ask({ command }),
    pass: (ms) => cluster.run(ms),
    restart: () => restart(cluster, [1]),
    notes: () => (cluster.ask({ read: 'notes' }) as { value: unknown }).value,
    attempts: () =>
      [...runningAttempts(cluster.state(1).lead).values()].map(({ call: { id, to }, failures }) => ({
        effect: to,
        id,
        end: (outcome) =>
          void cluster.ask({
            attempt: { id, failures, outcome: typeof outcome === 'number' ? `${outcome}` : outcome },
          }),
      })),
    stuck: () => listStuck(defined(cluster.state(1).lead), defined(cluster.state(1).replica)),
    order: (type, id) => void cluster.ask({ mend: { type, id } }),
  };
}

describe.each([
  ['an entity', entity],
  ['a replicated service', replicated],
])('%s', (_, start) => {
  const notesAfter = (subject: Subject, ms: number) => {
    subject.pass(ms);
    return subject.notes();
  };
  const first = (subject: Subject) => defined(subject.attempts()[0]);

  it.each(['after', 'at'] as const)(
    'fires a timer of `%s` once, not early, and also after a restart',
    (type) => {
      const subject = start();
      subject.send({ type, ms: 2_000, text: 'first' });
      subject.send({ type, ms: 30_000, text: 'second' });
      expect([1_900, 500].map((ms) => notesAfter(subject, ms))).toEqual([[], ['first']]);

      subject.restart();

      expect([15_000, 60_000].map((ms) => notesAfter(subject, ms))).toEqual([['first'], ['first', 'second']]);
    },
  );

  it('fires no timer that is replaced or cancelled, or whose command has thrown', () => {
    const subject = start();
    subject.send({ type: 'after', ms: 500, text: 'replaced', name: 'a' });
    subject.send({ type: 'at', ms: 1_000, text: 'kept', name: 'a' });
    subject.send({ type: 'after', ms: 500, text: 'cancelled', name: 'b' });
    subject.send({ type: 'cancel', text: 'b' });
    subject.send({ type: 'after', ms: 500, text: 'throw' });

    expect(notesAfter(subject, 3_000)).toEqual(['kept']);
  });

  it('lists a timer that is refused, and fires the others', () => {
    const subject = start();
    subject.send({ type: 'after', ms: 100, text: 'refused' });
    subject.send({ type: 'after', ms: 200, text: 'later' });

    expect(notesAfter(subject, 5_000)).toEqual(['later']);
    expect(subject.stuck()).toMatchObject([{ kind: 'timer', error: expect.stringContaining('not now') }]);
  });

  it('repeats an open call after a restart, and takes one result', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'plain' });
    const { id } = first(subject);
    subject.restart();
    const again = first(subject);

    for (const value of [7, 8]) again.end(value);

    expect([again.id, notesAfter(subject, 500)]).toEqual([id, [{ ok: true, value: 7 }]]);
  });

  it('keeps the concurrency of an effect, and delays no other effect', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'narrow', count: 20 });
    subject.send({ type: 'call', to: 'plain' });

    expect(subject.attempts().map((attempt) => attempt.effect)).toEqual(['narrow', 'narrow', 'plain']);
  });

  it('ends a call at its deadline, also one that still waits', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'narrow', count: 2 });
    subject.send({ type: 'call', to: 'narrow', withinMs: 2_000 });

    expect([1_800, 500].map((ms) => notesAfter(subject, ms))).toMatchObject([
      [],
      [{ ok: false, error: expect.stringContaining('in time') }],
    ]);
  });

  it('pauses by `backoff`, and gives up after `attempts` with an unknown outcome', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'limited' });
    for (const pauseMs of [1_000, 1_500]) {
      first(subject).end({ reason: 'down' });
      subject.pass(pauseMs - 100);
      expect(subject.attempts()).toEqual([]);
      subject.pass(300);
    }
    first(subject).end({ reason: 'down' });

    const error = 'the effect "limited" gave no result in 3 attempts: down';
    expect(notesAfter(subject, 300)).toEqual([{ ok: false, error, isOutcomeUnknown: true }]);
  });

  it('ends a call at a final error with a known outcome', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'plain' });

    first(subject).end({ reason: 'declined', isFinal: true });

    expect(notesAfter(subject, 300)).toEqual([{ ok: false, error: 'declined', isOutcomeUnknown: false }]);
  });

  it('lists a failing call, retries it at once for an operator, and drops it with an unknown outcome', () => {
    const subject = start();
    subject.send({ type: 'call', to: 'plain' });
    const { id } = first(subject);
    first(subject).end({ reason: 'down' });
    subject.pass(300);
    expect(subject.stuck()).toMatchObject([{ id, kind: 'effect', error: expect.stringContaining('down') }]);

    subject.order('Retry', id);
    subject.pass(300);
    first(subject).end({ reason: 'down' });
    subject.order('Drop', id);

    expect(notesAfter(subject, 300)).toMatchObject([{ ok: false, isOutcomeUnknown: true }]);
    expect([subject.stuck(), subject.attempts()]).toEqual([[], []]);
  });
});
