/** The debugger finds a change inside a collection, also where its size and its short text stay the same. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkView } from '../../../runtime-node/cli/sim/replay-views.js';
import {
  buildTimeline,
  chooseProfile,
  debugCommand,
  formatTrace,
  openSession,
  parseTrace,
  recordSystem,
  subjectOf,
} from '../../../sim/index.js';
import { defineReplicated } from '../../../sim/replicated/define.js';

const zeros = () => Array.from({ length: 9 }, () => 0);
const system = defineReplicated({
  name: 'tally',
  initial: { total: 0, map: new Map(zeros().entries()), list: zeros(), nested: { list: zeros() } },
  apply(state, amount: number) {
    state.total += amount;
    state.map.set(8, state.total);
    state.list[8] = state.nested.list[8] = state.total;
    return state.total;
  },
  commands: fc.integer({ min: 1, max: 5 }),
});
const calm = chooseProfile(system, 'calm').storm(1);
const workload = { ...calm.workload, clients: 1, operationsPerClient: 8 };
const scenario = { ...calm, workload, minimumMs: 0 };
const header = { version: 'test', about: 'a test', scenario, failure: null };
const trace = parseTrace(formatTrace(header, recordSystem(system, scenario).lines));
const { session: end } = debugCommand(openSession(buildTimeline(trace, subjectOf(system))), 'goto end');

describe.each(['map', 'list', 'nested.list'])('the last change of %s', (path) => {
  const [total = ''] = debugCommand(end, 'why node 1 total').lines;
  const [, before, after, line] = /went from (\d+) to (\d+) in line (\d+)$/.exec(total) ?? [];

  it('is named by why', () => {
    const [head, change] = debugCommand(end, `why node 1 ${path}`).lines;

    expect(head).toMatch(new RegExp(` in line ${line}$`));
    expect(change).toBe(`  [8]: ${before} -> ${after}`);
  });

  it('stops a breakpoint', () => {
    const { session } = debugCommand(end, `break changed(1, ${path})`);

    expect(debugCommand(session, 'rcontinue').session.at).toBe(Number(line));
  });
});

describe('why, for a path that has not changed', () => {
  it.each(['totl', 'nested.lst', 'list[9]'])('says that no state has a value at %s', (path) => {
    expect(debugCommand(end, `why node 1 ${path}`).lines).toEqual([
      `node 1: no change of ${path} up to line ${end.at}`,
      `  no replayed state of this node has a value at ${path}; check the path with: state 1`,
    ]);
  });

  it('does not doubt a path that gets its value later', () => {
    const { session } = debugCommand(end, 'goto 1');

    expect(debugCommand(session, 'why node 1 list[0]').lines).toEqual([
      'node 1: no change of list[0] up to line 1',
    ]);
  });
});

it("diff shows the user's state first", () => {
  const line = /in line (\d+)$/.exec(debugCommand(end, 'why node 1 total').lines[0] ?? '')?.[1];
  const { session } = debugCommand(end, `goto ${line}`);

  expect(debugCommand(session, 'diff 1').lines[1]).toContain('replica.contents');
});

it('a check blames no command if the invariant was broken before its first line', () => {
  const checked = defineReplicated({ ...system.definition, always: { zero: ({ total }) => total === 0 } });
  const timeline = buildTimeline(trace, subjectOf(checked));
  const textFrom = (from: number) => checkView(timeline, { from, to: end.at }, false).text;
  const last = /in line (\d+)$/.exec(debugCommand(end, 'why node 1 total').lines[0] ?? '')?.[1];

  expect(textFrom(1)).toContain('zero, at line');
  expect(textFrom(Number(last))).toContain('zero, already before line');
});
