/** The windows of effects, and what an operator can do about calls, timers and the time. */

import { describe, expect, it } from 'vitest';
import { defineEffect } from '../../../../core/machine/effect.js';
import type { Result } from '../../../../core/machine/target.js';
import { runningAttempts } from '../../../../core/replicated/calls.js';
import { DEFAULT_LIMITS } from '../../../../core/replicated/internal-limits.js';
import { listStuck } from '../../../../core/replicated/mending.js';
import type { AttemptReport, Mend } from '../../../../core/replicated/protocol.js';
import type { Tuning } from '../../../../core/replicated/state.js';
import { warningOfClocks } from '../../../../runtime-node/service/machines/replicated-clocks.js';
import { monotonicMs, wallMs } from '../../../../core/machine/units.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import { defined } from '../../../support/defined.js';
import { long } from '../../../support/tiers.js';
import { ALL, done, handCluster, restart, type Cluster } from '../../../core/replicated/cluster.js';

const effect = (name: string) =>
  defineEffect({
    name,
    timeoutMs: 5_000,
    idempotencyKey: 'perCall',
    run: (number: number) => Promise.resolve(number),
    fake: { initial: {}, receive: () => 0 },
  });
const EFFECTS = { hook: effect('hook'), pay: effect('pay') };
const YEAR_MS = 365 * 86_400_000;

type Command =
  | { type: 'call'; to: keyof typeof EFFECTS; count: number; withinMs?: number }
  | { type: 'after' | 'at'; ms: number; text: string }
  | { type: 'note'; text: string }
  | { type: 'ended'; result: Result<number> }
  | { type: 'open' };

const service = defineReplicated({
  name: 'shop',
  initial: { calls: 0, made: 0, failed: 0, isOpen: false, notes: [] as string[] },
  effects: Object.values(EFFECTS),
  apply(state, command: Command, { now, call, after, at }): number {
    for (let i = 0; command.type === 'call' && i < command.count; i += 1) {
      const to = EFFECTS[command.to];
      call(command.withinMs === undefined ? to : to.within(command.withinMs), state.calls++, {
        type: 'ended',
      });
    }
    if (command.type === 'after') after(command.ms, { type: 'note', text: command.text });
    if (command.type === 'at') at(now + command.ms, { type: 'note', text: command.text });
    if (command.type === 'ended') state[command.result.ok ? 'made' : 'failed'] += 1;
    if (command.type === 'open') state.isOpen = true;
    if (command.type === 'note' && command.text === 'picky' && !state.isOpen) throw new Error('closed');
    if (command.type === 'note') state.notes.push(command.text);
    return now;
  },
  reads: { state: (state) => state },
});

const open = (tuning: Partial<Tuning> = {}, size = 3) => handCluster(service, tuning, size);
const send = (cluster: Cluster, command: Command) => cluster.ask({ command });
const stateOf = (cluster: Cluster) =>
  (cluster.ask({ read: 'state' }) as { value: typeof service.definition.initial }).value;
const leadOf = (cluster: Cluster) => defined(cluster.state(cluster.leader()).lead);
const running = (cluster: Cluster) => [...runningAttempts(leadOf(cluster)).values()];
const inputs = (cluster: Cluster) => running(cluster).map(({ call }) => `${call.to} ${call.input}`);
const stuck = (cluster: Cluster) =>
  listStuck(leadOf(cluster), defined(cluster.state(cluster.leader()).replica));

function endAttempts(cluster: Cluster, outcomeOf: (to: string, input: string) => AttemptReport['outcome']) {
  for (const { call, failures } of running(cluster))
    cluster.begin({ attempt: { id: call.id, failures, outcome: outcomeOf(call.to, call.input) } });
}

function mend(cluster: Cluster, order: Mend) {
  const answer = cluster.ask({ mend: order }, 2);
  cluster.run(200);
  return answer;
}

