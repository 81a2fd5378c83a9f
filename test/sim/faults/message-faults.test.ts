import { describe, expect, it } from 'vitest';
import { parseScenario, runSystem, scenarioOf, type Scenario } from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { FaultOf } from '../../../sim/scenario/fault.js';
import { kindOf } from '../../../sim/scenario/fault-kinds.js';
import { OF_NODES } from '../../../sim/scenario/wording.js';
import { MESSAGE_TYPES, typesOf } from '../../../sim/store/message-types.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { observing, quiet, systemOf } from '../search/small-systems.js';

/** At 10 ms, node 1 sends `A` and then `B` to the others. */
const system = systemOf({
  initial: {},
  start: (_own, { node, after }) => node === 1 && after(10, { to: 'one' }),
  receive(_own, _message, { node, sendToNode }) {
    if (node !== 1) return;
    for (const peer of [2, 3]) for (const type of ['A', 'B']) sendToNode(peer, { to: 'one', type });
  },
});

const FAULT = { type: 'MessageFault', atMs: 0, untilMs: 300, kind: 'drop', message: 'A' } as const;

function scenarioWith(change: Partial<FaultOf<'MessageFault'>>, inOrder = false): Scenario {
  const scenario = quiet(system, { faults: [{ ...FAULT, ...change }] });
  return { ...scenario, network: { ...scenario.network, inOrder } };
}

function arrivalsAt(receiver: number, scenario: Scenario): readonly string[] {
  const arrived: string[] = [];
  const options = observing((nowUs) => ({
    stepped(node, _before, { events }) {
      for (const event of events)
        if (node === receiver && event.type === 'MessageReceived')
          arrived.push(`${nowUs() >= 300_000 ? 'late ' : ''}${event.message.type}`);
    },
  }));
  runSystem(system, scenario, options);
  return arrived.sort();
}

describe('a MessageFault', () => {
  it.each([
    ['drop', ['B']],
    ['hold', ['B', 'late A']],
    ['repeat', ['A', 'B', 'late A']],
  ] as const)('of the kind %s hits only its type, and is counted', (kind, arrived) => {
    const scenario = scenarioWith({ kind });

    expect(arrivalsAt(2, scenario)).toEqual(arrived);
    expect(runSystem(system, scenario).felt[`MessageFault: ${kind}`]).toBe(2);
  });

  it('can be limited to one receiver', () => {
    expect([2, 3].map((node) => arrivalsAt(node, scenarioWith({ to: 3 })))).toEqual([['A', 'B'], ['B']]);
  });

  it('hits nothing that is sent after its end', () => {
    expect(arrivalsAt(2, scenarioWith({ untilMs: 5 }))).toEqual(['A', 'B']);
  });

  it('keeps the order of a link that has one', () => {
    expect(arrivalsAt(2, scenarioWith({ kind: 'hold' }, true))).toEqual(['late A', 'late B']);
  });

  it('is told with its type and its receiver', () => {
    const fault = { ...FAULT, kind: 'hold', to: 2 } as const;

    expect(kindOf(fault).words(fault, '', OF_NODES)).toBe('messages of type "A" to node 2 are held back');
  });

  it('is refused for a receiver that does not exist', () => {
    expect(parseScenario(scenarioWith({ to: 9 }), systemsOf(system))).toMatchObject({
      problems: [{ path: 'faults[0].to' }],
    });
  });
});

describe('a message of the store', () => {
  const answer = (outcome: object) => ({ type: 'ForwardAnswer', result: { type: 'Executed', outcome } });
  const prepared = { family: 'transaction', code: TransactionCode.prepared };
  const operations = [{ operation: { type: 'Settle' } }, {}, { operation: { type: 'Set' } }];

  it.each<[object, readonly string[]]>([
    [{ type: 'MemberMessage', message: { type: 'Group', message: { type: 'Append' } } }, ['Append']],
    [{ type: 'Forward', operation: { type: 'Prepare' } }, ['Forward', 'Forward Prepare']],
    [
      { type: 'Forward', operation: { type: 'Batch', operations } },
      ['Forward', 'Forward Settle', 'Forward Set'],
    ],
    [answer({ code: 0 }), ['ForwardAnswer', 'ForwardAnswer key']],
    [
      answer({ family: 'transaction', code: TransactionCode.done, joined: [{ outcome: prepared }] }),
      ['ForwardAnswer', 'ForwardAnswer transaction', 'ForwardAnswer prepared'],
    ],
  ])('has the names of all that it carries (%#)', (message, types) => {
    expect(typesOf(message)).toEqual(types);
    expect([...MESSAGE_TYPES.keys()]).toEqual(expect.arrayContaining([...types]));
  });

  it('that a fault misspells is refused', () => {
    const scenario = { ...scenarioOf('calm', 1), faults: [{ ...FAULT, message: 'Forward Prepar' }] };

    expect(parseScenario(scenario)).toMatchObject({
      problems: [{ path: 'faults[0].message', advice: 'Did you mean "Forward Prepare"?' }],
    });
  });
});
