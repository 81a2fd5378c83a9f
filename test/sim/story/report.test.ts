import { expect, it } from 'vitest';
import { createMachine, type Actor, type NodeId } from '../../../core/index.js';
import type { Fault } from '../../../sim/index.js';
import type { StepAction } from '../../../sim/scenario/schedule.js';
import { failureText } from '../../../sim/story/report-text.js';
import type { Makers } from '../../../sim/system/properties.js';
import { quiet, storyOf, systemOf, type Note } from './systems.js';

interface Own {
  kept: number;
}

/** Stores each value, and answers wrongly to 1003. */
const keeper = (ignored?: number): Actor<Own, Note, number, number> => ({
  initial: { kept: 0 },
  durableFields: ['kept'],
  request(own, value, token, { reply }) {
    if (value !== ignored) own.kept = value;
    reply(token, value === 1_003 ? -1 : value);
  },
});
const system = systemOf(keeper());
const scenario = quiet(system, [100, 700, 1_300]);

it('a report is plain data, and a sync that follows at once is in the row of its step', () => {
  const { report } = storyOf(system, scenario);

  expect(JSON.parse(JSON.stringify(report))).toStrictEqual(report);
  expect(report.rows[0]).toMatchObject({
    step: 4,
    syncStep: 5,
    parts: ['is asked 1001', 'kept: 0 → 1001', 'syncs kept', 'answers 1001'],
  });
});

it('a crash names the write that it loses, and no other', () => {
  const faults: Fault[] = [{ type: 'TornWrite', atMs: 500, downMs: 10, target: { node: 1 } }];

  const { run } = storyOf(system, { ...scenario, faults, disk: { ...scenario.disk, atomicWrites: true } });

  expect(run).toContain(
    'writes kept (not synced yet)\n701 ms node 1 CRASHES, and loses what it wrote in step 6\n',
  );
});

it('the changes of clocks and disks in a schedule have rows, unless the assumptions rule them out', () => {
  const { operations: _, ...workload } = scenario.workload;
  const actions: readonly StepAction[] = [
    { type: 'Crash', lost: 0 },
    { type: 'SwapDisk' },
    { type: 'Start', entropy: 0 },
    { type: 'Clock', addWallMs: -70 },
    { type: 'Ask', client: 1, number: 3, entropy: 0 },
  ];
  const steps = actions.map((action, i) => ({ ...action, id: i + 1, atUs: 5_000, node: 1 }));
  const inputsUnder = (assumes: object): readonly (string | undefined)[] =>
    storyOf(systemOf(keeper(), { assumes }), {
      ...scenario,
      workload,
      schedule: { steps, judgeEarly: true },
    }).report.rows.map(({ parts }) => parts[0]);

  expect(inputsUnder({ disks: 'empty' })).toEqual([
    'CRASHES',
    'node 1 gets an empty disk',
    'restarts with nothing on its disk',
    'on node 1 the wall clock jumps 70 ms back',
    'is asked 1003',
  ]);
  expect(inputsUnder({ disks: 'kept', clockJumps: 'none' })).toHaveLength(3);
});

it('raw states and the settings of the simulator are verbose', () => {
  const checked = systemOf(keeper(), {
    properties: ({ always }: Makers<{ actors: { one: Own } }, never>) => [
      always(
        'empty',
        ({ up }) => up.every(({ state }) => state.actors.one.kept === 0) || 'node 1: not empty',
      ),
    ],
  });

  const { report, text } = storyOf(checked, scenario);

  expect(report.detail).toEqual(['node 1: not empty']);
  expect(text).not.toMatch(/incarnation|network/);
  expect(failureText(report, true)).toMatch(/^network [^]*^states .*incarnation/m);
});

it('a report says when the budget for shrinking ran out', () => {
  const { report } = storyOf(system, scenario);
  const textOf = (unfinished: boolean): string =>
    failureText({ ...report, shrinking: { from: '9 faults', unfinished } });

  expect(textOf(true)).toContain('ran out');
  expect(textOf(false)).not.toContain('ran out');
});

it('the step that throws has a row, though the trace has no line for it', () => {
  const throwing = systemOf<object>({
    initial: {},
    request(_own, value, token, { reply }) {
      if (value === 1_002) throw new Error('too high');
      reply(token, value);
    },
  });

  expect(storyOf(throwing, scenario).focus).toBe('701 ms node 1 is asked 1002 ^ this step fails\n');
});

it('the mark of a variant passes over its harmless steps', () => {
  const answering = (answers: Record<number, number>): Actor<object, Note, number, number> => ({
    initial: {},
    request: (_own, value, token, { reply }) => reply(token, answers[value] ?? value),
  });
  const varied = systemOf(answering({}), {
    variants: { odd: { about: 'Gives other answers.' } },
    machine: ({ node, nodes, variant }: { node: NodeId; nodes: number; variant?: string }) =>
      createMachine({
        node,
        nodes,
        actors: { one: answering(variant ? { 1_001: 0, 1_002: -1, 1_003: 0 } : {}) },
      }),
  });

  expect(storyOf(varied, { ...scenario, variant: 'odd' }, { marksVariant: true }).focus).toMatch(
    /is asked 1002.* \^ the bug matters here/,
  );
});

it('a variant is not called the cause of a failure that the plain system has too', () => {
  const varied = systemOf(keeper(), {
    variants: { deaf: { about: 'Ignores a value.' } },
    machine: ({ node, nodes, variant }: { node: NodeId; nodes: number; variant?: string }) =>
      createMachine({ node, nodes, actors: { one: keeper(variant === undefined ? undefined : 1_002) } }),
  });
  const deaf = { ...scenario, variant: 'deaf' };

  expect(storyOf(varied, deaf, { marksVariant: true }).focus).toMatch(
    /is asked 1002.* \^ .*the cause is not known/,
  );
  expect(storyOf(varied, deaf).run).not.toContain('correct code');
});

it('control characters in the words of the author do not reach the terminal', () => {
  const loud = systemOf(keeper(), { describe: { request: () => `a\n\u001b[2Jb${'c'.repeat(9_000)}` } });

  const { text } = storyOf(loud, scenario);

  expect(text).toContain('is asked a [2Jb');
  expect(text.length).toBeLessThan(2_000);
});
