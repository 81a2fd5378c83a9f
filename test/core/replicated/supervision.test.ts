/** What a leader does when its host declines a call, or tells of a slow one. */

import { expect, it } from 'vitest';
import type { Declined } from '../../../core/machine/supervision.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { ALL, done, handCluster, hostAt } from './cluster.js';

const COMMAND = { command: 1 };
const READ = { read: 'count' };

function supervised() {
  const host = { declines: undefined as Declined | undefined, calls: 0, limits: new Set<number>() };
  const count = () => ((host.calls += 1), 0);
  const first = defineReplicated({ name: 'sum', initial: {}, apply: count, reads: { count } });
  const migrate = (old: object) => (count(), old);
  const second = defineReplicated({ ...first.definition, version: 2, previous: first, migrate });
  const cluster = handCluster(first, {}, 3, {
    host: { ...hostAt(), leastLimitMs: 10_000 },
    supervisorOf:
      ({ limitMs, isAnnounced }) =>
      (batch) => {
        host.limits.add(limitMs);
        batch(() => (host.declines === 'slow' && isAnnounced ? undefined : host.declines));
        return true;
      },
  });
  return { cluster, host, second };
}

it.each([
  ['hung', { code: 'handlerFailed', reason: expect.stringContaining('within 10000 ms') }],
  ['fatal', { code: 'handlerFailed', reason: expect.stringContaining('fell silent') }],
  ['untrusted', { type: 'Retry', isOutcomeUnknown: false }],
] as const)(
  'a command or a read that is declined as %s is answered at once, without a run',
  (cause, answer) => {
    const { cluster, host } = supervised();
    host.declines = cause;

    const answers = [COMMAND, READ, { ...READ, seen: '', input: 1 }].map((each) => cluster.begin(each, 2));
    cluster.run(1_000, () => answers[0]?.() !== undefined || cluster.state(1).lead?.hasSlowCommand === true);
    expect(cluster.state(1).lead?.hasSlowCommand).toBe(false);
    cluster.run(200);

    expect([answers.map((each) => each()), host.calls]).toMatchObject([[answer, answer, answer], 0]);
  },
);

it.each([COMMAND, READ])('%j runs once, in a long turn, if it is known to be slow', (request) => {
  const { cluster, host } = supervised();
  host.declines = 'slow';

  const answer = cluster.begin(request, 2);
  cluster.run(1_000, () => cluster.state(1).lead?.longTurn !== undefined);
  expect(host.calls).toBe(0);
  cluster.run(500);

  expect([answer(), host.calls, [...host.limits]]).toEqual([done(0), 1, [10_000]]);
});

it('while an equal call runs on another node, a read is turned away, and a command waits', () => {
  const { cluster, host } = supervised();
  host.declines = 'elsewhere';

  const answers = [READ, { ...READ, stale: true }, COMMAND].map((each) => cluster.begin(each, 2));
  cluster.run(1_000);
  const retry = { type: 'Retry', reason: expect.stringContaining('another node is running') };
  expect([answers.map((each) => each()), host.calls]).toMatchObject([[retry, retry, undefined], 0]);
  host.declines = undefined;
  cluster.run(500);

  expect([answers[2]?.(), host.calls]).toEqual([done(0), 1]);
});

it('an untrusted leader neither runs a migration nor gives it up', () => {
  const { cluster, host, second } = supervised();
  host.declines = 'untrusted';
  for (const node of ALL) cluster.start(node, second);
  cluster.run(5_000);
  expect([host.calls, cluster.state(1).replica?.service?.migratesTo]).toEqual([0, 2]);

  host.declines = undefined;
  cluster.run(1_000);

  expect([host.calls, cluster.state(1).replica?.version]).toEqual([1, 2]);
});

function silence(busyNode: number) {
  const cluster = handCluster();
  const { term } = cluster.state(1).raft;
  cluster.blocked = 1;
  for (const node of [2, 3]) cluster.begin({ host: { busy: { node: busyNode, forMs: 5_000 } } }, node);
  return { cluster, isElected: () => cluster.state(2).raft.term > term };
}

it('the followers wait for a leader that is busy, but not for ever', () => {
  const { cluster, isElected } = silence(1);

  cluster.run(4_900);
  expect(isElected()).toBe(false);
  cluster.run(4_000);
  expect(isElected()).toBe(true);
});

it('a follower that has forwarded a command waits for a leader that is busy', () => {
  const { cluster } = silence(1);
  const answer = cluster.begin({ command: ['a', 1] }, 2);
  cluster.run(2_000);

  for (const node of [2, 3]) cluster.begin({ host: { busy: { node: 1, forMs: 5_000 } } }, node);
  cluster.run(4_900);
  cluster.begin({ host: { busy: { node: 1, forMs: 2_000 } } }, 1);
  cluster.blocked = 0;
  cluster.run(500);

  expect(answer()).toEqual(done(1));
});

it('a busy follower does not delay the replacement of a silent leader', () => {
  const { cluster, isElected } = silence(3);

  cluster.run(4_000);

  expect(isElected()).toBe(true);
});

it('after a slow call, a leader waits until its connections have recovered', () => {
  const { cluster, isElected } = silence(1);
  cluster.delays = (from) => (from === 1 ? [0] : []);
  cluster.run(3_000);

  cluster.begin({ host: { busy: { node: 1, forMs: 2_000 } } }, 1);
  cluster.blocked = 0;
  cluster.run(1_900);
  expect([cluster.leader(), isElected()]).toEqual([1, false]);
  cluster.run(1_500);
  expect(cluster.state(1).raft.role).not.toBe('leader');
});
