/** Waits for the replicas of a real cluster. */

import { expect } from 'vitest';

import type { MembersAnswer } from '../../runtime-node/adapter/support/member-answers.js';
import type { RealCluster } from '../integration/real-cluster.js';
import { pause } from './load.js';

/** Waits until every node knows all leaders, and has applied everything that any node had applied at the start. */
export async function untilLevel(cluster: RealCluster, nodes: readonly number[]): Promise<void> {
  let goals: readonly number[] | undefined;
  for (; ; await pause()) {
    const ended = nodes.find((node) => cluster.pidOf(node) === undefined);
    if (ended !== undefined) throw new Error(`node ${ended} does not run`);
    const all = (await Promise.all(nodes.map((node) => cluster.status(node)))).map(
      (status) => status?.groups ?? [],
    );
    if (all.some((groups) => groups.length === 0)) continue;
    goals ??= (all[0] ?? []).map((_, at) => Math.max(...all.map((groups) => groups[at]?.applied ?? 0)));
    if (
      all.every((groups) =>
        groups.every(({ leader, applied }, at) => leader !== 0 && applied >= (goals?.[at] ?? 0)),
      )
    )
      return;
  }
}

/** Waits until the replicas are at the same indexes, and fails if they differ there. */
export async function untilSame(cluster: RealCluster, nodes: readonly number[]): Promise<void> {
  for (; ; await pause()) {
    const all = await Promise.all(nodes.map((node) => cluster.status(node)));
    const variants = (field: 'applied' | 'digest') =>
      new Set(all.map((status) => status?.groups.map((group) => group[field]).join())).size;
    if (variants('applied') === 1) return expect(variants('digest')).toBe(1);
  }
}

/** Until the new member of a node has replaced the old one in every group. */
export async function untilReplaced(cluster: RealCluster, node: number): Promise<void> {
  for (; ; await pause()) {
    const answer = await fetch(`${cluster.endpoints[0]}/v1/cluster/members`);
    const { members, unsettled, groups } = (await answer.json()) as MembersAnswer;
    const member = members.find(({ nodeId }) => nodeId === node);
    if (
      member !== undefined &&
      member.joinedVersion > 0 &&
      member.votesIn === groups &&
      unsettled.length === 0
    )
      return;
  }
}