describe('the window of an effect', () => {
  it('holds back only its own calls, which follow in their order, also under a new leader', () => {
    const cluster = open({ callWindow: 2 });
    send(cluster, { type: 'call', to: 'hook', count: 5 });
    send(cluster, { type: 'call', to: 'pay', count: 1 });
    expect(inputs(cluster)).toEqual(['hook 0', 'hook 1', 'pay 5']);

    restart(cluster, ALL);
    const rounds = [1, 2, 3, 4].map(() => {
      const begun = inputs(cluster).join();
      endAttempts(cluster, () => '0');
      cluster.run(200);
      return begun;
    });

    expect(rounds).toEqual(['hook 0,hook 1,pay 5', 'hook 2,hook 3', 'hook 4', '']);
    expect(stateOf(cluster).made).toBe(6);
    expect(leadOf(cluster).backlog).toBeUndefined();
  });

  it('begins no call twice after its backlog has ended', () => {
    const cluster = open({ callWindow: 1 });
    send(cluster, { type: 'call', to: 'hook', count: 2 });
    send(cluster, { type: 'call', to: 'pay', count: 1 });
    cluster.ask({ attempt: { id: defined(running(cluster)[0]).call.id, failures: 0, outcome: '0' } });
    cluster.run(300);

    expect(leadOf(cluster).backlog).toBeUndefined();
    expect(inputs(cluster)).toEqual(['hook 1', 'pay 2']);
  });

  it('does not keep a call beyond its deadline', () => {
    const cluster = open({ callWindow: 1 });
    send(cluster, { type: 'call', to: 'hook', count: 2 });
    send(cluster, { type: 'call', to: 'hook', count: 3, withinMs: 1_000 });

    cluster.run(800);
    expect(stateOf(cluster).failed).toBe(0);
    cluster.run(400);

    expect(stateOf(cluster).failed).toBe(3);
    expect(leadOf(cluster).backlog).toMatchObject({ queued: { size: 1 }, deadlines: { size: 0 } });
  });

  it('is found by a new leader behind more rows than it reads in a turn', () => {
    const cluster = open({}, 1);
    send(cluster, { type: 'call', to: 'hook', count: 2 * DEFAULT_LIMITS.callWindow + 10 });
    send(cluster, { type: 'call', to: 'pay', count: 1 });

    restart(cluster, [1]);
    cluster.run(20);

    expect(leadOf(cluster).calls).toHaveLength(DEFAULT_LIMITS.callWindow + 1);
    expect(inputs(cluster).at(-1)).toMatch(/^pay/);
  });

  long.it(
    'lets an outage of ten minutes at 100 calls a second delay no other command, and lose no call',
    () => {
      const cluster = open();
      const made = new Set<string>();
      const latencies = new Set<number>();
      const outcomeOf = (isDown: boolean) => (to: string, input: string) =>
        to === 'hook' && isDown ? { reason: 'status 503' } : (made.add(input), '0');
      for (let tenth = 0; tenth < 6_000; tenth += 1) {
        const startedAt = cluster.time();
        endAttempts(cluster, outcomeOf(true));
        const hooks = cluster.begin({ command: { type: 'call', to: 'hook', count: 10 } });
        const paid = send(cluster, { type: 'call', to: 'pay', count: 1 });
        latencies.add(cluster.time() - startedAt);
        expect([hooks()?.type, paid?.type, made.size]).toEqual(['Done', 'Done', tenth]);
        cluster.run(startedAt + 100 - cluster.time());
      }

      for (let tenth = 0; tenth < 1_000 && leadOf(cluster).calls.length > 0; tenth += 1) {
        endAttempts(cluster, outcomeOf(false));
        cluster.run(100);
      }

      expect(Math.max(...latencies)).toBeLessThanOrEqual(30);
      expect([made.size, stateOf(cluster).made]).toEqual([66_000, 66_000]);
    },
  );
});

