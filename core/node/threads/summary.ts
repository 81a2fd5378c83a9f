/**
 * The main thread's summary of a group that is on a worker thread: the Raft state without its entries, and the partition without
 * its contents. The actors of the main thread read it like the group itself, but it may be slightly out of date.
 */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { emptyFifo } from '../../collections/fifo.js';
import { EMPTY_LIST } from '../../collections/list.js';
import { emptyOrderedMap } from '../../collections/ordered-map.js';
import { emptyRadixArray } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { emptyJournal } from '../../actors/background-writer/journal.js';
import { isOutvoted } from '../../actors/damage.js';
import { hasEphemeral, sizeOfGroup } from '../../actors/group-contents.js';
import type { Away } from '../../actors/turn.js';
import { present } from '../../machine/assert.js';
import type { GroupId, LogIndex, Term } from '../../machine/units.js';
import { EMPTY_PARTITION } from '../../partition/partition.js';
import { NO_FOLLOWER_READS, NO_LEASE } from '../../raft/read-state.js';
import { watermarkOf } from '../../watches/cursor.js';
import { spansOf } from '../../watches/ownership.js';
import type { GroupState } from '../state.js';
import { countLiveKeys } from '../../partition/dead/walk.js';

/** A worker's report on a group. `standing`, `owned` and `contents` seldom change, and are undefined while they do not. */
export interface GroupNews {
  readonly group: GroupId;
  readonly commit: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly nextSegment: number;
  readonly applied: LogIndex;
  readonly lastModified: Timestamp;
  readonly digest: number;
  readonly watermark: Timestamp;
  readonly standing: Pick<GroupState, 'raft' | 'silenceCountsFrom' | 'comparison'> | undefined;
  readonly owned: Away['owned'] | undefined;
  /** Sent only once in a heartbeat interval. `bytes` is sent even less often, because it is expensive to estimate. */
  readonly contents: (Pick<Away, 'keys' | 'hasEphemeral'> & Partial<Pick<Away, 'bytes'>>) | undefined;
}

/** A complete report on a group. */
export function allNews(group: GroupState, withBytes: boolean = true): GroupNews {
  const size = withBytes ? sizeOfGroup(group) : { keys: countLiveKeys(group.partition) };
  const contents = { ...size, hasEphemeral: hasEphemeral(group) };
  return newsWith(group, standingOf(group), spansOf(group.partition), contents);
}

/** A report of the changes in a turn; undefined if the main thread needs none of them at once. */
export function newsSince(before: GroupState, group: GroupState): GroupNews | undefined {
  const { raft, partition, journal } = group;
  const { raft: old } = before;
  const isSame =
    raft.term === old.term &&
    raft.vote === old.vote &&
    raft.role === old.role &&
    raft.leader === old.leader &&
    raft.termStart === old.termStart &&
    raft.configs === old.configs &&
    raft.snapshot === old.snapshot &&
    raft.transfer === old.transfer &&
    raft.leftOutAt === old.leftOutAt &&
    group.silenceCountsFrom === before.silenceCountsFrom &&
    isOutvoted(group) === isOutvoted(before);
  const hasMoved =
    raft.log !== old.log ||
    raft.commit !== old.commit ||
    partition !== before.partition ||
    journal !== before.journal;
  if (isSame && !hasMoved) return undefined;
  const ownsSame = partition.ownership?.ranges === before.partition.ownership?.ranges;
  return newsWith(
    group,
    isSame ? undefined : standingOf(group),
    ownsSame ? undefined : spansOf(partition),
    undefined,
  );
}

function newsWith(
  { raft, partition, journal }: GroupState,
  standing: GroupNews['standing'],
  owned: GroupNews['owned'],
  contents: GroupNews['contents'],
): GroupNews {
  return {
    group: raft.group,
    commit: raft.commit,
    lastIndex: raft.log.lastIndex,
    lastTerm: raft.log.lastTerm,
    nextSegment: journal.nextSegment,
    applied: partition.applied,
    lastModified: partition.lastModified,
    digest: partition.digest,
    watermark: watermarkOf(partition),
    standing,
    owned,
    contents,
  };
}

function standingOf({ raft, silenceCountsFrom, comparison }: GroupState): NonNullable<GroupNews['standing']> {
  const { log, snapshot } = raft;
  return {
    raft: withFields(raft, {
      log: withFields(log, { entries: emptyRadixArray<never>() }),
      snapshot: snapshot && withFields(snapshot, { state: EMPTY_PARTITION }),
      unsynced: emptyFifo<never>(),
      readRounds: emptyFifo<never>(),
      earlyReads: EMPTY_LIST,
      earlyAsks: EMPTY_LIST,
      lease: NO_LEASE,
      followerReads: NO_FOLLOWER_READS,
    }),
    silenceCountsFrom,
    ...(comparison?.outvotedAt !== undefined && { comparison }),
  };
}

/**
 * Updates the main thread's summary of a group from a report of the worker `thread`. If there is no summary yet (`known`), the
 * report must come from `allNews`.
 */
export function summaryWith(known: GroupState | undefined, thread: number, news: GroupNews): GroupState {
  const { group, commit, lastIndex, lastTerm, nextSegment, applied, lastModified, digest, watermark } = news;
  const missing = (): string => `the main thread has no summary of group ${group}`;
  const { raft, silenceCountsFrom, comparison } = present(news.standing ?? known, missing);
  const { keys, hasEphemeral: isKept } = present(news.contents ?? known?.away, missing);
  const bytes = present(news.contents?.bytes ?? known?.away?.bytes, missing);
  const owned = present(news.owned ?? known?.away?.owned, missing);
  return {
    raft: withFields(raft, { commit, log: withFields(raft.log, { lastIndex, lastTerm }) }),
    partition: withFields(EMPTY_PARTITION, { applied, lastModified, digest }),
    waiting: emptyRadixArray(),
    proposed: emptyOrderedMap(),
    ledIn: undefined,
    alarmAt: undefined,
    silenceCountsFrom,
    keyBytes: 0,
    paging: undefined,
    journal: withFields(emptyJournal(group), { nextSegment }),
    keyValues: undefined,
    locks: undefined,
    sequences: undefined,
    resolver: undefined,
    away: { thread, keys, bytes, hasEphemeral: isKept, watermark, owned },
    ...(comparison && { comparison }),
  };
}
