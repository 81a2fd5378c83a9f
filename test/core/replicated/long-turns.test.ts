import { expect, it } from 'vitest';
import type { Request } from '../../../core/replicated/protocol.js';
import { done, handCluster } from './cluster.js';

const COMMAND = { command: ['a', 1] };
const READ = { read: 'count' };

function announced(request: Request) {
  const cluster = handCluster();
  cluster.interrupted = { interruptions: { commands: 0, reads: 0 } };
  const answer = cluster.begin(request, 2);
  cluster.run(1_000, () => cluster.state(1).lead?.longTurn !== undefined);
  return { cluster, answer };
}

it.each([
  [COMMAND, 1],
  [READ, 0],
])('%j may take four seconds, and its leader stays', (request, value) => {
  const { cluster, answer } = announced(request);
  const { term } = cluster.state(1).raft;

  // The connections need another half second after the silence.
  cluster.delays = (from) => [from === 1 ? 0 : 4_500];
  cluster.run(20);
  cluster.blocked = 1;
  cluster.run(4_000);
  cluster.blocked = 0;
  cluster.delays = (from) => [from === 1 ? 0 : 500];
  cluster.run(2_000);

  expect([answer(), cluster.leader(), cluster.state(2).raft.term]).toEqual([done(value), 1, term]);
});

it.each([
  ['in', 0, 8_000],
  ['after', 300, 2_500],
])('a leader that dies %s a long turn is replaced', (_, afterMs, withinMs) => {
  const { cluster } = announced(COMMAND);
  cluster.run(afterMs);
  cluster.stop(1);
  cluster.run(withinMs);

  expect(cluster.leader()).toBeGreaterThan(1);
});

it('a read that has hung is refused at once for a while, and others are not', () => {
  const cluster = handCluster();
  cluster.interrupted = { interruptions: { reads: 0, slowReads: 0 } };
  cluster.ask(READ);
  cluster.interrupted = {};

  expect([cluster.ask({ ...READ, seen: '' }, 2), cluster.ask({ read: 'keys' })]).toMatchObject([
    { code: 'handlerFailed' },
    done([]),
  ]);
  cluster.run(17_000);
  expect(cluster.ask(READ)).toEqual(done(0));
});

it('the reads that wait for a long turn have a limit, and take turns with a slow command', () => {
  const { cluster, answer } = announced(COMMAND);
  const reads = Array.from({ length: 4_097 }, () => cluster.begin(READ));
  cluster.run(500);

  expect([answer(), reads.at(-2)?.(), reads.at(-1)?.()]).toMatchObject([done(1), done(1), { type: 'Retry' }]);
});
