import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runSystem, type Scenario } from '../../../sim/index.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { system } from './count-system.js';

type Storm = Scenario<{ readonly tuning: object }>;

it('one default seed in twenty has a lasting condition, and the first a slow leader', () => {
  const all = Array.from({ length: 40 }, (_, i) => scenarioOfSeed(system, i + 1).calm.lasting ?? []).flat();

  expect(all).toMatchObject([
    { aim: 'leader', condition: { type: 'slow' } },
    { condition: { type: 'flapping' } },
  ]);
});

it('the saved scenario slow-leader is valid, and fails if the nodes get no probes', () => {
  const text = readFileSync(join(import.meta.dirname, '../../../traces/replicated/slow-leader.json'), 'utf8');
  const saved = JSON.parse(text) as Storm;
  const deaf: typeof system = {
    ...system,
    machineOf: (scenario) => (node, version) => {
      const machine = system.machineOf(scenario)(node, version);
      const isProbe = (message: unknown): boolean =>
        (message as { body?: { type: string } }).body?.type === 'Probe';
      return {
        ...machine,
        step(state, turn) {
          const step = machine.step(state, turn);
          const effects = step.effects
            .map((effect) =>
              effect.type === 'Send'
                ? { ...effect, messages: effect.messages.filter((each) => !isProbe(each)) }
                : effect,
            )
            .filter((effect) => effect.type !== 'Send' || effect.messages.length > 0);
          return { ...step, effects };
        },
      };
    },
  };

  expect(runSystem(system, saved).verdict).toBe('valid');
  expect(runSystem(deaf, saved).failure?.property).toBe('sick is no worse than dead');
});
