/** Which commands of clients a service refuses: those that it cannot convert, and forged results. */

import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { defineEffect } from '../../../core/index.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { ALL, done, handCluster, restart } from './cluster.js';

const refusal = (words: string) => ({ code: 'invalidInput', reason: expect.stringContaining(words) });

describe('the version of a command', () => {
  const first = defineReplicated({ name: 'till', initial: {}, apply: (_, amount: number) => amount });
  const { definition } = first;
  const cents = { ...definition, version: 2, migrateCommand: (euros: unknown) => 100 * Number(euros) };
  const second = defineReplicated({ ...cents, previous: first });
  const third = { ...definition, version: 3 };
  const tooOld = refusal('cannot convert a command of version 1');

  it.each<[string, object, number | undefined, object]>([
    ['may be missing in version 1', definition, undefined, done(5)],
    ['must be given in version 2', { ...cents, previous: first }, undefined, refusal('add "version": 2')],
    ['is converted by `previous`', { ...third, previous: second }, 1, done(500)],
    ['is converted by the next version alone', cents, 1, done(500)],
    ['needs no conversion if `previous` says so', { ...definition, version: 2, previous: first }, 1, done(5)],
    ['is refused if a version between is gone', { ...cents, version: 3 }, 1, tooOld],
    ['is refused if nothing says how the commands have changed', { ...definition, version: 2 }, 1, tooOld],
  ])('%s', (_, code, version, answer) => {
    const cluster = handCluster(defineReplicated(code as never));

    expect(cluster.ask({ command: 5, ...(version && { version }) }, 2)).toMatchObject(answer);
  });

  it('is refused if the definition has lost a `migrateCommand` that the data went through', () => {
    const cluster = handCluster(first);
    restart(cluster, ALL, second);
    cluster.run(5_000);
    restart(cluster, ALL, defineReplicated({ ...definition, version: 2, previous: first }));

    expect(cluster.ask({ command: 5, version: 1 })).toMatchObject(refusal('`migrateCommand` of version 2'));
  });

  it('does not keep a retry from the answer that it got before the upgrade', () => {
    const cluster = handCluster(first);
    const keyed = { command: 5, idempotencyKey: 'k' };
    cluster.ask(keyed);
    restart(cluster, ALL, second);
    cluster.run(5_000);

    expect([cluster.ask(keyed), cluster.ask({ command: 5 })]).toMatchObject([done(5), refusal('"version"')]);
  });
});

describe('the origin of a command', () => {
  const charge = defineEffect({
    name: 'charge',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run: async () => 0,
    fake: { initial: {}, receive: () => 0 },
  });
  const shop = defineReplicated({
    name: 'shop',
    initial: { seen: [] as string[] },
    effects: [charge],
    apply({ seen }, { type }: { type: string }, { origin, after, call }) {
      seen.push(`${type} of ${origin}`);
      if (type !== 'Pay') return;
      after(1, { type: 'Ring' });
      call(charge.within(500), undefined, { type: 'Charged' } as never);
    },
    reads: { seen: ({ seen }) => seen },
  });
  const forged = { type: 'Charged', result: { ok: true } };
  const next = { version: 2, previous: shop };

  it('is in the context', () => {
    const cluster = handCluster(shop);

    for (const type of ['Ring', 'Pay']) cluster.ask({ command: { type } });
    cluster.run(3_000);

    expect(cluster.ask({ read: 'seen' })).toEqual(
      done(['Ring of client', 'Pay of client', 'Ring of self', 'Charged of self']),
    );
  });

  it.each<[string, object, object]>([
    ['a service with effects', {}, forged],
    ['one whose earlier version had effects', { ...next, effects: [] }, forged],
    ['one that renames the field', { ...next, migrateCommand: () => ({ type: 'Charged' }) }, forged],
    ['one that makes the field', { ...next, migrateCommand: () => forged }, {}],
  ])('%s refuses a result from a client', (_, more, command) => {
    const cluster = handCluster(defineReplicated({ ...shop.definition, ...more }));

    expect(cluster.ask({ command, version: 1 })).toMatchObject(refusal('cannot send the field "result"'));
    expect(cluster.ask({ read: 'seen' })).toEqual(done([]));
  });

  it.each([{ effects: [] }, { schema: z.object({ type: z.string(), result: z.unknown() }) }])(
    'the field is free without effects, or if a schema admits it (%#)',
    (more) => {
      const cluster = handCluster(defineReplicated({ ...shop.definition, ...more } as never));

      expect(cluster.ask({ command: forged })).toEqual({ type: 'Done' });
    },
  );
});
