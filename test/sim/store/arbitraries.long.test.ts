import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createNode, type NodeMachine, type NodeOptions } from '../../../core/index.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import {
  fault,
  faultSchedule,
  networkConditions,
  scenario,
  storm,
  workload,
  type Cluster,
} from '../../../sim/arbitraries/index.js';
import type { Decisions } from '../../../sim/scenario/scenario.js';
import { PROGRAM_FAULTS } from '../../../sim/scenario/fault.js';
import { FAULT_KINDS } from '../../../sim/scenario/fault-shapes.js';
import { parseScenario, run, runSystem, type Fault, type KeyValueScenario } from '../../../sim/index.js';
import { describeProblem } from '../../../sim/scenario/shape.js';
import { chatterSystem } from '../support/chatter.js';
import { runs } from '../../support/tiers.js';

const cluster = { nodes: 3, groups: 1, versions: 2, calmMs: 2_000 };

function problemsOf(drawn: KeyValueScenario): readonly string[] {
  const parsed = parseScenario(drawn);
  return parsed.ok ? [] : parsed.problems.map(describeProblem);
}

/** The store's node with a planted bug: it gives up when its term changes. */
function faint(options: NodeOptions): NodeMachine {
  const { start, step } = createNode(options);
  return {
    start,
    step(before, turn) {
      const { state, effects } = step(before, turn);
      let term = 0;
      radixForEach(state.groups, ({ raft }) => (term = Math.max(term, raft.term)));
      return { state, effects: term < 2 ? effects : [{ type: 'Halt', reason: 'I have had enough' }] };
    },
  };
}

/**
 * An arbitrary of explicit delays and losses for single messages of these kinds, between the nodes of a cluster.
 */
function decisions({
  nodes,
  kinds,
  maxLength = 20,
}: {
  readonly nodes: number;
  readonly kinds: readonly string[];
  readonly maxLength?: number;
}): fc.Arbitrary<Decisions> {
  const decision = fc
    .record({
      from: fc.integer({ min: 1, max: nodes }),
      step: fc.integer({ min: 1, max: nodes - 1 }),
      kind: fc.constantFrom(...kinds),
      nth: fc.integer({ min: 1, max: 30 }),
      arriveUs: fc.array(fc.integer({ min: 0, max: 1_000_000 }), { maxLength: 2 }),
    })
    .map(({ step, ...rest }) => ({ ...rest, to: 1 + ((rest.from - 1 + step) % nodes) }));
  return fc.record({
    delayUs: fc.integer({ min: 0, max: 20_000 }),
    list: fc.uniqueArray(decision, {
      maxLength,
      selector: ({ from, to, kind, nth }) => `${from}>${to} ${kind} ${nth}`,
    }),
  });
}

describe('what the examples of the documentation say holds', () => {
  it('of faults', () => {
    fc.assert(
      fc.property(fault(cluster, 'Split'), ({ side }) => side.length < cluster.nodes),
      { numRuns: runs(100, 2) },
    );
    fc.assert(
      fc.property(faultSchedule(cluster, { maxLength: 5 }), (faults) => faults.length <= 5),
      { numRuns: runs(100, 2) },
    );
  });

  it('of conditions and workloads', () => {
    fc.assert(
      fc.property(networkConditions(), ({ minDelayUs, maxDelayUs }) => minDelayUs <= maxDelayUs),
      { numRuns: runs(100, 2) },
    );
    fc.assert(
      fc.property(workload({ maxClients: 3 }), ({ clients }) => clients <= 3),
      { numRuns: runs(100, 2) },
    );
  });

  it('of scenarios', () => {
    fc.assert(
      fc.property(scenario({ nodes: 3, calmMs: 2_000 }), (drawn) => run(drawn).verdict === 'valid'),
      { numRuns: runs(4, 1) },
    );
  });

  it('of storms', () => {
    fc.assert(
      fc.property(storm(), (drawn) => run(drawn).verdict === 'valid'),
      { numRuns: runs(2, 1) },
    );
  });
});

describe('what is drawn is a scenario that can be run', () => {
  const kinds = FAULT_KINDS.filter((kind) => !PROGRAM_FAULTS.includes(kind) && kind !== 'OperatorStep');

  it.each(kinds)('with a fault %s', (kind) => {
    const faults = (at: Cluster): fc.Arbitrary<readonly Fault[]> =>
      fc.tuple(fault({ ...at, spares: 2, messageTypes: ['Append'] }, kind));
    fc.assert(
      fc.property(scenario({ faults }), ({ settings, ...drawn }) => {
        const node = { ...settings.node, meta: true };
        expect(problemsOf({ ...drawn, spares: 2, settings: { ...settings, node } })).toEqual([]);
      }),
      { numRuns: runs(3, 1) },
    );
  });

  it('with any schedule, and with decisions', () => {
    const network = fc
      .tuple(networkConditions(), decisions({ nodes: 3, kinds: ['Append', 'VoteRequest'] }))
      .map(([conditions, decided]) => ({ ...conditions, decisions: decided }));
    fc.assert(
      fc.property(scenario({ nodes: 3, network }), (drawn) => {
        expect(problemsOf(drawn)).toEqual([]);
      }),
      { numRuns: runs(15, 2) },
    );
  });

  it('after every first step of shrinking a storm', () => {
    fc.assert(
      fc.property(storm(), (drawn) => {
        const steps = [...storm().shrink(drawn, undefined).take(60)].map(({ value }) => value);

        expect(steps.length).toBeGreaterThan(0);
        expect(steps.flatMap(problemsOf)).toEqual([]);
      }),
      { numRuns: runs(2, 1) },
    );
  });
});

describe('a storm over a broken machine', () => {
  it('shrinks to a counterexample that is small', () => {
    const holds = (drawn: KeyValueScenario): boolean =>
      run(drawn, { machineOf: faint }).verdict !== 'invalid';

    const { failed, counterexample, numShrinks } = fc.check(fc.property(storm(), holds), {
      seed: 1,
    });

    const [small] = counterexample as [KeyValueScenario];
    expect(failed).toBe(true);
    expect(numShrinks).toBeGreaterThan(0);
    expect(holds(small)).toBe(false);
    expect(small.faults.length).toBeLessThanOrEqual(1);
    expect(small.workload.clients * small.workload.operationsPerClient).toBeLessThanOrEqual(4);
  });

  it('gives the same counterexample again from its seed and path', () => {
    const holds = (drawn: KeyValueScenario): boolean => drawn.faults.length < 2;
    const property = fc.property(storm(), holds);

    const first = fc.check(property, { seed: 3 });
    const again = fc.check(property, { seed: 3, path: first.counterexamplePath ?? '' });

    expect(first.counterexample?.[0].faults).toHaveLength(2);
    expect(again.counterexample).toEqual(first.counterexample);
  });
});

it('a storm of any system shrinks to less of what fails', () => {
  const system = chatterSystem(9n);

  const { failed, counterexample } = fc.check(
    fc.property(storm(system, 'crashes'), (drawn) => runSystem(system, drawn).verdict === 'valid'),
    { numRuns: 5 },
  );

  expect(failed).toBe(true);
  expect(counterexample?.[0]).toMatchObject({ system: 'chatter', faults: [] });
});
