/** The requests of the retention commands. A compaction and an erasure must reach every node. */

import { askCluster, type ClusterRequest, type ClusterResult } from '../../store/client/cluster-client.js';
import {
  answerOf,
  type CompactAnswer,
  type EraseAnswer,
  type PoliciesAnswer,
} from '../../store/protocol/retention-answers.js';

type Target = PoliciesAnswer['nodes'][number];
type NodeAnswer = CompactAnswer & { readonly nodeId: number };

/** The timeout for compacting one node. It is a day, because a compaction rewrites all of the node's data. */
const COMPACTION_MS = 86_400_000;
const MAX_ROUNDS = 4;
/** A short timeout for reaching a node, so that a silent node does not delay the erasure of many keys. */
const REACH_MS = 1_000;

export function listPolicies(ask: ClusterRequest): Promise<ClusterResult<PoliciesAnswer>> {
  return askCluster(ask, { method: 'GET', path: '/v1/retention' });
}

export function post(ask: ClusterRequest, route: string, body: object): Promise<ClusterResult> {
  return askCluster(ask, { method: 'POST', path: `/v1/retention/${route}`, body });
}

export function isDone<Result extends ClusterResult>(
  result: Result,
): result is Extract<Result, { readonly type: 'Answered' }> & {
  readonly answer: { readonly outcome: 'Done' };
} {
  return result.type === 'Answered' && result.answer.outcome === 'Done';
}

/** The nodes are compacted even if the key does not exist: files may still have the values of a key that retention has removed. */
export async function eraseEverywhere(
  ask: ClusterRequest,
  key: string,
  compacts: boolean,
): Promise<ClusterResult> {
  const erased: ClusterResult<EraseAnswer> = await post(ask, 'erase', { key });
  if (erased.type !== 'Answered' || erased.answer.outcome === 'Refused') return erased;
  const { reason, revision = -1, copies: known = [] } = erased.answer;
  const compacted = compacts ? await compactNodes(ask) : undefined;
  const nodes = compacted?.nodes ?? [];
  const watched = revision < 0 ? [] : await eraseFromWatches(ask, key, revision);
  const files = compacts ? copiesOf(nodes) : ['the files of all nodes: run `wavetank compact`'];
  const copies = [...new Set([...files, ...known, ...watched])];
  const details = linesOf(nodes) + describeCopies(copies);
  if (compacted === undefined || isDone(compacted.result)) {
    const answer = { ...erased.answer, reason: reason + details, copies, ...(compacts && { nodes }) };
    return { ...erased, answer };
  }
  const why = answerIn(compacted.result).reason;
  return {
    type: 'Unknown',
    reason: `${reason}, but files may still have the values. Run this command again: ${why}${details}`,
  };
}

/** @returns the copies that remain. */
async function eraseFromWatches(
  ask: ClusterRequest,
  key: string,
  erasedRevision: number,
): Promise<readonly string[]> {
  const listed = await listPolicies(ask);
  if (!isDone(listed)) return [`the watch histories of nodes without a replica: ${answerIn(listed).reason}`];
  const request = { route: 'erase', body: { key, erasedRevision }, attemptMs: ask.timeoutMs };
  const answers = await Promise.all(
    targetsOf(listed).map((target) => askNode({ ...ask, timeoutMs: REACH_MS }, target, request)),
  );
  return answers.flatMap(({ nodeId, outcome, reason, copies = [] }) =>
    outcome === 'Done' ? copies : [`the watch history of node ${nodeId}, until it restarts: ${reason}`],
  );
}

export async function compactAll(
  ask: ClusterRequest,
  summary: (listed: PoliciesAnswer) => string,
): Promise<ClusterResult> {
  const { result, nodes } = await compactNodes(ask);
  const refused = nodes.find(({ outcome }) => outcome === 'Refused');
  if (refused !== undefined) return { type: 'Answered', answer: refused, endpoint: '' };
  const copies = copiesOf(nodes);
  const details = linesOf(nodes) + describeCopies(copies);
  if (result.type !== 'Answered') return { ...result, reason: result.reason + details };
  if (!isDone(result)) return result;
  const answer = { ...answerOf('Done', summary(result.answer) + details), nodes, copies };
  return { ...result, answer };
}

