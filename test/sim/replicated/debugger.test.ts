/** The debugger finds a change inside a collection, also where its size and its short text stay the same. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { breakView, checkView } from '../../../runtime-node/cli/sim/replay-views.js';
import { parseTrace, recordSystem } from '../../../sim/index.js';
import { buildTimeline } from '../store/trace/store-timeline.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { parseCondition } from '../../../sim/trace/condition/condition.js';
import { command as debugCommand } from '../../../sim/trace/debugger.js';
import { openSession } from '../../../sim/trace/debugger/session.js';
import { formatTrace } from '../../../sim/trace/record.js';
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

describe.each([
  ['nested.lst', '"lst" there is: list'],
  ['nested.lst.deeper', '"lst" there is: list'],
  ['list[9]', '"9" there is: 0, 1, 2, 3, 4, 5, 6, 7, 8'],
  ['map[9]', '"9" there is: 0, 1, 2, 3, 4, 5, 6, 7, 8'],
])('the path %s, which no state has,', (path, choice) => {
  const warning = `  no replayed state of node 1 has a value at ${path}; in place of ${choice}`;

  it.each([
    `why node 1 ${path}`,
    `state 1 ${path}`,
    `break changed(1, ${path})`,
    `break state(1, ${path}) > 0`,
  ])('gets a warning from %s', (command) => {
    expect(debugCommand(end, command).lines.slice(1)).toEqual([warning]);
  });

  it('gets a warning from replay --break', () => {
    const condition = parseCondition(`changed(1, ${path})`, end.timeline.subject);

    const view = breakView(end.timeline, condition, { from: 1, to: end.at }, { json: false, states: false });

    expect(JSON.stringify(view)).toContain(JSON.stringify(warning).slice(1, -1));
  });
});

it('a path that gets its value later gets no warning', () => {
  const { session } = debugCommand(end, 'goto 1');

  expect(debugCommand(session, 'why node 1 list[0]').lines).toEqual([
    'node 1: no change of list[0] up to line 1',
  ]);
  expect(debugCommand(session, 'break changed(1, list[0])').lines).toHaveLength(1);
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