describe('an operator', () => {
  it('can drop a call that waits behind the window, but not retry it', () => {
    const cluster = open({ callWindow: 1 });
    send(cluster, { type: 'call', to: 'hook', count: 2 });
    const id = defined(leadOf(cluster).backlog).lastId;

    expect(mend(cluster, { type: 'Retry', id })).toMatchObject({ reason: expect.stringContaining('behind') });
    expect([1, 2].map(() => mend(cluster, { type: 'Drop', id }))).toEqual([done('ordered'), done('absent')]);
    expect([stateOf(cluster).failed, inputs(cluster)]).toEqual([1, ['hook 0']]);
  });

  it('knows a refused timer by one id, and can retry or drop it', () => {
    const cluster = open();
    for (const text of ['picky', 'picky']) send(cluster, { type: 'after', ms: 0, text });
    send(cluster, { type: 'after', ms: 50_000, text: '"failures":' });
    cluster.run(500);
    const listed = stuck(cluster);
    cluster.run(20_000);
    restart(cluster, ALL);
    expect(stuck(cluster)).toEqual(listed);
    expect(listed).toMatchObject([1, 2].map(() => ({ kind: 'timer', error: 'closed' })));

    mend(cluster, { type: 'Drop', id: defined(listed[0]).id });
    send(cluster, { type: 'open' });
    mend(cluster, { type: 'Retry', id: defined(listed[1]).id });

    expect([stateOf(cluster).notes, stuck(cluster), leadOf(cluster).ordered]).toEqual([['picky'], [], []]);
    expect(new Set(ALL.map((node) => cluster.state(node).replica?.service?.agenda.timers.digest)).size).toBe(
      1,
    );
  });
});

describe('a wrong clock', () => {
  const warningAt = (cluster: Cluster, node: number) =>
    warningOfClocks(cluster.state(node), {
      monotonic: monotonicMs(cluster.time()),
      wall: wallMs(cluster.time() + (cluster.clockErrors.get(node) ?? 0)),
    })?.event;

  it('of one node is reported there, and needs no reset', () => {
    const cluster = open();
    cluster.clockErrors.set(3, YEAR_MS);
    cluster.run(1_000);
    send(cluster, { type: 'open' });

    expect(ALL.map((node) => warningAt(cluster, node))).toEqual([undefined, undefined, 'clock-wrong']);
    expect(mend(cluster, { type: 'ResetClock' })).toEqual(done('absent'));
  });

  it('of a majority is reported after its correction, and a reset lets the time go on', () => {
    const cluster = open({ snapshotAfterBytes: 1 });
    send(cluster, { type: 'at', ms: 2 * YEAR_MS, text: 'right' });
    for (const node of ALL) cluster.clockErrors.set(node, YEAR_MS);
    cluster.run(1_000);
    send(cluster, { type: 'after', ms: 5_000, text: 'lease' });
    send(cluster, { type: 'at', ms: 5_000, text: 'wrong' });
    cluster.clockErrors.clear();
    cluster.run(1_000);
    expect(warningAt(cluster, 1)).toBe('time-ahead');

    expect([1, 2].map(() => mend(cluster, { type: 'ResetClock' }))).toEqual([
      done('ordered'),
      done('absent'),
    ]);
    restart(cluster, ALL);
    send(cluster, { type: 'at', ms: 500, text: 'new' });
    cluster.run(6_000);

    expect(stuck(cluster)).toMatchObject([{ error: expect.stringContaining('clock was ahead') }]);
    mend(cluster, { type: 'Retry', id: defined(stuck(cluster)[0]).id });
    expect(stateOf(cluster).notes).toEqual(['new', 'lease', 'wrong']);
    expect((send(cluster, { type: 'open' }) as { value: number }).value).toBeLessThanOrEqual(cluster.time());
  });

  it('does not come back with a command just after the reset', () => {
    const cluster = open({}, 1);
    cluster.clockErrors.set(1, YEAR_MS);
    cluster.run(200);
    send(cluster, { type: 'open' });
    cluster.clockErrors.clear();

    cluster.ask({ mend: { type: 'ResetClock' } });

    expect((send(cluster, { type: 'open' }) as { value: number }).value).toBeLessThanOrEqual(cluster.time());
  });
});
