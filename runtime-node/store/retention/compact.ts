/** Compacts one node: the two steps of `core/node/compaction.ts`, and then the files of its data folder. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { isMuted } from '../../../core/actors/identity/state.js';
import { fifoPeek } from '../../../core/collections/fifo.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { groupId, type GroupId } from '../../../core/machine/units.js';
import { hostRequest, type Compact } from '../../../core/messages/admin.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { stillApplyingRetention, stillCheckpointing } from '../../../core/node/compaction.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import type { TransactionId } from '../../../core/operations/transaction-command.js';
import { HostStopped } from '../../host/host.js';
import { answerOf, type CompactAnswer } from '../../protocol/retention-answers.js';
import type { RetentionNode } from './node.js';

const POLL_MS = 25;
/** A step in which no partition has advanced for so long is given up. */
const STALL_MS = 60_000;

class Stalled extends Error {}

/**
 * @param rewritesFiles false for only the first step, whose entries the other nodes need for their compaction.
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

  async function until(what: string, left: (state: NodeState) => readonly GroupId[]): Promise<void> {
    let [seen, seenAt] = ['', performance.now()];
    for (let busy = left(host.state()); busy.length > 0; busy = left(host.state())) {
      if (stopping.aborted) throw new HostStopped('this node is stopping');
      const progress = progressOf(host.state(), busy);
      if (progress !== seen) [seen, seenAt] = [progress, performance.now()];
      if (performance.now() - seenAt > STALL_MS)
        throw new Stalled(
          `partition ${busy[0]} did not ${what} within ${STALL_MS / 1_000} s: see \`wavetank status\`, and try again`,
        );
      await sleep(POLL_MS);
    }
  }

  const begin = (step: Compact['step']): Promise<unknown> =>
    host.request(hostRequest({ type: 'Compact', step }));

  async function steps(): Promise<void> {
    // A policy that was just set at another node counts too.
    const committed = async (): Promise<void> => {
      const goals = await committedIndexes(node);
      await until('catch up', ({ groups }) =>
        goals
          .filter(({ group, index }) => (radixGet(groups, group)?.partition.applied ?? index) < index)
          .map(({ group }) => group),
      );
    };
    await committed();
    await begin('retention');
    await until('apply the retention', stillApplyingRetention);
    if (!rewritesFiles) return;
    await committed();
    const before = host.state();
    await begin('checkpoints');
    await until('take a checkpoint', (state) => stillCheckpointing(before, state));
  }

  const bytesBefore = await bytesIn(storage.folder);
  try {
    await onMainThread(steps);
  } catch (error) {
    if (error instanceof Stalled) return answerOf('Unavailable', error.message);
    throw error;
  }
  if (!rewritesFiles) return answerOf('Done', 'the leaders on this node have applied the retention');
  await storage.compact?.();
  if (stopping.aborted) throw new HostStopped('this node is stopping');
  const bytesAfter = await bytesIn(storage.folder);
  const reason = `the data folder had ${megabytes(bytesBefore)} and has ${megabytes(bytesAfter)}`;
  log.info({ event: 'compacted', bytesBefore, bytesAfter }, `compacted: ${reason}`);
  return { ...answerOf('Done', reason), bytesBefore, bytesAfter };
}

/** What the leaders of this node's groups have committed. A group whose leader does not answer is left out. */
async function committedIndexes({
  host,
}: RetentionNode): Promise<readonly { group: GroupId; index: number }[]> {
  const asked: Promise<unknown>[] = [];
  radixForEach(host.state().groups, ({ raft }, id) => {
    const group = groupId(id);
    if (raft.config.voters.length === 0) return;
    const read = { type: 'Validate', group, transaction: 'compact' as TransactionId, reads: [] } as const;
    asked.push(host.request({ operation: group === META_GROUP ? { type: 'GetFloor' } : read }));
  });
  return ((await Promise.all(asked)) as ClientAnswer[]).flatMap(({ servedAt }) => servedAt ?? []);
}

function progressOf({ groups, writing, values }: NodeState, busy: readonly GroupId[]): string {
  const places = busy.map((group) => {
    const { partition, keyValues } = radixGet(groups, group) ?? {};
    const reclaiming = keyValues?.reclaiming;
    const from = reclaiming?.type === 'Idle' ? '' : reclaiming?.search?.from;
    const { superseded: dead, cleaning } = (values && radixGet(values.groups, group)) ?? {};
    return [
      group,
      partition?.applied,
      from,
      keyValues?.trimming?.from,
      dead && fifoPeek(dead),
      cleaning?.wait,
    ];
  });
  return JSON.stringify([places, writing.map(({ chunks }) => chunks)]);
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
