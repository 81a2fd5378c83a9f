/** Runs of systems with a database, for tests and benchmarks. */

import type { defineProcesses } from '../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../runtime-node/adapter/support/own-task.js';
import type { HostState } from '../../../sim/tester/processes/protocol.js';
import { watchRun } from '../../../sim/story/watch.js';
import { runSystem } from '../../../sim/system/run.js';

export type Processes = ReturnType<typeof defineProcesses>;

export interface Failed {
  readonly seed: number;
  readonly property: string;
  readonly detail: string;
}

/** The first `most` of the default seeds from 1 to `seeds` that are not valid. */
export async function failuresIn(system: Processes, seeds: number, most = 1): Promise<readonly Failed[]> {
  const failed: Failed[] = [];
  for (let seed = 1; seed <= seeds && failed.length < most; seed += 1) {
    const { verdict, failure } = await inOwnTask(() => runSystem(system, system.storm(seed)));
    if (verdict !== 'valid')
      failed.push({ seed, property: failure?.property ?? verdict, detail: failure?.detail ?? '' });
  }
  return failed;
}

export async function statementsIn(
  system: Processes,
  scenario: ReturnType<Processes['storm']>,
): Promise<number> {
  const { timeline } = await inOwnTask(() => watchRun(system, scenario));
  return timeline.moments
    .flatMap(({ after }) => (after as HostState | undefined)?.notices ?? [])
    .filter((notice) => notice.type === 'Session' && notice.statement !== undefined).length;
}
