/**
 * Lets one condition after the other last on one node, and measures the cluster after it had time to adapt. The node leads its
 * share of the groups before each, so it must also get its groups back after the previous one.
 */

import type { RealCluster } from '../../../integration/real-cluster.js';
import { drawOne } from '../../../../sim/index.js';
import { streamOf } from '../../../../sim/world/chance.js';
import { pause } from '../inject.js';
import type { MixedLoad } from '../load.js';
import { createCallers } from './calls.js';
import { begin, type Case, type Condition } from './conditions.js';
import { brokenLaws, type Measured } from './laws.js';

export interface LastingResult {
  /** The first is that of the dead node. */
  readonly measured: readonly Measured[];
  readonly problems: readonly string[];
}

const ADAPTS_WITHIN_MS = 15_000;
const MEASURED_SECONDS = 30;
const LEADS_AGAIN_WITHIN_MS = 300_000;
const LOOK_EVERY_MS = 1_000;
const READY_SHARE = 0.9;
/** The usual load takes all the processor time that it gets, and would hide the delays of a condition. */
const LONGEST_THOUGHT_MS = 500;

export async function endureConditions(
  cluster: RealCluster,
  nodes: readonly number[],
  load: MixedLoad,
  conditions: readonly Condition[],
  seed: number,
): Promise<LastingResult> {
  const node = drawOne(streamOf(seed, 'sick node'), nodes, 0);
  const others = nodes.filter((other) => other !== node);
  const callers = createCallers(cluster.endpoints.slice(0, nodes.length), seed);
  load.thinkUpTo(LONGEST_THOUGHT_MS);
  // The checker of keys needs short histories.
  const epochs = setInterval(() => load.nextEpoch(), LOOK_EVERY_MS);

  async function measure(name: Case): Promise<Measured> {
    await untilLeading(cluster, node);
    const end = await begin(cluster, name, node, others);
    try {
      await callers.callFor(ADAPTS_WITHIN_MS);
      const termsBefore = await sumOfTerms(cluster, nodes);
      const [calls, ready] = await Promise.all([
        callers.callFor(MEASURED_SECONDS * 1_000),
        readyNodes(cluster, nodes),
      ]);
      const newTerms = (await sumOfTerms(cluster, nodes)) - termsBefore;
      return { name, node, seconds: MEASURED_SECONDS, newTerms, ready, calls };
    } finally {
      end();
    }
  }

  try {
    const dead = await measure('dead');
    const sick: Measured[] = [];
    for (const condition of conditions) sick.push(await measure(condition));
    await untilLeading(cluster, node);
    return {
      measured: [dead, ...sick],
      problems: sick.flatMap((each) => brokenLaws(each, dead, nodes.length)),
    };
  } finally {
    clearInterval(epochs);
    await callers.close();
  }
}

/** Waits until the node leads at least two groups. */
async function untilLeading(cluster: RealCluster, node: number): Promise<void> {
  const deadline = performance.now() + LEADS_AGAIN_WITHIN_MS;
  for (; performance.now() < deadline; await pause(LOOK_EVERY_MS)) {
    const groups = (await cluster.status(node))?.groups ?? [];
    if (groups.filter(({ role }) => role === 'leader').length >= 2) return;
  }
  throw new Error(`node ${node} has been well for ${LEADS_AGAIN_WITHIN_MS / 1_000} s, but gets no groups`);
}

async function sumOfTerms(cluster: RealCluster, nodes: readonly number[]): Promise<number> {
  const newest = new Map<number, number>();
  for (const report of await Promise.all(nodes.map((node) => cluster.status(node))))
    for (const { group, term } of report?.groups ?? [])
      newest.set(group, Math.max(term, newest.get(group) ?? 0));
  return [...newest.values()].reduce((sum, term) => sum + term, 0);
}

async function readyNodes(cluster: RealCluster, nodes: readonly number[]): Promise<readonly number[]> {
  const isReady = (node: number): Promise<boolean> =>
    fetch(`${cluster.endpoints[node - 1]}/v1/cluster/health`, { signal: AbortSignal.timeout(LOOK_EVERY_MS) })
      .then(async (answer) => (await answer.text(), answer.ok))
      .catch(() => false);
  const looks: Promise<readonly boolean[]>[] = [];
  for (; looks.length < (MEASURED_SECONDS * 1_000) / LOOK_EVERY_MS; await pause(LOOK_EVERY_MS))
    looks.push(Promise.all(nodes.map(isReady)));
  const seen = await Promise.all(looks);
  return nodes.filter((_, i) => seen.filter((look) => look[i]).length >= READY_SHARE * seen.length);
}
