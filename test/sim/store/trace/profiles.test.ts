/** The traces that `sim` writes replay, whatever clients and faults a profile has. */

import { expect } from 'vitest';
import { parseTrace, replayTrace, scenarioOf, type KeyValueScenario } from '../../../../sim/index.js';
import { profileNames } from '../../../../sim/store/profiles/services.js';
import { recordRun } from './record-run.js';
import { formatTrace } from '../../../../sim/trace/record.js';
import { sampleOf } from '../../../support/tiers.js';

const CALM_AT_MS = 1_200;

/** The beginning of a scenario: a few operations of each client, and an early end of the faults. */
function beginningOf(storm: KeyValueScenario): KeyValueScenario {
  const { calm, workload, faults } = storm;
  return {
    ...storm,
    faults: faults.filter((fault) => ('untilMs' in fault ? fault.untilMs : fault.atMs) <= CALM_AT_MS),
    calm: { ...calm, atMs: CALM_AT_MS },
    workload: {
      ...workload,
      clients: Math.min(6, workload.clients),
      operationsPerClient: Math.min(4, workload.operationsPerClient),
    },
    minimumMs: CALM_AT_MS,
  };
}

sampleOf(profileNames, 3)('a trace of the profile %s replays bit for bit', (profile) => {
  const scenario = beginningOf(scenarioOf(profile, 2));
  const { report, lines } = recordRun(scenario);
  const text = formatTrace({ version: 'test', about: profile, scenario, failure: null }, lines);

  const { replayed, parted } = replayTrace(parseTrace(text));

  expect(report.answered).toBeGreaterThan(profile === 'idle' ? -1 : 0);
  expect(parted).toBeUndefined();
  expect(replayed).toBe(lines.length);
});
