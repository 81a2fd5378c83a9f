/** Checks that transactions leave nothing behind at the end of a run. */

import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach, type RadixArray } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { readClocks, type NodeClock } from '../../world/clock.js';

interface Known {
  readonly id: NodeId;
  readonly state: NodeState | undefined;
  readonly clock: NodeClock;
}

/** Describes a remnant of a transaction on the healed nodes; undefined if there is none. */
export function leftBehind(
  nodes: readonly Known[],
  healed: readonly NodeId[],
  nowUs: number,
): string | undefined {
  const left: string[] = [];
  const newest = new Map<number, number>();
  for (const { state } of nodes) {
    if (state === undefined) continue;
    radixForEach(state.groups, ({ partition }, group) => {
      newest.set(group, Math.max(newest.get(group) ?? 0, partition.applied));
    });
  }
  for (const { id, state, clock } of nodes) {
    if (state === undefined || !healed.includes(id)) continue;
    const count = (what: string, many: number): void => {
      if (many > 0) left.push(`node ${id} has ${many} ${what}`);
    };
    const { coordination, scripts } = state;
    count('sessions', coordination?.sessionCount ?? 0);
    count('one-round commits', sizeOf(coordination?.commits));
    count(
      'transactions that wait for a commit',
      (coordination?.arrived.length ?? 0) + (coordination?.joining?.waiting.length ?? 0),
    );
    count('scripts', scripts?.count ?? 0);
    count('commits of scripts', sizeOf(scripts?.commits));
    count('claimed keys', scripts?.claims.size ?? 0);
    const { monotonic } = readClocks(clock, nowUs);
    radixForEach(state.groups, ({ partition, keyValues: lead }, group) => {
      // Skip a replica that is behind. A node that was removed from a group keeps its old state of it.
      if (partition.applied < (newest.get(group) ?? 0)) return;
      for (const [where, { transactions }] of partsOf(partition, lead?.ephemeral.state)) {
        count(`prepared transactions in group ${group}${where}`, transactions.prepared.size);
        count(`intents in group ${group}${where}`, transactions.intents.size);
        count(`unfinished records in group ${group}${where}`, transactions.open.size);
      }
      let locks = 0;
      for (const table of [lead?.locks?.persistent, lead?.locks?.ephemeral]) {
        if (table === undefined) continue;
        // Expired locks do not count.
        mapForEach(table.locks, (_, { endsAt }) => void (locks += endsAt > monotonic ? 1 : 0));
      }
      count(`locks of transactions in group ${group}`, locks);
    });
  }
  return left.length === 0 ? undefined : left.join(', ');
}

function sizeOf(items: RadixArray<unknown> | undefined): number {
  let size = 0;
  if (items !== undefined) radixForEach(items, () => void (size += 1));
  return size;
}

type Contents = Pick<PartitionState, 'transactions'>;

function partsOf(
  partition: Contents,
  ephemeral: Contents | undefined,
): readonly (readonly [string, Contents])[] {
  return ephemeral === undefined
    ? [['', partition]]
    : [
        ['', partition],
        [' in memory', ephemeral],
      ];
}
