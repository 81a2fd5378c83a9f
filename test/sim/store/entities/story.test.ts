import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect } from '../../../../core/machine/effect.js';
import { defineEntity } from '../../../../core/machine/entity.js';
import { entitySystem, type EntitySystem } from '../../../../sim/store/entities/system.js';
import { describeMs } from '../../../../sim/story/rows.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { withoutFaults } from '../../../../sim/system/run.js';
import { storyOf } from '../../story/systems.js';

type Message = { type: 'Order' } | { type: 'Due' } | { type: 'Sent'; result: unknown };

/** An order is mailed after a second, and that breaks the invariant. */
function shopWith(
  isMailBroken: boolean,
  inWorld?: string,
  inEntity: string | false = false,
  seen: string[] = [],
): EntitySystem {
  const mail = defineEffect({
    name: 'mail',
    timeoutMs: 100,
    idempotencyKey: 'perCall',
    run: (_text: string) => Promise.resolve(true),
    fake: {
      initial: { letters: 0 },
      receive(fake, _text, key) {
        seen.push(key);
        if (isMailBroken) throw new Error('no stamps');
        fake.letters += 1;
        return true;
      },
    },
  });
  const shop = defineEntity({
    name: 'shop',
    initial: { isSent: false },
    receive(state, message: Message, { after, call }) {
      if (message.type === 'Order') after(1_000, { type: 'Due' });
      else if (message.type === 'Due') call(mail, 'hello', { type: 'Sent' });
      else state.isSent = true;
    },
    messages: fc.constant<Message>({ type: 'Order' }),
    invariants: { 'nothing is sent': ({ isSent }) => !isSent || inEntity },
  });
  return entitySystem([shop, mail], {
    always: { 'no letter': ({ fake }) => fake(mail).letters === 0 || (inWorld ?? true) },
  });
}

function oneOrder(system: EntitySystem, profile: string): ReturnType<typeof storyOf> {
  const storm = withoutFaults(chooseProfile(system, profile).storm(1));
  return storyOf(system, {
    ...storm,
    settings: { ...storm.settings, speedUp: profile === 'cluster' ? 10 : 1 },
    workload: { ...storm.workload, clients: 1, operationsPerClient: 1 },
    calm: { ...storm.calm, atMs: 0 },
    minimumMs: 3_000,
  });
}

it.each(['cluster', 'no-cluster'])(
  '%s: the story has the messages, timers, effects and fields of the user',
  (profile) => {
    const keys: string[] = [];
    const { rows: all, detail, atMs } = oneOrder(shopWith(false, undefined, false, keys), profile).report;
    // The final requests of a run on the cluster order again.
    const rows = all.filter(({ parts }, i) => i === 0 || parts[0] !== 'Order');
    const call = rows[1]?.step;
    const dueMs = (rows[0]?.atMs ?? 0) + 1_000;

    expect(rows.map(({ parts }) => parts.join('; '))).toEqual([
      `Order; sets timer Due, due at ${describeMs(dueMs)}`,
      'timer Due; calls mail with "hello"',
      `"hello" with the key "…${keys[0]?.slice(-8)}" (step ${call}); letters: 0 → 1; answers true`,
      `Sent {result: {ok: true, value: true}} from the effect of step ${call}; isSent: false → true`,
    ]);
    expect(rows[1]?.atMs).toBeGreaterThanOrEqual(dueMs);
    expect(atMs).toBe(rows[3]?.atMs);
    expect(detail).toEqual([`${rows[0]?.who}: the invariant does not hold`]);
  },
);

it.each(['cluster', 'no-cluster'])(
  '%s: the message of a check is shown whole, without our quotes',
  (profile) => {
    const lines = ['after 5 ms', ...Array.from({ length: 30 }, (_, n) => `  state  ${n}`)];

    const ofWorld = oneOrder(shopWith(false, lines.join('\n')), profile).report;
    const ofEntity = oneOrder(shopWith(false, undefined, lines.join('\n')), profile).report;

    expect(ofWorld.detail).toEqual(lines);
    expect(ofEntity.detail).toEqual([`${ofEntity.rows[0]?.who}: after 5 ms`, ...lines.slice(1)]);
  },
);

it('a stall names the call that has no result', () => {
  const { report, run } = oneOrder(shopWith(true), 'no-cluster');

  expect(run).toMatch(/fails: .*no stamps/);
  expect(report.waits).toEqual([
    expect.stringContaining('calls mail with "hello" (step 2), which has no result'),
  ]);
});

it('each of two equal calls names its own step, and a key of the user stays as it is', () => {
  const mail = defineEffect({
    name: 'mail',
    timeoutMs: 100_000,
    idempotencyKey: 'perCall',
    run: (_text: string) => Promise.resolve(true),
    fake: { initial: { letters: 0 }, receive: (fake) => (fake.letters += 1) > 0 },
  });
  const bill = defineEffect({
    name: 'bill',
    timeoutMs: 100,
    idempotencyKey: { from: (id: string) => `the-bill-of-${id}` },
    run: (_id: string) => Promise.resolve(true),
    fake: { initial: { bills: 0 }, receive: (fake) => (fake.bills += 1) > 0 },
  });
  const shop = defineEntity({
    name: 'shop',
    initial: {},
    receive(_state, { type }: Message, { after, call }) {
      if (type === 'Sent') return;
      call(mail, 'hello', { type: 'Sent' });
      if (type === 'Order') after(0, { type: 'Due' });
      else call(bill, 'ada', { type: 'Sent' });
    },
    messages: fc.constant<Message>({ type: 'Order' }),
  });
  const system = entitySystem([shop, mail, bill], {
    always: { 'is not done': ({ fake }) => fake(mail).letters + fake(bill).bills < 3 },
  });

  const { rows } = oneOrder(system, 'no-cluster').report;

  const callers = rows.flatMap(({ step, parts }) => (parts.includes('calls mail with "hello"') ? step : []));
  expect(callers).toHaveLength(2);
  expect(new Set(rows.flatMap(({ who, sentIn = [] }) => (who === 'mail' ? sentIn : [])))).toEqual(
    new Set(callers),
  );
  expect(rows.find(({ who }) => who === 'bill')?.parts[0]).toContain('with the key "the-bill-of-ada"');
});
