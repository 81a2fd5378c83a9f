import { expect, it } from 'vitest';
import { DEFAULT_LIMITS } from '../../../core/replicated/internal-limits.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { done, handCluster, isolate, type Cluster } from './cluster.js';

function watchOf(cluster: Cluster, read: string) {
  return { read, seen: (cluster.ask({ read, seen: '' }) as { tag: string }).tag };
}

it('a watch waits until its own answer changes', () => {
  const cluster = handCluster();
  cluster.ask({ command: ['a', 1] });
  const answer = cluster.begin(watchOf(cluster, 'keys'), 2);
  cluster.ask({ command: ['a', 2] });
  cluster.run(500);
  expect(answer()).toBeUndefined();

  cluster.ask({ command: ['b', 1] });
  cluster.run(20);

  expect(answer()).toMatchObject(done(['a', 'b']));
});

it('a change just after another one reaches a watch within a heartbeat', () => {
  const cluster = handCluster();
  const answer = cluster.begin(watchOf(cluster, 'keys'));
  cluster.run(500);

  cluster.ask({ command: ['absent'] });
  cluster.ask({ command: ['a', 1] });
  cluster.run(100);

  expect(answer()).toMatchObject(done(['a']));
});

it('a watch ends with its leader, and goes on at the next one', () => {
  const cluster = handCluster();
  const watch = watchOf(cluster, 'count');
  const answer = cluster.begin(watch);
  cluster.run(100);
  isolate(cluster, 1);
  cluster.run(5_000);

  expect([answer()?.type, cluster.ask(watch)?.type]).toEqual(['Retry', 'Unchanged']);
  cluster.ask({ command: ['a', 1] });
  expect(cluster.ask(watch)).toMatchObject(done(1));
});

it('a read gets the time, and its watch needs no command', () => {
  const cluster = handCluster(
    defineReplicated({
      name: 'clock',
      initial: {},
      apply: () => 0,
      reads: {
        second:
          () =>
          ({ now }) =>
            Math.floor(now / 1_000),
      },
    }),
  );

  expect(cluster.ask(watchOf(cluster, 'second'))).toMatchObject(done(4));
});

it('an optional parameter of a read keeps its default', () => {
  const reads = {
    page: (_: object, from: number, size: number = 10): unknown => from + size,
    none: (): void => undefined,
  };
  const cluster = handCluster(defineReplicated({ name: 'pages', initial: {}, apply: () => 0, reads }));

  expect(cluster.ask({ read: 'page', input: 5 })).toEqual(done(15));
});

it('watches beyond the limit are answered at once, and none is kept after its time', () => {
  const cluster = handCluster();
  const watch = watchOf(cluster, 'count');
  const answers = Array.from({ length: DEFAULT_LIMITS.watches + 1 }, () => cluster.begin(watch));
  cluster.run(100);

  expect(answers.flatMap((answer) => answer() ?? [])).toEqual([{ type: 'Unchanged' }]);
  cluster.run(6_000);
  expect(cluster.state(1).lead).toMatchObject({ watchers: 0, watches: { size: 0 } });
});
