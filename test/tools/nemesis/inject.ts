/** Injects the faults of a plan. */

import type { RealCluster } from '../../integration/real-cluster.js';
import { copyDisk, damageDisk, emptyDisk, restoreDisk } from './disks.js';
import type { NemesisFault } from './plan.js';

const SERVES_WITHIN_MS = 60_000;
const COMPLETE_WITHIN_MS = 120_000;

/**
 * Returns when every node runs again, and all links work.
 *
 * @param draw a number below the one given, for a purpose.
 */
export async function inject(
  cluster: RealCluster,
  nodes: readonly number[],
  fault: NemesisFault,
  draw: (below: number, purpose: number) => number,
): Promise<void> {
  switch (fault.type) {
    case 'Kill':
      await Promise.all(fault.nodes.map((node) => cluster.kill(node)));
      await pause(fault.downMs);
      for (const node of fault.nodes) cluster.start(node);
      return;
    case 'Pause':
      cluster.pause(fault.node);
      await pause(fault.forMs);
      cluster.resume(fault.node);
      return;
    case 'KillBesidePause':
      cluster.pause(fault.paused);
      await cluster.kill(fault.killed);
      await pause(fault.forMs);
      cluster.start(fault.killed);
      cluster.resume(fault.paused);
      return;
    case 'Restart': {
      // Before it serves, it has nothing to hand over, and ends as any process does.
      await untilServing(cluster, fault.node);
      const code = await cluster.stop(fault.node);
      if (code !== 0) throw new Error(`node ${fault.node} ended with exit code ${code} after SIGTERM`);
      cluster.start(fault.node);
      return;
    }
    case 'Cut':
      cluster.links?.cut(fault.links);
      await pause(fault.forMs / 2);
      if (fault.killed !== undefined) await cluster.kill(fault.killed);
      await pause(fault.forMs / 2);
      if (fault.killed !== undefined) cluster.start(fault.killed);
      cluster.links?.heal();
      return;
    case 'Clock':
      cluster.setClock(fault.node, fault.aheadMs);
      await pause(fault.forMs);
      cluster.setClock(fault.node, 0);
      return;
    case 'Disk':
      return injectDiskFault(cluster, nodes, fault, draw);
  }
}

/**
 * The guarantees hold only while at most a minority has lost its storage since all members were last complete. So this waits
 * until they are.
 */
async function injectDiskFault(
  cluster: RealCluster,
  nodes: readonly number[],
  { node, how, downMs }: Extract<NemesisFault, { readonly type: 'Disk' }>,
  draw: (below: number, purpose: number) => number,
): Promise<void> {
  await untilComplete(cluster, nodes);
  await cluster.kill(node);
  if (how === 'emptied') emptyDisk(cluster, node);
  else if (how === 'damaged') damageDisk(cluster, node, draw);
  else if (!restoreDisk(cluster, node)) copyDisk(cluster, node); // The next one puts this copy back.
  await pause(downMs);
  cluster.start(node);
}

interface MembersAnswer {
  readonly members: readonly {
    readonly alive: boolean;
    readonly role: string;
    readonly votesIn: number;
    readonly lag: number | null;
  }[];
  readonly groups: number;
  readonly leaderless: readonly number[];
  readonly unsettled: readonly number[];
}

/**
 * Waits until every node is there, every group has its voters, and each has what the others have. All nodes must say so: until a node
 * with an empty folder is taken in again, the others report the member that it was.
 */
export async function untilComplete(
  cluster: RealCluster,
  nodes: readonly number[],
  withinMs: number = COMPLETE_WITHIN_MS,
): Promise<void> {
  const deadline = performance.now() + withinMs;
  let seen: readonly (MembersAnswer | undefined)[] = [];
  while (performance.now() < deadline) {
    seen = await Promise.all(cluster.endpoints.slice(0, nodes.length).map(membersOf));
    if (seen.every((answer) => answer !== undefined && isComplete(answer, nodes.length))) return;
    await pause(200);
  }
  throw new Error(`the members are not complete after ${withinMs / 1_000} s: ${JSON.stringify(seen)}`);
}

function isComplete({ members, groups, leaderless, unsettled }: MembersAnswer, size: number): boolean {
  // Group 0 is on every node, and each other group on three.
  const hasAllVoters = members.reduce((sum, { votesIn }) => sum + votesIn, 0) >= size + 3 * (groups - 1);
  const isWhole =
    hasAllVoters && members.every(({ alive, role, lag }) => alive && role === 'Voter' && (lag ?? 1) < 1_000);
  return members.length === size && leaderless.length === 0 && unsettled.length === 0 && isWhole;
}

async function membersOf(endpoint: string): Promise<MembersAnswer | undefined> {
  try {
    const answer = await fetch(`${endpoint}/v1/cluster/members`, { signal: AbortSignal.timeout(5_000) });
    return answer.ok ? ((await answer.json()) as MembersAnswer) : undefined;
  } catch {
    return undefined;
  }
}

async function untilServing(cluster: RealCluster, node: number): Promise<void> {
  const deadline = performance.now() + SERVES_WITHIN_MS;
  while ((await cluster.status(node)) === undefined) {
    if (performance.now() > deadline)
      throw new Error(`node ${node} does not serve ${SERVES_WITHIN_MS / 1_000} s after its start`);
    await pause(50);
  }
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
