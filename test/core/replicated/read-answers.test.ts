/** The limit on the answers to reads in one turn. */

import { expect, it } from 'vitest';

import type { Answer, Request } from '../../../core/replicated/protocol.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { handCluster, hostAt } from './cluster.js';

const TEXT = 'x'.repeat(10_000);
/** A turn has room for three answers, and the fourth may exceed it. */
const HEAP = { limitBytes: 32 * 35_000 };

function open() {
  const runsAt: number[] = [];
  const system = defineReplicated({
    name: 'text',
    initial: { text: '' },
    apply: (state, text: string) => void (state.text = text),
    reads: {
      text: ({ text }, _caller?: number) => (runsAt.push(cluster.time()), text),
      length: ({ text }) => text.length,
    },
  });
  const cluster = handCluster(system, {}, 3, { host: { ...hostAt(), heap: HEAP } });
  const beginAll = (requestOf: (caller: number) => Request, node?: number) =>
    Array.from({ length: 10 }, (_, caller) => cluster.begin(requestOf(caller), node));
  return { cluster, runsAt, beginAll };
}

const typesOf = (answers: readonly (() => Answer | undefined)[]) => answers.map((answer) => answer()?.type);
const fourThen = (type: string | undefined) => [...Array(4).fill('Done'), ...Array(6).fill(type)];

it('the watchers for which a turn has no room ask again, and get the change then', () => {
  const { cluster, beginAll } = open();
  const watch = { read: 'text', seen: (cluster.ask({ read: 'text', seen: '' }) as { tag: string }).tag };
  const answers = beginAll(() => watch);
  cluster.run(200);

  cluster.ask({ command: TEXT });
  cluster.run(200);

  expect(typesOf(answers)).toEqual(fourThen('Unchanged'));
  expect(cluster.ask(watch)).toMatchObject({ type: 'Done', value: TEXT });
});

it.each([
  ['reads', {}],
  ['new watches', { seen: '' }],
])('%s beyond the room of a turn wait in their order, but a short answer is given', (_, fields) => {
  const { cluster, beginAll } = open();
  cluster.ask({ command: TEXT });

  const answers = beginAll(() => ({ read: 'text', ...fields }));
  const short = cluster.ask({ read: 'length', ...fields });

  expect(short).toMatchObject({ type: 'Done', value: TEXT.length });
  expect(typesOf(answers)).toEqual(fourThen(undefined));
  cluster.run(1_000, () => answers[4]?.() !== undefined);
  expect(typesOf(answers)).toEqual([...Array(8).fill('Done'), undefined, undefined]);
});

it('a follower tells stale reads beyond its room to retry', () => {
  const { cluster, beginAll } = open();
  cluster.ask({ command: TEXT });
  cluster.run(200);

  const answers = beginAll(() => ({ read: 'text', stale: true }), 2);
  cluster.run(200);

  expect(typesOf(answers)).toEqual(fourThen('Retry'));
});

it('reads that wait are answered although new ones fill every turn', () => {
  const { cluster, beginAll } = open();
  cluster.ask({ command: TEXT });
  const answers = beginAll(() => ({ read: 'text', stale: true }));

  for (let turn = 0; turn < 30; turn += 1) {
    cluster.run(5);
    beginAll(() => ({ read: 'text', stale: true }));
  }

  expect(typesOf(answers)).toEqual(Array(10).fill('Done'));
});

it('different reads run only while a turn has room for their answers, and all are answered', () => {
  const { cluster, runsAt, beginAll } = open();
  cluster.ask({ command: TEXT });

  const answers = beginAll((input) => ({ read: 'text', input }));
  cluster.run(1_000);

  expect([...new Set(runsAt)].map((at) => runsAt.filter((other) => other === at).length)).toEqual([4, 4, 2]);
  expect(typesOf(answers)).toEqual(Array(10).fill('Done'));
});
