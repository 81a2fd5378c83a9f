/**
 * Chooses which of the surviving logs of a group becomes its history.
 *
 * The most up-to-date log wins, as in an election (Raft section 5.4.1). If the survivors are a quorum of its configuration, it
 * could have won an election, so it has every committed entry. Otherwise nobody can tell what the lost nodes committed after its
 * end.
 *
 * A node that has deleted its replica still knows where that log ended. If the best log ends before that, it belongs to a replica
 * that had been moved away, and is not complete.
 */

import type { RecoveredGroup } from '../actors/background-writer/journal.js';
import { monotonicMs, NO_NODE, term, type GroupId, type LogIndex, type NodeId } from '../machine/units.js';
import type { PartitionState } from '../partition/partition.js';
import { valuesEqual } from '../partition/value-reference.js';
import { hasQuorum, votersOf } from '../raft/configuration.js';
import { entryAt, termAt } from '../raft/log.js';
import { isBehind } from '../raft/purged-log.js';
import { restoreRaft, type RaftState } from '../raft/state.js';
import { ofTwoClusters, type Survivor } from './survivors.js';

export interface BestLog extends Replica {
  /** The highest index that any survivor knows to be committed. Later entries may have been acknowledged or not. */
  readonly committed: LogIndex;
  readonly voters: readonly NodeId[];
  /** The voters whose current folders survive. */
  readonly present: readonly NodeId[];
  /** The log has everything that was ever committed. */
  readonly isComplete: boolean;
  /** No folder has a replica, and the partition may have had data. */
  readonly isLost: boolean;
  /** The replicas in the other folders. */
  readonly others: readonly Replica[];
}

interface Replica {
  readonly survivor: Survivor;
  readonly raft: RaftState<PartitionState>;
}

const NO_IMAGE: RecoveredGroup['image'] = { term: term(0), vote: NO_NODE, snapshot: undefined, entries: [] };

/**
 * Chooses the best surviving log of a group, and determines whether it is complete.
 *
 * @param planned the initial voters of a partition that a split has made, if the partition map has its record.
 * @throws RecoveryRefused if two logs cannot be of one cluster.
 */
export function bestLog(
  group: GroupId,
  survivors: readonly Survivor[],
  planned: readonly NodeId[] = [],
): BestLog {
  const foundersIn = ({ folder, founders, groups }: Survivor): readonly NodeId[] =>
    group <= folder.partitions ? founders : (groups.get(group)?.replica?.founders ?? []);
  const voters = survivors.map(foundersIn).find(({ length }) => length > 0) ?? planned;
  const replicas = survivors.map((survivor): Replica => {
    const image = survivor.groups.get(group)?.image ?? NO_IMAGE;
    return {
      survivor,
      raft: restoreRaft({ group, self: survivor.member, voters }, image, monotonicMs(0), 0),
    };
  });
  const { best, committed, isNewest } = chooseLog(replicas);
  const others = replicas.filter((other) => other !== best);
  for (const other of others) checkAgreement(best, other);

  const { config } = best.raft;
  const isAhead = ({ groups }: Survivor): boolean => {
    const purged = groups.get(group)?.replica;
    return purged !== undefined && isBehind(best.raft.log, purged);
  };
  const isPresent = (voter: NodeId): boolean =>
    survivors.some((one) => one.member === voter && !isAhead(one));
  const isComplete =
    votersOf(config).length > 0 && !survivors.some(isAhead) && hasQuorum(config, isPresent) && isNewest;
  return {
    ...best,
    others,
    committed,
    voters: votersOf(config),
    present: votersOf(config).filter(isPresent),
    isComplete,
    isLost: !isComplete && best.raft.log.lastIndex === 0,
  };
}

interface WithLog {
  readonly raft: Pick<RaftState<unknown>, 'log' | 'commit'>;
}

/** The most up-to-date log that has all entries which are known to be committed. `isNewest` if no other one is more up to date. */
export function chooseLog<Own extends WithLog>(
  replicas: readonly Own[],
): { readonly best: Own; readonly committed: LogIndex; readonly isNewest: boolean } {
  const surest = replicas.reduce((a, b) => (b.raft.commit > a.raft.commit ? b : a));
  const committed = surest.raft.commit;
  // Without a quorum, a log that ends in a later term can still lack a committed entry (Raft figure 8).
  const best = replicas
    .filter(({ raft }) => termAt(raft.log, committed) === termAt(surest.raft.log, committed))
    .reduce((a, b) => (compareLogs(b, a) > 0 ? b : a));
  return { best, committed, isNewest: replicas.every((other) => compareLogs(best, other) >= 0) };
}

function compareLogs({ raft: { log: a } }: WithLog, { raft: { log: b } }: WithLog): number {
  return a.lastTerm - b.lastTerm || a.lastIndex - b.lastIndex;
}

/** Throws if two logs violate Raft's log matching property. This detects folders of different clusters even if they have no cluster ids. */
function checkAgreement(one: Replica, other: Replica): void {
  const [a, b] = [one.raft, other.raft];
  const last = Math.min(a.log.lastIndex, b.log.lastIndex);
  for (let index = Math.max(a.log.baseIndex, b.log.baseIndex) + 1; index <= last; index += 1) {
    const [entry, otherEntry] = [entryAt(a.log, index), entryAt(b.log, index)];
    const agrees =
      entry.term === otherEntry.term
        ? valuesEqual(entry.payload, otherEntry.payload)
        : index > Math.min(a.commit, b.commit);
    if (agrees) continue;
    const evidence = `entry ${index} of partition ${a.group} differs`;
    throw ofTwoClusters(one.survivor.folder, other.survivor.folder, evidence);
  }
}
