import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMachine } from '../../../../core/machine/actor-machine.js';
import type { Actor } from '../../../../core/machine/actor.js';
import { defineExercise } from '../../../../runtime-node/tools/exercises/define.js';
import { explainStage } from '../../../../runtime-node/tools/exercises/explain.js';
import { limitedSystem, runStage } from '../../../../runtime-node/tools/exercises/stage.js';
import { workloads } from '../../../../sim/workload/ready/index.js';

type Request = { readonly value?: number };
type Answer = { readonly values: readonly number[] };

const HINT = 'Tell the others. '.repeat(12).trim();
const exercise = defineExercise({
  name: 'list',
  nodes: [3],
  paceMs: 50,
  assumes: { maxDown: 0, linksLose: false },
  workload: workloads.broadcast<Request, Answer>({
    requests: { broadcast: ({ value }) => ({ value }), read: () => ({}) },
    results: { read: ({ values }) => values },
    workload: { clients: 2, operationsPerClient: 4, thinkMs: 20, clientTimeoutMs: 1_000 },
  }),
  stages: [{ name: 'one', points: 1, hint: HINT }],
});
const silent: Actor<{ values: number[] }, never, Request, Answer> = {
  initial: { values: [] },
  request({ values }, { value }, token, { reply }) {
    if (value !== undefined) values.push(value);
    reply(token, { values });
  },
};
const machine = ({ node, nodes }: { node: number; nodes: number }) =>
  createMachine({ node, nodes, actors: { silent } });

describe('the story of a value that does not spread', () => {
  const before = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-explain-'));
  let story = '';

  beforeAll(() => {
    process.chdir(folder);
    for (const stage of exercise.stages) {
      const system = limitedSystem(exercise, stage, { machine });
      const failed = runStage(system, stage, 1);
      if (failed) story = explainStage(stage.name, system, failed, { exercise: 'e.ts', solution: 's.ts' });
    }
  });
  afterAll(() => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
  });

  it('has no other value', () => {
    expect(story.match(/is asked \{value/g)).toHaveLength(1);
  });

  it('has one round of final reads, and the wrong one', () => {
    expect(story.match(/is asked \{\}/g)).toHaveLength(4);
    expect(story).toMatch(/left out {3}\d+ final reads with the same answer as before/);
  });

  it('accounts for the first steps', () => {
    expect(story).toContain('3 nodes start (steps 1 to 3)');
  });

  it('has the operations of the timeline in its steps, at the same nodes', () => {
    const inTimeline = [...story.matchAll(/^ +(?:x )?(#\d+) at (node \d)/gm)].map(([, id, node]) => [
      id,
      node,
    ]);
    const inSteps = [...story.matchAll(/(node \d) {2}is asked .* \((#\d+)\)/g)].map(([, node, id]) => [
      id,
      node,
    ]);

    expect(inSteps).toHaveLength(2);
    expect(inSteps).toEqual(inTimeline);
  });

  it('wraps its hint', () => {
    const lines = story.slice(story.indexOf('\nhint') + 1).split('\n');

    expect(lines.map((line) => line.slice(11)).join(' ')).toBe(HINT);
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(120);
  });
});

it('gives no story of another mistake if a variable outside the state changes the second run', () => {
  const seen = new Set<number>();
  const leaky: typeof silent = {
    initial: { values: [] },
    request({ values }, { value }, token, { reply }) {
      if (value !== undefined && !seen.has(value)) values.push(value);
      if (value !== undefined) seen.add(value);
      reply(token, { values });
    },
  };
  const solution = {
    machine: ({ node, nodes }: { node: number; nodes: number }) =>
      createMachine({ node, nodes, actors: { leaky } }),
  };
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'wavetank-explain-'))];
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
  });

  const [story] = exercise.stages.map((stage) => {
    const system = limitedSystem(exercise, stage, solution);
    const failed = runStage(system, stage, 1);
    return failed && explainStage(stage.name, system, failed, { exercise: 'e.ts', solution: 's.ts' });
  });

  expect(story).toMatch(/broken +steps are pure/);
  expect(story).toContain('the variable `seen`');
});
