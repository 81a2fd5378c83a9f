/** The stories of tiny systems, in a form that is easy to compare. */

import type { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Fault } from '../../../../sim/index.js';
import { reportFailure, type FailureReport } from '../../../../sim/story/report.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

/** @throws Error if the run does not fail. */
export async function reportOfCalmRun(
  system: ReturnType<typeof defineProcesses>,
  faults: readonly Fault[] = [],
): Promise<FailureReport> {
  const report = await inOwnTask(() => {
    const calm = chooseProfile(system, 'calm').storm(1);
    return reportFailure(
      system,
      faults.length === 0 ? calm : { ...calm, faults, calm: { ...calm.calm, atMs: 5_000 } },
    );
  });
  if (report === undefined) throw new Error('the run does not fail');
  return report;
}

/** Without times, and with only the numbers of source lines. */
export function rowsIn({ rows }: FailureReport): readonly string[] {
  return rows.map(({ request, who, parts, source, fault, mark }) =>
    [
      request,
      who,
      parts.join('; '),
      source && `@${source.replace(/\S*:| /g, '')}`,
      fault && `! ${fault}`,
      mark && `^ ${mark}`,
    ]
      .filter(Boolean)
      .join(' ')
      .replace(/(, committed)? at \d+ ms/g, ''),
  );
}
