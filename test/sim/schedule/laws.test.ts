import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseScenario, runSystem, shrinkRun, type AnySystem, type Scenario } from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { createBudget } from '../../../sim/shrink/budget.js';
import { recordSteps } from '../../../sim/shrink/schedule/record.js';
import { withRequestNumbersFor } from '../../../sim/shrink/schedule/search.js';
import { baseOf } from '../../../sim/shrink/schedule/shrink.js';
import { createTrials, scenarioOf } from '../../../sim/shrink/schedule/trial.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import { beginRun, setupOf } from '../../../sim/system/run.js';
import { defined } from '../../support/defined.js';
import { system as caspaxos } from '../../machines/caspaxos.js';
import { paxos } from '../../machines/paxos.js';
import { twoPhaseCommit } from '../../machines/two-phase-commit.js';
import { system as viewstamped } from '../../machines/viewstamped.js';
import { runs } from '../../support/tiers.js';
import { observing, PINGS, seeds, systemOf, TELLER, type Rest } from '../search/small-systems.js';

const listener = (rest: Rest) =>
  systemOf(
    {
      ...TELLER,
      initial: { told: 0, heard: {} },
      receive: (own, { number }, { from }) => void (own.heard[from] = number),
    },
    { ...PINGS, ...rest },
  );

const SYSTEMS = Object.entries({
  paxos: paxos(),
  'two-phase commit': twoPhaseCommit(),
  caspaxos,
  viewstamped,
  'ordered links and swapped disks': listener({
    assumes: { linksKeepOrder: true, disks: 'empty or older', maxDown: 1 },
  }),
}) as unknown as [string, AnySystem][];

/** The first ten paces of a storm. */
function recorded(system: AnySystem, seed: number) {
  const storm = system.storm(seed);
  const untilUs = Math.min(storm.calm.atMs - 1, 10 * defined(system.paceMs)(storm.settings)) * 1_000;
  const candidate = { ...recordSteps(system, storm, untilUs), base: baseOf(storm), memo: new Map() };
  const trials = createTrials(system, createBudget({}), storm.calm.atMs);
  const taken = defined(
    trials.takeSteps({ ...candidate, base: withRequestNumbersFor(candidate) }, 'content'),
  );
  return { storm, untilUs, scenario: scenarioOf(taken, storm.calm.atMs) };
}

function turnsOf(system: AnySystem, scenario: Scenario, untilUs: number): string[] {
  const turns: string[] = [];
  const options = observing((nowUs) => ({
    stepped: (node, _before, { now, events }, { state }) =>
      void turns.push(
        JSON.stringify([nowUs(), node, now, events.map(({ type }) => type), fingerprint(state)]),
      ),
  }));
  beginRun(system, scenario, setupOf(options)).advance(untilUs);
  return turns;
}

describe.each(SYSTEMS)('the schedule of a storm: %s', (_name, system) => {
  it('gives the same turns and states as the storm', () => {
    for (const seed of seeds(runs(12, 2))) {
      const { storm, scenario, untilUs } = recorded(system, seed);

      expect(turnsOf(system, scenario, untilUs), `seed ${seed}`).toEqual(turnsOf(system, storm, untilUs));
    }
  });

  it('is refused or passes, however its steps are removed, moved and changed', () => {
    const scenarios = seeds(runs(8, 2)).map((seed) => recorded(system, seed).scenario);
    const edits = fc.array(
      fc.tuple(
        fc.nat(),
        fc.nat(40),
        fc.constantFrom('remove', 'move', 'node', 'sentBy', 'lost', 'left', 'client', 'atUs'),
      ),
      { maxLength: 20 },
    );
    let ran = 0;

    fc.assert(
      fc.property(fc.constantFrom(...seeds(scenarios.length)), edits, (seed, list) => {
        const base = defined(scenarios[seed - 1]);
        const steps = base.schedule.steps.slice(0, 300);
        for (const [anywhere, amount, edit] of list) {
          const place = anywhere % (steps.length || 1);
          const step = steps[place];
          if (edit === 'remove') steps.splice(place, amount);
          else if (edit === 'move') steps.splice(place + amount, 0, ...steps.splice(place, 1));
          else if (step !== undefined && edit in step) steps[place] = { ...step, [edit]: amount % 4 };
        }
        const parsed = parseScenario(
          JSON.parse(JSON.stringify({ ...base, schedule: { steps, judgeEarly: true } })),
          systemsOf(system),
        );
        if (!parsed.ok) return;
        ran += 1;
        expect(runSystem(system, parsed.scenario).failure).toBeUndefined();
      }),
      { numRuns: runs(25, 4) },
    );

    expect(ran).toBeGreaterThan(0);
  });
});

function firstFailing(system: AnySystem): Scenario {
  return system.storm(
    defined(seeds(50).find((seed) => runSystem(system, system.storm(seed)).verdict === 'invalid')),
  );
}

describe('shrinking', () => {
  it('keeps the calm of a stall, and few steps', () => {
    const system = systemOf(
      {
        initial: { isBusy: false },
        durable: true,
        // The timer is not set again after a restart.
        request(own, _request, token, { reply, after }) {
          if (!own.isBusy) after(50, { to: 'one' });
          own.isBusy = true;
          reply(token, 'ok');
        },
        receive: (own) => void (own.isBusy = false),
      },
      {
        ...PINGS,
        properties: ({ eventually }) => [
          eventually('all are idle', ({ up, healed }) =>
            up.every(({ id, state }) => !healed.includes(id) || !state.actors.one.isBusy),
          ),
        ],
      },
    );
    const storm = firstFailing(system);

    const { scenario, failure } = defined(shrinkRun(system, storm));

    expect(failure.detail).toContain('all are idle');
    expect(scenario.schedule?.steps.map(({ type }) => type)).toEqual(['Ask', 'Crash']);
    expect(scenario.calm.limitMs).toBe(storm.calm.limitMs);
  });

  it('stops after its work, says so, and gives the same each time', () => {
    const system = paxos((_, own) => own) as unknown as AnySystem;
    const storm = firstFailing(system);

    const shrunk = defined(shrinkRun(system, storm, { maxWork: 5_000 }));

    expect(shrunk.unfinished).toBe(true);
    expect(runSystem(system, shrunk.scenario).failure?.property).toBe('one decision');
    expect(shrinkRun(system, storm, { maxWork: 5_000 })).toEqual(shrunk);
  });
});
