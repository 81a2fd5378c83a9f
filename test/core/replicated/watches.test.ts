/** Watches from cluster version 8 on, and stale reads. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { runRead } from '../../../core/replicated/code.js';
import { closeContents, openContents } from '../../../core/replicated/contents.js';
import { entriesIn } from '../../../core/replicated/key-ranges.js';
import { DEFAULT_LIMITS } from '../../../core/replicated/internal-limits.js';
import { problemWithRequest } from '../../../core/replicated/protocol.js';
import { changesBetween, collectUses, isConcerned } from '../../../core/replicated/uses.js';
import { tagOf } from '../../../core/replicated/watches.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { defined } from '../../support/defined.js';
import { done, handCluster, isolate, restart, ALL, type Cluster } from './cluster.js';

type State = { title: string; count: number; extra?: number; values: Map<string, number> };
type Command = readonly [key: string, value?: number | undefined];

function change(state: State, [key, value]: Command): void {
  state.count += 1;
  if (key === 'title') state.title = String(value);
  else if (key === 'extra' && value === undefined) delete state.extra;
  else if (key === 'extra') state.extra = value ?? 0;
  else if (value === undefined) state.values.delete(key);
  else state.values.set(key, value);
}

const READS: Record<string, (state: State, key: string) => NonNullable<unknown> | undefined> = {
  get: ({ values }, key) => values.get(key),
  has: ({ values }, key) => values.has(key),
  prefix: ({ values }, prefix) => entriesIn(values, { prefix }),
  first: ({ values }, from) => entriesIn(values, { from, limit: 2 }),
  size: ({ values }) => values.size,
  keys: ({ values }) => [...values.keys()],
  title: ({ title }) => title,
  extra: ({ extra }) => extra,
  deletes: ({ values }, key) => values.delete(key),
  whole: (state) => state,
  many: ({ values }) =>
    Array.from({ length: 2 * DEFAULT_LIMITS.usedKeys }, (_, n) => values.get(`${n}`)).join(''),
};

function service() {
  const runs: string[] = [];
  const counted = Object.entries(READS).map(([name, read]) => [
    name,
    (state: State, key: string) => {
      runs.push(name);
      return read(state, key);
    },
  ]);
  const system = defineReplicated({
    name: 'values',
    initial: { title: '', count: 0, values: new Map() } as State,
    apply: change,
    reads: {
      ...(Object.fromEntries(counted) as typeof READS),
      second: () => (context: { now: number }) => Math.floor(context.now / 1_000),
    },
  });
  return { runs, system };
}

function open() {
  const { runs, system } = service();
  return { runs, cluster: handCluster(system) };
}

function watchOf(cluster: Cluster, read: string, input?: string) {
  return { read, input, seen: (cluster.ask({ read, input, seen: '' }) as { tag: string }).tag };
}

it('a change that gives a read another answer concerns its uses', () => {
  const code = defined(codeIn(service().system));
  const key = fc.oneof(fc.nat(120).map(String), fc.constantFrom('title', 'extra', '1', '12', '2047'));
  const commands = (maxLength: number) =>
    fc.array(fc.tuple(key, fc.option(fc.nat(1), { nil: undefined, freq: 3 })), { maxLength, size: 'max' });
  const after = (contents: typeof code.initial, all: readonly Command[]) =>
    all.reduce((soFar, command) => {
      const state = openContents(soFar);
      change(state as State, command);
      return closeContents(state);
    }, contents);

  fc.assert(
    fc.property(commands(200), commands(6), (first, second) => {
      const before = after(code.initial, first);
      const next = after(before, second);
      const changes = changesBetween(before, next);
      for (const name of Object.keys(READS))
        for (const input of ['1', second[0]?.[0] ?? '']) {
          const used = collectUses({});
          const answer = runRead(code, before, name, input, { now: 0 }, false, used);
          if (runRead(code, next, name, input, { now: 0 }, false) !== answer)
            expect(isConcerned(used.uses(), changes), name).toBe(true);
        }
    }),
    { numRuns: 100 },
  );
});

it('a watch runs only when what it has read changes', () => {
  const { cluster, runs } = open();
  for (const key of ['a/1', 'a/2', 'b/1']) cluster.ask({ command: [key, 1] });
  const reads = [['get', 'a/1'], ['prefix', 'a/'], ['first', 'a'], ['size'], ['title']] as const;
  const answers = reads.map(([read, input]) => cluster.begin(watchOf(cluster, read, input)));
  cluster.run(200);
  expect(runs.splice(0)).toHaveLength(reads.length);

  cluster.ask({ command: ['b/1', 2] });
  cluster.run(200);
  expect(runs).toEqual([]);
  cluster.ask({ command: ['a/3', 1] });
  cluster.run(200);

  expect(runs).toEqual(['prefix', 'size']);
  expect(answers.map((answer) => answer()?.type)).toEqual([undefined, 'Done', undefined, 'Done', undefined]);
});

it('an idle watch waits as long as it asks, also through a follower, and its next request runs no read', () => {
  const { cluster, runs } = open();
  const watch = { ...watchOf(cluster, 'get', 'a'), waitMs: 20_000 };
  const first = cluster.begin(watch, 2);
  cluster.run(19_000);
  expect(first()).toBeUndefined();
  cluster.run(1_100);
  expect(first()).toEqual({ type: 'Unchanged' });

  const second = cluster.begin(watch, 2);
  cluster.run(10_000);
  expect(runs).toHaveLength(1);
  cluster.ask({ command: ['a', 1] });
  cluster.run(20);
  expect(second()).toMatchObject(done(1));
});

it('a change between two requests of a watch is not missed', () => {
  const { cluster } = open();
  const watch = watchOf(cluster, 'get', 'a');
  cluster.ask({ command: ['other', 1] });
  cluster.ask({ command: ['a', 1] });

  const answer = cluster.begin(watch);
  cluster.run(30);

  expect(answer()).toMatchObject(done(1));
});

it('a watch sees a value change back within one heartbeat', () => {
  const { cluster } = open();
  cluster.begin(watchOf(cluster, 'title'));
  cluster.run(500);
  cluster.ask({ command: ['other', 1] });
  cluster.ask({ command: ['a', 1] });
  // The client has its tag from another leader, so this one keeps no watch of the read.
  const answer = cluster.begin({ read: 'has', input: 'a', seen: tagOf(JSON.stringify(done(true))) });
  cluster.run(15);

  cluster.ask({ command: ['a'] });
  cluster.run(120);

  expect(answer()).toMatchObject(done(false));
});

it('a watch of the time needs no command', () => {
  const { cluster } = open();
  cluster.begin(watchOf(cluster, 'title'));
  cluster.run(200);

  const answer = cluster.begin(watchOf(cluster, 'second'));
  cluster.run(1_000);

  expect(answer()).toMatchObject(done(4));
});

it('the watches for which nobody waits are bounded, and go after a while', () => {
  const { cluster } = open();
  for (let i = 0; i < 2 * DEFAULT_LIMITS.watches; i += 1)
    cluster.begin({ read: 'get', input: `${i}`, seen: '' });
  cluster.run(100);
  expect(cluster.state(1).lead?.watches.size).toBe(DEFAULT_LIMITS.watches + 1);

  cluster.run(5_000);

  expect(cluster.state(1).lead?.watches.size).toBe(0);
  expect(cluster.state(1).lead?.watched.basis).toBeUndefined();
});

it('a stale read is answered by the node that is asked, also alone after a restart', () => {
  const { cluster } = open();
  const read = { read: 'get', input: 'a', stale: true };
  cluster.ask({ command: ['a', 1] });
  cluster.run(500);
  isolate(cluster, 3);
  cluster.ask({ command: ['a', 2] });
  expect([cluster.ask(read, 1), cluster.ask(read, 3)]).toEqual([done(2), done(1)]);

  for (const node of ALL) cluster.stop(node);
  restart(cluster, [3]);

  expect([cluster.ask(read, 3), cluster.ask({ ...read, stale: false }, 3)?.type]).toEqual([done(1), 'Retry']);
});

it('a node without data answers no stale read, and a watch cannot be stale', () => {
  const { cluster } = open();
  cluster.start(4);

  expect(cluster.ask({ read: 'size', stale: true }, 4)).toMatchObject({ type: 'Retry' });
  expect(problemWithRequest({ read: 'size', stale: true, seen: '' })).toContain('cannot be stale');
  expect(problemWithRequest({ read: 'size', stale: 1 })).toContain('true or false');
});