/**
 * Compacts all nodes. First all leaders apply the retention policies. Then the nodes rewrite their files, one after the other.
 *
 * Meanwhile a node may join, or get a replica or a snapshot from a node that is not compacted yet. The next round compacts such
 * nodes.
 */
async function compactNodes(
  ask: ClusterRequest,
): Promise<{ readonly result: ClusterResult<PoliciesAnswer>; readonly nodes: readonly NodeAnswer[] }> {
  const answers = new Map<number, NodeAnswer>();
  const compact = (target: Target, rewritesFiles: boolean): Promise<NodeAnswer> =>
    askNode(ask, target, { route: 'compact', body: { rewritesFiles }, attemptMs: COMPACTION_MS });
  const nodes = (): NodeAnswer[] => [...answers.values()].map(({ replicas: _, ...answer }) => answer);
  /** Partitions that are created later get no erased value. */
  let partitions: readonly string[] | undefined;
  for (let round = 0; nodes().every(({ outcome }) => outcome === 'Done'); round += 1) {
    const listed = await listPolicies(ask);
    if (!isDone(listed)) return { result: listed, nodes: nodes() };
    const seen = await Promise.all(
      targetsOf(listed).map(async (target) => ({ target, now: await compact(target, false) })),
    );
    const watched = (partitions ??= seen.flatMap(({ now }) => Object.keys(now.replicas ?? {})));
    const due = seen.filter(({ now }) => !isStillCompacted(answers.get(now.nodeId), now, watched));
    if (due.length === 0) return { result: listed, nodes: nodes() };
    for (const { target, now } of due) {
      const { nodeId } = now;
      if (now.outcome !== 'Done') answers.set(nodeId, now);
      else if (round < MAX_ROUNDS) answers.set(nodeId, await compact(target, true));
      else
        answers.set(nodeId, {
          nodeId,
          ...answerOf('Unknown', 'it still gets replicas or snapshots from other nodes'),
        });
    }
  }
  return { result: { type: 'Unknown', reason: 'not all nodes are compacted' }, nodes: nodes() };
}

function isStillCompacted(
  then: NodeAnswer | undefined,
  now: NodeAnswer,
  partitions: readonly string[],
): boolean {
  return then !== undefined && partitions.every((id) => then.replicas?.[id] === now.replicas?.[id]);
}

function targetsOf({
  answer,
  endpoint,
}: {
  readonly answer: PoliciesAnswer;
  readonly endpoint: string;
}): readonly Target[] {
  return answer.nodes.map((node) => (node.nodeId === answer.nodeId ? { ...node, endpoint } : node));
}

async function askNode(
  ask: ClusterRequest,
  { nodeId, endpoint }: Target,
  { route, body, attemptMs }: { readonly route: string; readonly body: object; readonly attemptMs: number },
): Promise<NodeAnswer> {
  if (endpoint === '') return { nodeId, ...answerOf('Unavailable', 'its address for clients is not known') };
  const request = {
    method: 'POST',
    path: `/v1/retention/${route}`,
    body,
    attemptMs: () => attemptMs,
  } as const;
  return { nodeId, ...answerIn(await askCluster({ ...ask, endpoints: [endpoint] }, request)) };
}

function answerIn(result: ClusterResult): CompactAnswer {
  return result.type === 'Answered' ? result.answer : answerOf(result.type, result.reason);
}

function copiesOf(nodes: readonly NodeAnswer[]): readonly string[] {
  const all = nodes.flatMap(({ nodeId, outcome, copies }) => {
    if (outcome !== 'Done') return [`the data folder of node ${nodeId}`];
    return (
      copies ?? [`node ${nodeId}, whose release does not look for copies: upgrade it, and compact again`]
    );
  });
  return [...new Set(all)];
}

function linesOf(nodes: readonly NodeAnswer[]): string {
  return nodes.map(({ nodeId, reason }) => `\n  node ${nodeId}: ${reason}`).join('');
}

function describeCopies(copies: readonly string[]): string {
  return copies.length === 0
    ? ''
    : `\nErased values may still be in:${copies.map((copy) => `\n  ${copy}`).join('')}`;
}
