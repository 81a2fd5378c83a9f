/** The rule that locks end with their transactions, on scripts of which most fail. */

import { describe, expect, it } from 'vitest';
import { createNode, type NodeMachine } from '../../../core/index.js';
import type { NodeEffect } from '../../../core/node/host.js';
import { scenarioOf } from '../../../sim/store/profiles/profiles.js';
import { run } from '../../../sim/store/system.js';

const storm = scenarioOf('hasty-scripts', 2);
const short = { ...storm, workload: { ...storm.workload, operationsPerClient: 4 }, minimumMs: 5_000 };

/** Nodes whose requests to release locks never leave them. */
function withoutReleases(machine: NodeMachine): NodeMachine {
  const keep = (effect: NodeEffect): NodeEffect =>
    effect.type !== 'Send'
      ? effect
      : {
          ...effect,
          messages: effect.messages.filter(
            (message) => message.type !== 'Forward' || message.operation.type !== 'ReleaseTransactionLocks',
          ),
        };
  return {
    start: (boot) => machine.start(boot),
    step(state, turn) {
      const step = machine.step(state, turn);
      return { ...step, effects: step.effects.map(keep) };
    },
  };
}

describe('locks of scripts that fail', () => {
  it('are free soon after that', () => {
    const report = run(short);

    expect(report.failure).toBeUndefined();
    expect(report.reached['hasty script aborted']).toBeGreaterThan(10);
  });

  it('are missed when they stay', () => {
    const report = run(short, { machineOf: (options) => withoutReleases(createNode(options)) });

    expect(report.failure).toMatchObject({ property: 'locks end with their transactions' });
    expect(report.failure?.detail).toContain('its coordinator knows of no such transaction any more');
  });
});
