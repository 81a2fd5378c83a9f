import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { afterEach, expect, it, vi } from 'vitest';
import { createEarlyStory } from '../../../../runtime-node/service/sweep/early-story.js';
import { explainFailure } from '../../../../runtime-node/service/sweep/explain.js';
import type { Finding } from '../../../../runtime-node/service/sweep/failure-files.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import type { Size } from '../../../../sim/shrink/size.js';
import { createMachine, type Actor } from '../../../../core/index.js';
import { defineSystem, runSystem, workloads } from '../../../../sim/index.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { defined } from '../../../support/defined.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

afterEach(() => void vi.restoreAllMocks());

/** The sizes whose story is tried, for a course of shrinking: at each time, the number of events. */
function tried(course: readonly (readonly [number, number])[], fails = true): number[] {
  const sizes: number[] = [];
  let nowMs = 0;
  const tell = ({ seed }: Scenario) => sizes.push(seed) > 0 && fails;
  const hear = createEarlyStory(tell, () => nowMs);
  for (const [atMs, events] of course) {
    nowMs = atMs;
    hear({ events } as Size, () => ({ seed: events }) as Scenario);
  }
  return sizes;
}

it('a quick search has no early story, and a slow one has the first that is readable', () => {
  expect(tried([[2_000, 50]])).toEqual([]);
  expect(
    tried([
      [4_000, 900],
      [5_000, 150],
      [6_000, 40],
    ]),
  ).toEqual([150]);
  expect(tried([[31_000, 900]])).toEqual([900]);
});

it('a scenario that passes a whole run is followed by at most two smaller ones', () => {
  const course = [90, 90, 80, 70, 60].map((events) => [5_000, events] as const);

  expect(tried(course, false)).toEqual([90, 80, 70]);
});

it('the early report has files that fail, and does not change the final one', async () => {
  // A node forgets its count in a crash.
  const seller: Actor<{ sold: number }, never, { type: string }, string> = {
    initial: { sold: 0 },
    request: (state, _request, token, { node, reply }) => reply(token, `${node}-${++state.sold}`),
  };
  const system = defineSystem({
    name: 'tickets',
    nodes: [3],
    paceMs: () => 100,
    settings: () => ({}),
    properties: () => [],
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { seller } }),
    workload: workloads.uniqueIds<{ type: string }, string>({
      requests: { generate: () => ({ type: 'generate' }) },
      results: { generate: (id) => id },
    }),
  }) as unknown as AnySystem;
  let finding: Finding | undefined;
  await runSweep(system, { from: 1, seeds: 20, quiet: true, onFinding: (each) => (finding ??= each) });
  const name = join(await temporaryFolder(), 'failure');
  const saved = () => JSON.parse(readFileSync(`${name}-small.json`, 'utf8')) as Scenario;
  const options = { quiet: true, profile: 'all' };
  const plain = explainFailure(defined(finding), system, options, name);
  const final = saved();
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 3_000));
  const early: Scenario[] = [];

  const told = explainFailure(
    defined(finding),
    system,
    { ...options, onEarlyReport: () => early.push(saved()) },
    name,
  );

  expect(early.map((each) => runSystem(system, each).failure?.property)).toEqual(['ids are unique']);
  expect(early[0]).not.toEqual(final);
  expect([told.report, saved()]).toEqual([plain.report, final]);
});
