/**
 * Compacts one node: it applies the retention policies and takes checkpoints (`core/node/compaction.ts`), and then rewrites the
 * files of the data folder.
 *
 * The outcome `Done` promises that no file in use has a value that was erased before the request. If that cannot be promised, the
 * compaction still frees what it can, and answers `Unavailable`.
 */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { isMuted } from '../../../core/actors/identity/state.js';
import { hostRequest } from '../../../core/messages/admin.js';
import {
  replicaMarks,
  stillApplyingLog,
  stillApplyingRetention,
  stillCheckpointing,
} from '../../../core/node/compaction.js';
import type { NodeState } from '../../../core/node/state.js';
import { HostStopped } from '../../adapter/host/host.js';
import { answerOf, type CompactAnswer } from '../protocol/retention-answers.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import { otherCopies } from './copies.js';
import { dropMovedRanges } from './moved-ranges.js';
import type { RetentionNode } from './node.js';
import { catchUp, LEADER_MS, STALL_MS, until, type Compaction } from './waiting.js';

/**
 * @param rewritesFiles if false, the leaders on this node only apply the retention policies. The other nodes need the resulting
 * log entries before they rewrite their own files.
 * @throws HostStopped
 */
export async function compactNode(
  node: RetentionNode,
  rewritesFiles: boolean,
  stopping: AbortSignal,
): Promise<CompactAnswer> {
  const { host, storage, log, onMainThread = (work) => work() } = node;
  if (isMuted(host.state()))
    return answerOf('Unavailable', 'this node takes no part in the cluster yet: see `wavetank status`');
  const compaction: Compaction = { node, stopping, doubts: new Map() };
  const bytesBefore = await bytesIn(storage.folder);
  const replicas = await onMainThread(async () => {
    // Catches up with the leaders first, so that a policy that was just set through another node is applied too.
    await (rewritesFiles ? catchUpWithAll(compaction) : catchUp(compaction, 0));
    await host.request(hostRequest({ type: 'Compact', step: 'retention' }));
    await until(compaction, 'apply the retention', stillApplyingRetention);
    return replicaMarks(rewritesFiles ? await takeCheckpoints(compaction) : host.state());
  });
  const obstacle = rewritesFiles ? await rewriteFiles(node).catch(reasonOf) : undefined;
  if (obstacle !== undefined) return answerOf('Unavailable', obstacle);
  if (stopping.aborted) throw new HostStopped('this node is stopping');
  if (compaction.doubts.size > 0) return answerOf('Unavailable', describeDoubts(compaction));
  if (!rewritesFiles)
    return { ...answerOf('Done', 'the leaders on this node have applied the retention'), replicas };
  const bytesAfter = await bytesIn(storage.folder);
  const [before, after] = [bytesBefore, bytesAfter].map(megabytes);
  const why = bytesAfter > bytesBefore && after !== before ? ' (new checkpoints, and space for the log)' : '';
  const reason = `the data folder had ${before} and has ${after}${why}`;
  log.info({ event: 'compacted', bytesBefore, bytesAfter }, `compacted: ${reason}`);
  return { ...answerOf('Done', reason), bytesBefore, bytesAfter, replicas, copies: await otherCopies(node) };
}

/**
 * Catches up with the leader of each partition. A partition without a reachable leader fails the compaction, because its replica
 * may not know of an erasure.
 */
async function catchUpWithAll(compaction: Compaction): Promise<void> {
  for (const group of await catchUp(compaction, LEADER_MS)) compaction.doubts.set(group, 'reach a leader');
}

/** @returns the state in which the checkpoints began. */
async function takeCheckpoints(compaction: Compaction): Promise<NodeState> {
  const { host } = compaction.node;
  await dropMovedRanges(compaction);
  await catchUpWithAll(compaction);
  const caughtUp = host.state();
  await until(compaction, 'apply the log', (state) => stillApplyingLog(caughtUp, state));
  const before = host.state();
  await host.request(hostRequest({ type: 'Compact', step: 'checkpoints' }));
  await until(compaction, 'take a checkpoint', (state) => stillCheckpointing(before, state));
  return before;
}

/** @returns the reason if the files were not rewritten. Rejects if a damaged file cannot be rewritten or removed. */
async function rewriteFiles({ storage, backups }: RetentionNode): Promise<string | undefined> {
  const rewrite = async (): Promise<void> => storage.compact?.();
  const isDone = await (backups?.betweenJobs(rewrite, STALL_MS) ?? rewrite().then(() => true));
  return isDone ? undefined : 'a backup on this node still needs the old files: try again when it has ended';
}

function describeDoubts({ doubts }: Compaction): string {
  const parts = [...new Set(doubts.values())].map((what) => {
    const groups = [...doubts.keys()].filter((group) => doubts.get(group) === what);
    return `partition ${groups[0]}${groups.length > 1 ? ` and ${groups.length - 1} more` : ''} did not ${what} in time`;
  });
  return `${parts.join('; ')}: see \`wavetank status\`, and try again`;
}

async function bytesIn(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  // A file may be removed meanwhile.
  const sizes = await Promise.all(
    names.map((name) =>
      stat(join(folder, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
