/** Explains why the cluster of `wavetank up` is not ready yet: which nodes are missing, and how to start them. */

import { waitsForFounders } from '../../../core/actors/identity/status.js';
import type { NodeReport } from '../../store/client/status-client.js';
import { formatAddress } from '../../adapter/support/address.js';
import type { PlannedNode } from './up-plan.js';

/** Describes the nodes for which `up` still waits; empty if all are ready. */
export function describeWait(plan: readonly PlannedNode[], reports: readonly NodeReport[]): string {
  const lines: string[] = [];
  const missing = new Set<number>();
  reports.forEach((report, place) => {
    const id = plan[place]?.id;
    if (report.type === 'Unreachable') {
      lines.push(`  node ${id} does not answer yet`);
      return;
    }
    const { notReady, voters, identity } = report.status;
    // The node's advice to use `--bootstrap-without` is hidden, because `up` has already started the other nodes.
    if (waitsForFounders(identity)) lines.push(`  node ${id} waits for the other nodes`);
    else if (notReady !== undefined) lines.push(`  node ${id} is not ready: ${notReady}`);
    for (const voter of voters) if (!plan.some((planned) => planned.id === voter)) missing.add(voter);
  });
  if (lines.length === 0) return '';
  return [`Still waiting for the cluster:`, ...lines, ...howToStart(plan, [...missing])].join('\n');
}

/** Tells the user how to start the voters that joined the cluster later, because `up` does not start them. */
function howToStart(plan: readonly PlannedNode[], missing: readonly number[]): readonly string[] {
  const [first] = plan;
  if (missing.length === 0 || first === undefined) return [];
  const join = formatAddress(first.peer);
  return [
    `The cluster's other voters are not started by this command. Start them as before:`,
    ...missing.map(
      (id) =>
        `  npx wavetank serve --id ${id} --join ${join} --listen HOST:PORT --client HOST:PORT --data FOLDER`,
    ),
  ];
}
