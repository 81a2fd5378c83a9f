/** Opens the recordings of a user's machine. `store/recording.ts` opens all recordings, but needs the store's code. */

import { drawConditions } from '../faults/storm.js';
import type { Scenario } from '../scenario/scenario.js';
import { openWith, type OpenedRecording, type RecordingOptions } from './open.js';
import { systemPlayer } from './player.js';
import { readHeader, type RecordingFile } from './segment.js';

/** A trace needs a scenario, and a recording has none. */
const NO_SCENARIO: Scenario = {
  ...drawConditions({ seed: 0, nodes: 1, groups: 1, versions: 1, paceMs: 1_000 }),
  system: '',
  seed: 0,
  nodes: 1,
  settings: {},
  workload: {
    clients: 0,
    operationsPerClient: 0,
    thinkMs: 0,
    clientTimeoutMs: 1_000,
    giveUpChance: 0,
    skip: [],
  },
  faults: [],
  minimumMs: 0,
  expect: 'service',
  budgets: { maxEvents: 1, maxCheckSteps: 1 },
};

/** Undefined if a file is of the store, or redacted. @throws Error with the file, the cause and the remedy. */
export function openRecordingOfMachines(
  files: readonly RecordingFile[],
  options: RecordingOptions,
): OpenedRecording | undefined {
  if (files.some((file) => (readHeader(file)?.machine.type ?? 'System') !== 'System')) return undefined;
  return openWith(
    files,
    options,
    (segment) => {
      const { machine } = segment.header;
      return systemPlayer(
        segment,
        machine as Extract<typeof machine, { type: 'System' }>,
        options.systems ?? [],
      );
    },
    NO_SCENARIO,
  );
}
