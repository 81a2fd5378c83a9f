import { describe, expect, it } from 'vitest';
import { parseScenario, runSystem, type Scenario } from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { LateTypes } from '../../../sim/scenario/fault.js';
import { quietSquall } from '../../../sim/scenario/timed-rules.js';
import { observing, quiet, systemOf } from './small-systems.js';

const TYPES = [...'ABCDEFGHIJKL'];

/** At 10 ms, node 1 sends a message of each type to the others. */
const system = systemOf({
  initial: {},
  start: (_own, { node, after }) => node === 1 && after(10, { to: 'one' }),
  receive(_own, _message, { node, sendToNode }) {
    if (node !== 1) return;
    for (const peer of [2, 3]) for (const type of TYPES) sendToNode(peer, { to: 'one', type });
  },
});

function scenarioOf(change: Partial<LateTypes>, untilMs = 100): Scenario {
  const half = {
    choice: 1,
    byLink: false,
    typeChance: 500_000,
    lateChance: 1_000_000,
    minMs: 200,
    maxMs: 300,
  };
  return quiet(system, { faults: [{ ...quietSquall(0, untilMs), lateTypes: { ...half, ...change } }] });
}

function lateAt(receiver: number, scenario: Scenario): readonly string[] {
  const late: string[] = [];
  const options = observing((nowUs) => ({
    stepped(node, _before, { events }) {
      for (const event of events)
        if (node === receiver && event.type === 'MessageReceived' && nowUs() > 200_000)
          late.push(event.message.type);
    },
  }));
  runSystem(system, scenario, options);
  return late.sort();
}

describe('a Squall fault with late types', () => {
  it('delays some types, the same on every link', () => {
    const late = lateAt(2, scenarioOf({}));

    expect([0, TYPES.length]).not.toContain(late.length);
    expect(lateAt(3, scenarioOf({}))).toEqual(late);
    expect(lateAt(2, scenarioOf({ choice: 2 }))).not.toEqual(late);
  });

  it('can choose other types for each link', () => {
    const scenario = scenarioOf({ byLink: true });

    expect(lateAt(2, scenario)).not.toEqual(lateAt(3, scenario));
  });

  it('delays nothing that is sent after its end', () => {
    expect(lateAt(2, scenarioOf({}, 5))).toEqual([]);
  });

  it('is refused if its longest delay is below its shortest', () => {
    expect(parseScenario(scenarioOf({ maxMs: 100 }), systemsOf(system))).toMatchObject({
      problems: [{ path: 'faults[0].lateTypes.maxMs' }],
    });
  });
});
