/**
 * Simulated nodes pass messages as objects, but real ones send bytes. Only real nodes would notice what a codec loses. So a run
 * in which every message is encoded must equal the run in which none is.
 */

import { describe, expect, it } from 'vitest';
import { createNode, type NodeMachine } from '../../../core/index.js';
import { decodeNodeMessage, encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { run, scenarioOf, type Report } from '../../../sim/index.js';

function throughBytes(machine: NodeMachine): NodeMachine {
  return {
    ...machine,
    step: (state, turn) => {
      const events = turn.events.map((event) => {
        if (event.type !== 'MessageReceived') return event;
        const decoded = decodeNodeMessage(encodeNodeMessage(event.message));
        if (!decoded.ok) throw new Error(decoded.reason);
        return { ...event, message: decoded.value };
      });
      return machine.step(state, { ...turn, events });
    },
  };
}

/**
 * The parts of a report that show what the nodes did. Coverage points are left out: they depend on object identity, which
 * encoding changes.
 */
function courseOf({ verdict, hash, events, operations, answered, virtualMs }: Report): Partial<Report> {
  return { verdict, hash, events, operations, answered, virtualMs };
}

describe('a run in which every message between nodes goes through bytes', () => {
  it.each([
    ['storm', 2],
    ['storm', 33],
    ['hot-transactions', 1],
  ] as const)('is the same as one in which none does (%s, seed %i)', (flavour, seed) => {
    const scenario = scenarioOf(flavour, seed);

    const sent = run(scenario, { machineOf: (options) => throughBytes(createNode(options)) });

    expect(courseOf(sent)).toEqual(courseOf(run(scenario)));
  });
});
