import { describe, expect, it } from 'vitest';
import { createMachine } from '../../../core/index.js';
import { explore } from '../../../sim/explore/explore.js';
import { DEFAULT_SYSTEM_BOUND, systemModel } from '../../../sim/explore/system-model.js';
import { defineSystem, runSystem, type AnySystem, type Scenario } from '../../../sim/index.js';
import { parseScenario } from '../../../sim/scenario/schema.js';
import { shrinkRun } from '../../../sim/shrink/run.js';
import { reportFailure } from '../../../sim/story/report.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { always } from '../../../sim/system/properties.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { beginRun } from '../../../sim/system/run.js';
import { ECHO, observing, quiet, seeds } from '../search/small-systems.js';
import { AHEAD, anyOf, proxied } from './role-systems.js';

/** The most nodes that were down at once, and all that ever were. */
function crashesOf(system: AnySystem, scenarios: readonly Scenario[]) {
  const [ever, verdicts] = [new Set<number>(), new Set<string>()];
  let most = 0;
  for (const scenario of scenarios) {
    const down = new Set<number>();
    const crashed = (node: number) => void ((most = Math.max(most, down.add(node).size)), ever.add(node));
    const { verdict } = runSystem(
      system,
      scenario,
      observing(() => ({ crashed, started: (node) => void down.delete(node) })),
    );
    verdicts.add(verdict);
  }
  return { most, ever: [...ever].sort((a, b) => a - b), verdicts: [...verdicts] };
}

const stormsOf = (system: AnySystem, count = 8): Scenario[] =>
  seeds(count).map((seed) => ({ ...system.storm(seed) }));
const failingOf = (system: AnySystem): Scenario =>
  stormsOf(system, 20).find((storm) => runSystem(system, storm).verdict === 'invalid') as Scenario;

describe('roles', () => {
  it('give a node the same role in every size', () => {
    const system = anyOf(proxied());

    expect(system.sizes).toEqual([2, 4]);
    expect([1, 2, 3, 4].map((node) => system.deployment?.roleOf?.(node, 4)?.name)).toEqual([
      'proxy',
      'server',
      'proxy',
      'proxy',
    ]);
    expect(() => system.deployment?.machine(1 as never, 3)).toThrow(
      'a cluster of 2 or 4 nodes, and not of 3',
    );
    expect(parseScenario({ ...quiet(system), nodes: 3 }, systemsOf(system))).toMatchObject({
      problems: [{ path: 'nodes' }],
    });
  });

  it('get all faults by default, and requests only if they take them', () => {
    const system = anyOf(proxied());

    expect(crashesOf(system, stormsOf(system))).toMatchObject({ ever: [1, 2, 3, 4], verdicts: ['valid'] });
  });

  it('keep to their own limits on crashes', () => {
    const system = anyOf(proxied({ maxDown: 0 }, { maxDown: 'minority' }));

    expect(crashesOf(system, stormsOf(system))).toMatchObject({ most: 1, ever: [1, 3, 4] });
  });

  it('count together for the limit of the system', () => {
    const system = anyOf(proxied({}, {}, { maxDown: 1 }));

    expect(crashesOf(system, stormsOf(system))).toMatchObject({ most: 1, ever: [1, 2, 3, 4] });
  });

  it('lose only the disks that they may lose', () => {
    const swapped = (system: unknown) =>
      new Set(
        stormsOf(anyOf(system), 20).flatMap(({ faults }) =>
          faults.flatMap((fault) => (fault.type === 'SwapDisk' ? fault.node : [])),
        ),
      );
    const system = anyOf(proxied({ disks: 'empty' }));
    const swap = { type: 'SwapDisk', atMs: 1, downMs: 1, node: 1, disk: 'empty', ageMs: 1 } as const;

    expect(swapped(system)).toEqual(new Set([2]));
    expect(swapped(proxied({}, { disks: 'empty' }))).toEqual(new Set([1, 3, 4]));
    expect([1, 2].map((node) => system.allows?.(quiet(system, { faults: [{ ...swap, node }] })))).toEqual([
      false,
      true,
    ]);
  });

  it('are cut off by chains, also if they have one node', () => {
    const system = chooseProfile(anyOf(proxied()), 'chains');
    const cutOff = stormsOf(system, 12).flatMap((storm) => {
      const { world, advance } = beginRun(system, storm);
      advance(1_000);
      return (world as { chain?: { cutOff: number[] } }).chain?.cutOff ?? [];
    });

    expect(cutOff).toContain(2);
  });

  it('name the nodes of a shrunk story, and choose their descriptions', () => {
    const system = anyOf(proxied({ disks: 'empty' }));
    const small = shrinkRun(system, failingOf(system))?.scenario as Scenario;
    const report = reportFailure(system, small);
    const subject = subjectOf(system);
    const state = { actors: { server: { last: 4 } } };

    expect(report?.property).toBe(AHEAD);
    expect(new Set(report?.rows.map(({ who }) => who.replace(/proxy \d/, 'proxy')))).toEqual(
      new Set(['proxy', 'server 2', 'FAULT']),
    );
    expect(subject.describeState(2, state)).toEqual(['server 2: at 4']);
    expect(
      [1, 2].map((node) => [subject.leads(state, 1, node), subject.draw?.(state, 1, node).role]),
    ).toEqual([
      [false, 'waits'],
      [true, undefined],
    ]);
  });

  it('are known to the explorer', () => {
    const model = systemModel(anyOf(proxied()), { ...DEFAULT_SYSTEM_BOUND, nodes: 2, requests: 1 });

    expect(explore(model, { order: 'breadth' })).toMatchObject({ verdict: 'holds' });
    expect(model.describe({ type: 'Restart', node: 2 } as never)).toBe('server 2 starts again');
  });
});

