/** Decides whether programs that fail in the first run of a sweep, which has no faults, are worth any seeds. */

import { ANSWERS } from '../../../sim/tester/processes/clients.js';
import { THROWS } from '../../../sim/tester/processes/host-failure.js';
import { KEEPS_RUNNING } from '../../../sim/tester/processes/lives.js';
import type { HostStep } from '../../../sim/tester/processes/protocol.js';
import { NO_SERVER_ERROR } from '../../../sim/tester/processes/request-tally.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { runListened, runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { comparisonOf } from '../comparison/system.js';
import type { Finding } from '../../service/sweep/failure-files.js';
import type { CalmFailure } from '../../service/sweep/hooks.js';

export async function judgeCalmFailure(
  system: AnySystem,
  { failure, scenario }: Finding,
  keepGoing: boolean,
): Promise<CalmFailure> {
  // A service with recorded requests has worked in its tests. So the cause is rather in how the simulator starts it.
  if (await doesNotStart(system, scenario, failure.property)) {
    const detail = `${failure.detail}\nCorrect the system file, and check it with \`wavetank init --retry\`.`;
    return {
      failure: { ...failure, verdict: 'unknown', property: 'the service does not start', detail },
      endsSweep: true,
    };
  }
  // Run again with server errors allowed, so that one failing request does not hide the other bugs of a service that otherwise
  // works.
  const looksOn = keepGoing && failure.property === NO_SERVER_ERROR;
  const accepting = { ...system, accept: { ...system.accept, [NO_SERVER_ERROR]: 'it is known' } };
  const last = looksOn ? (await inOwnTask(() => runSystem(accepting, scenario))).failure : failure;
  return { failure, endsSweep: [KEEPS_RUNNING, ANSWERS, NO_SERVER_ERROR].includes(last?.property ?? '') };
}

/** Whether the system has recorded requests, and their service accepts no connection, or ends after it has missed a program. */
async function doesNotStart(system: AnySystem, scenario: Scenario, property: string): Promise<boolean> {
  const options = comparisonOf(system);
  if (options?.recording === undefined) return false;
  const accepting = new Set<number>();
  const lacking = new Set<number>();
  const stepped = (node: number, _before: unknown, _turn: unknown, step: unknown): void => {
    const sent = (step as HostStep).effects.flatMap((effect) =>
      effect.type === 'Send' ? effect.messages : [],
    );
    const { notices } = (step as HostStep).state;
    if (notices.some((notice) => notice.type === 'Warning' && notice.lacked !== undefined)) lacking.add(node);
    if (sent.some(({ type }) => type === 'Accept')) accepting.add(node);
  };
  await inOwnTask(() => runListened(system, scenario, { listeners: [{ stepped }] }));
  const hasEnded = property === THROWS || property === KEEPS_RUNNING;
  return (hasEnded && lacking.size > 0) || !options.targets.some(({ node }) => accepting.has(node));
}
