import { describe, expect, it } from 'vitest';
import type { NodeMachine } from '../../../../core/node/host.js';
import { createNode } from '../../../../core/node/node.js';
import type { NodeOptions } from '../../../../core/settings/options.js';
import {
  parseScenario,
  parseTrace,
  replayTrace,
  run,
  scenarioOf,
  type KeyValueScenario,
} from '../../../../sim/index.js';
import { OPERATOR_STEPS, type OperatorStepKind } from '../../../../sim/scenario/fault.js';
import { OPERATOR_GOALS } from '../../../../sim/store/operator/run-hooks.js';
import { keyValueSystem } from '../../../../sim/store/system.js';
import { keyValueSubject } from '../../../../sim/store/trace/key-value-subject.js';
import { withThreads } from '../../../../sim/store/threads/scenarios.js';
import { shrinkRun } from '../../../../sim/shrink/run.js';
import { failureText } from '../../../../sim/story/report-text.js';
import { reportFailure } from '../../../../sim/story/report.js';
import { withoutFaults } from '../../../../sim/system/run.js';
import { formatTrace } from '../../../../sim/trace/record.js';
import { recordRun } from '../trace/record-run.js';

/** One node, which takes only these steps. */
function scenarioWith(...kinds: readonly OperatorStepKind[]): KeyValueScenario {
  const calm = withoutFaults(scenarioOf('operator', 1));
  return {
    ...calm,
    nodes: 1,
    spares: 5,
    workload: { ...calm.workload, clients: 0 },
    faults: kinds.map((kind, atMs) => ({ type: 'OperatorStep', atMs, kind, rank: 0 })),
    calm: { ...calm.calm, atMs: 100 },
    minimumMs: 0,
  };
}

const kindsOf = ({ faults }: KeyValueScenario): readonly string[] =>
  faults.flatMap((fault) => (fault.type === 'OperatorStep' ? fault.kind : []));

describe('the operator', () => {
  it('takes each kind of step, and the promises hold', () => {
    const { failure, felt, reached } = run(
      scenarioWith(
        'add a member',
        'add a member',
        'lose a folder',
        'replace a member',
        'replace a member late',
        'replace a dead member',
        'back up',
        'restore beside an old node',
        'remove a member',
        'restore from a copy',
        'restore to one node',
        'restore',
      ),
    );

    expect(failure).toBeUndefined();
    expect(OPERATOR_STEPS.filter((kind) => !(`OperatorStep: ${kind}` in felt))).toEqual([]);
    expect(OPERATOR_GOALS.filter((goal) => !(goal in reached))).toEqual([]);
  });

  it.each(['lose a folder', 'replace a dead member', 'remove a member', 'restore'] as const)(
    'does not %s with one node and no backup',
    (kind) => {
      const { verdict, felt } = run(scenarioWith(kind));

      expect(verdict).toBe('valid');
      expect(felt).toHaveProperty([`OperatorStep: ${kind} held back`]);
    },
  );

  it('leaves a trace that replays with the flags of each start', () => {
    const scenario = scenarioWith('back up', 'add a member', 'restore');
    const { lines } = recordRun(scenario);

    const { replayed, parted } = replayTrace(
      parseTrace(formatTrace({ version: 'test', about: '', scenario, failure: null }, lines)),
    );

    expect(parted).toBeUndefined();
    expect(replayed).toBe(lines.length);
  });
});

describe('a first node that takes --join for its old --peers', () => {
  // The node reports the flags of `--join`, but an empty folder makes it act as with `--peers 1`.
  const machineOf = (options: NodeOptions): NodeMachine => {
    const alone = { ...options, voters: [options.node], named: [] };
    return createNode(options.node === 1 ? alone : options);
  };
  const system = { ...keyValueSystem(machineOf), subject: keyValueSubject };
  const scenario = scenarioWith(
    'back up',
    'add a member',
    'add a member',
    'back up',
    'lose a folder',
    'restore',
  );

  it('founds a second cluster, which shrinks to the steps that it needs', () => {
    const shrunk = shrinkRun(system, scenario, { maxRuns: 20 });

    expect(shrunk?.failure.property).toBe('no second cluster is founded');
    expect(shrunk && kindsOf(shrunk.scenario)).toEqual(['add a member', 'add a member', 'lose a folder']);
  });

  it('has a story with the steps', () => {
    const report = reportFailure(system, scenario);

    expect(report && failureText(report)).toContain(
      'node 1 loses its folder, and the operator starts it with the same flags',
    );
  });
});

describe('the first 100 default seeds', () => {
  const operated = Array.from({ length: 100 }, (_, i) => scenarioOf('all', i + 1)).filter(
    ({ settings }) => settings.guides,
  );

  it('have ten with an operator, who loses a folder, replaces a member and restores twice', () => {
    expect(operated).toHaveLength(10);
    for (const kinds of operated.map(kindsOf)) {
      expect(kinds).toContain('lose a folder');
      expect(kinds.filter((kind) => kind.startsWith('replace'))).toHaveLength(1);
      expect(kinds.filter((kind) => kind.startsWith('restore'))).toHaveLength(2);
    }
  });

  it('stay valid with --threads', () => {
    expect(operated.filter((each) => !parseScenario(withThreads(each, 2)).ok)).toEqual([]);
  });
});

describe('the schema', () => {
  const operated = scenarioWith('back up');
  const pathsOf = (scenario: KeyValueScenario): readonly string[] => {
    const parsed = parseScenario(scenario);
    return parsed.ok ? [] : parsed.problems.map(({ path }) => path);
  };

  it('refuses a step without `settings.guides`', () => {
    const { guides: _, ...settings } = operated.settings;

    expect(pathsOf({ ...operated, settings })).toEqual(['faults[0].type']);
  });

  it.each<[string, Partial<KeyValueScenario>]>([
    ['faults[0].type', { faults: [{ type: 'LoseDisk', atMs: 1, node: 1 }] }],
    ['faults[0].type', { faults: [{ type: 'Join', atMs: 1, node: 2, role: 'voter' }] }],
    ['settings.backups', { settings: { ...operated.settings, backups: true } }],
    ['calm.heal', { calm: { ...operated.calm, heal: 'quorum' } }],
  ])('refuses what such a run would ignore or cannot survive: %s', (path, change) => {
    expect(pathsOf({ ...operated, ...change })).toEqual([path]);
  });
});