describe('a definition with roles', () => {
  const role = { count: 1, machine: () => createMachine({ actors: { one: ECHO } }) };
  const define = (change: object): AnySystem =>
    anyOf(
      defineSystem({
        name: 'd',
        settings: () => ({}),
        paceMs: () => 10,
        properties: () => [],
        roles: { front: role },
        ...change,
      } as never),
    );

  it.each([
    [{ nodes: [3] }, 'both `roles` and `nodes`'],
    [{ roles: {} }, '`roles` is empty'],
    [{ roles: [role] }, 'roles must be an object'],
    [{ roles: { 'a b': role } }, 'a name of one word'],
    [{ roles: { front: { ...role, count: [3, 2] } } }, 'count is [3,2]'],
    [{ roles: { front: { ...role, count: 65 } } }, 'at most 64'],
    [{ roles: { front: { ...role, takeRequests: false } } }, 'Did you mean "takesRequests"?'],
    [{ roles: { front: { ...role, leads: () => true } } }, 'leads: { ROLE:'],
    [{ roles: { front: { ...role, assumes: { maxDown: -1 } } } }, 'assumes.maxDown is -1'],
    [{ roles: { front: { ...role, assumes: { linksLose: false } } } }, 'linksLose'],
    [{ leads: { fornt: () => true } }, 'Did you mean "front"?'],
    [{ leads: () => true }, 'functions by role'],
    [
      { clients: { ask: () => 1 }, roles: { front: { ...role, takesRequests: false } } },
      'no role takes requests',
    ],
    [
      { properties: ({ ofRole }: { ofRole: (...given: unknown[]) => unknown }) => ofRole('back', []) },
      '"back" is no role',
    ],
  ])('is refused for %j', (change, words) => {
    expect(() => define(change)).toThrow(words);
  });

  it('shows ready properties only the nodes of one role', () => {
    const seen = new Set<string>();
    const ready = always(
      'ready',
      ({ up, size }) => seen.add(`${up.map(({ id }) => id).join()} of ${size}`).size > 0,
    );
    const system = define({
      roles: { front: role, back: { ...role, count: 2 } },
      properties: ({ ofRole }: { ofRole: (...given: unknown[]) => unknown }) => ofRole('back', [ready]),
    });

    runSystem(system, quiet(system));

    expect([...seen]).toEqual([' of 2', '2 of 2', '2,3 of 2']);
  });
});
