import { expect, it } from 'vitest';
import type { Intent } from '../../../sim/page/actions.js';
import { LESSON_TITLES } from '../../../sim/page/lessons/titles.js';
import { view } from './viewing.js';

it.each(Object.keys(LESSON_TITLES))('the lesson %s is solved by its solution, and not by waiting', (id) => {
  const { session, at } = view({ type: 'Lesson', id });
  const met = (position = { atUs: 12_000_000 } as typeof session.start) =>
    new Set(at(position).run.lesson?.goals.map(({ isMet }) => isMet));
  expect(met()).toEqual(new Set([false]));

  session.handle({ type: 'Solve' });

  expect(met()).toEqual(new Set([true]));
  expect(at({ atUs: 12_000_000 }).run.lesson?.missed).toBeUndefined();
  expect(at(session.start).run.lesson?.missed).toBeUndefined();
  expect(met(session.start)).toEqual(new Set([false]));
});

/** Takes the actions at their times after the start, in milliseconds. `named` gives the nodes that the lesson's first goal names. */
function attempt(id: string, plan: (named: number[]) => [number, Intent][]) {
  const { session, at, act } = view({ type: 'Lesson', id });
  const { startUs, goals } = at(session.start).run.lesson ?? expect.fail('no lesson');
  const named = [...(goals[0]?.text ?? '').matchAll(/node (\d)/g)].map(([, node]) => Number(node));
  for (const [ms, intent] of plan(named)) act(startUs + 1_000 * ms, intent);
  const lesson = at({ atUs: startUs + 9_000_000 }).run.lesson;
  return { met: lesson?.goals.map(({ isMet }) => isMet), missed: lesson?.missed };
}

const write = (id: number, node = 1): Intent => ({
  type: 'Ask',
  node,
  id,
  request: { type: 'write', key: 'colour', value: 'red' },
});

it('a coordinator that crashes after its answer meets no goal', () => {
  expect(attempt('two-phase-commit', ([node = 0]) => [[130, { type: 'Crash', node }]])).toEqual({
    met: [false, false],
    missed: 'The outcome of the transaction is already known.',
  });
});

it('a goal that asks for a read is not met by waiting', () => {
  expect(attempt('two-phase-commit', ([node = 0]) => [[0, { type: 'Crash', node }]])).toEqual({
    met: [true, false],
    missed: undefined,
  });
});

it('writes before a crash do not count as missed by the node', () => {
  const { met } = attempt('replication', ([node = 0]) => [
    [0, write(1)],
    [10, write(2)],
    [2_000, { type: 'Crash', node }],
    [3_000, write(1, 1 + (node % 3))],
  ]);

  expect(met).toEqual([false, false]);
});

it('a write before the crashes does not show that a majority is enough', () => {
  const { met } = attempt('quorums', () => [
    [0, write(1)],
    [2_000, { type: 'Crash', node: 4 }],
    [2_001, { type: 'Crash', node: 5 }],
  ]);

  expect(met).toEqual([false, false, false]);
});

it('figure 8 says when its entry has become safe', () => {
  expect(attempt('figure-8', () => []).missed).toMatch(/is safe now/);
});
