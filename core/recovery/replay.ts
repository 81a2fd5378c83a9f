/** Applying a surviving log to its snapshot, as a node would, and noting what the partition knows of each transaction (`sightings.ts`). */

import { valueKey } from '../actors/background-writer/value-records.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import { PageFault, type Page } from '../collections/tree-node.js';
import type { KeySpan } from '../keys/key-span.js';
import { assert } from '../machine/assert.js';
import { logIndex, type GroupId, type LogIndex } from '../machine/units.js';
import type { Stored } from '../messages/disk.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type Operation,
  type Outcome,
  type RequestId,
} from '../operations/command.js';
import type { ValueReference } from '../operations/entries.js';
import { NOTHING_SEPARATED, type Separated } from '../partition/contents.js';
import { missingForEntry } from '../partition/paging/footprint.js';
import { takeStalePages } from '../partition/paging/paged-maps.js';
import { applyEntry, applyNothing, EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { META_GROUP } from '../placement/roster.js';
import { entryAt } from '../raft/log.js';
import type { FullTuning } from '../settings/tuning.js';
import { decodeEntry } from '../wire/operations/command.js';
import { encodeVersions } from '../wire/records/archived-revisions.js';
import { isRecordOf, newRecords } from '../wire/records/history-records.js';
import { withPageLoaded } from '../wire/records/leaf-pages.js';
import { RETRY_CODEC } from '../wire/records/retry-blocks.js';
import type { BestLog } from './best-log.js';
import { noteOperation, sightingsIn, type Sightings } from './sightings.js';
import { damaged, RecoveryRefused, type Folder } from './survivors.js';
import { operationsIn } from '../operations/joined-writes.js';
import { namedIn, soleOperationOf, type LogEntry } from '../operations/log-entry.js';
import { entryOf } from '../operations/stored-forms.js';

/**
 * The settings with which a log is applied. From cluster version 10 on, the log sets its own `retryWindow` and `hotRevisions`
 * (`partition/parameters.ts`). For earlier entries, `retryWindow` must be that of the old cluster.
 */
export type ReplayTuning = Pick<FullTuning, 'retryWindow' | 'separateValuesFrom' | 'hotRevisions'>;

export interface ColdRead {
  readonly folder: Folder;
  readonly key: string;
}

/** Work that needs records from the disk (separated values and pages). It yields each read, and its caller resumes it with the record. */
export type Reading<Result> = Generator<ColdRead, Result, Stored | undefined>;

/** A partition that is being rebuilt. */
export interface Replayed {
  /** The group of the log, unless the recovery has made this partition from a range of another one. */
  readonly group: GroupId;
  readonly log: BestLog;
  readonly tuning: ReplayTuning;
  /** The last entry of the log that was applied. */
  readonly through: LogIndex;
  /** The entry that cannot be applied, with the error. `brokenEntryOf` checks whether the other replicas stop there too. */
  readonly broken?: { readonly index: LogIndex; readonly cause: string };
  state: PartitionState;
  /** The time of the newest change that is applied and known to be committed. */
  certainUntil: Timestamp;
  /** Separated values and archived revisions that were made after the snapshot, by their numbers. */
  readonly written: Map<number, Uint8Array>;
  /** Every transaction that the snapshot or the log mentions, also those that the state has forgotten since. */
  readonly sightings: Sightings;
  /** The ranges that the log gives away, each with the last state that had it. */
  readonly ceded: { readonly span: KeySpan; readonly move: number; readonly state: PartitionState }[];
}

/**
 * Applies a log to its snapshot, up to the entry `through`. It ends before an entry that cannot be applied.
 *
 * @throws RecoveryRefused for a folder that is damaged.
 */
export function* replay(log: BestLog, through: LogIndex, tuning: ReplayTuning): Reading<Replayed> {
  const { raft } = log;
  const state = raft.snapshot?.state ?? EMPTY_PARTITION;
  const partition: Replayed = {
    group: raft.group,
    log,
    tuning,
    through,
    state,
    certainUntil: state.lastModified,
    written: new Map(),
    sightings: sightingsIn(state),
    ceded: [],
  };

  for (let index = logIndex(state.applied + 1); index <= through; index = logIndex(index + 1)) {
    try {
      yield* applyStored(partition, index);
    } catch (error) {
      if (error instanceof RecoveryRefused) throw error;
      // The entry may have been applied in part, so the log is applied again without it.
      const before = yield* replay(log, logIndex(index - 1), tuning);
      return { ...before, broken: { index, cause: error instanceof Error ? error.message : String(error) } };
    }
  }
  return partition;
}

function* applyStored(partition: Replayed, index: LogIndex): Reading<void> {
  const { log, tuning, state: before } = partition;
  const { payload } = entryAt(log.raft.log, index);
  if (payload.length === 0) {
    partition.state = applyNothing(before, index, tuning.retryWindow);
    return;
  }
  const entry = decodeEntry(payload);
  assert(entry.ok, () => `it cannot be read: ${entry.ok ? '' : entry.reason}`);
  yield* applyNext(partition, entry.value);
  if (index <= log.committed) partition.certainUntil = partition.state.lastModified;
  for (const operation of operationsIn(namedIn(entry.value)))
    noteOperation(partition.sightings, { before, state: partition.state }, operation);
  const { ranges, transfer } = partition.state.ownership ?? {};
  if (transfer?.phase === 'ceded' && ranges !== before.ownership?.ranges)
    partition.ceded.push({ span: transfer.span, move: transfer.move, state: before });
}

/**
 * Applies an operation of the recovery itself as the partition's next entry.
 *
 * @param at the entry's timestamp; by default the partition's current time.
 */
export function applyOwn(partition: Replayed, operation: Operation, at?: Timestamp): Reading<Outcome> {
  const { applied, lastModified } = partition.state;
  const requestId = `${OWN_REQUEST_ID_PREFIX}recovery-${applied}` as RequestId;
  return applyNext(
    partition,
    entryOf({ requestId, basis: applied, stampedAt: at ?? lastModified, operation }),
  );
}

function applyNext(partition: Replayed, entry: LogEntry): Reading<Outcome> {
  return withPages(partition, () => tryToApply(partition, entry));
}

/** Repeats the work until the partition's state has all pages that it needs. */
export function* withPages<Result>(partition: Replayed, work: () => Result): Reading<Result> {
  for (;;) {
    let page: Page;
    try {
      return work();
    } catch (error) {
      if (!(error instanceof PageFault)) throw error;
      ({ page } = error);
    }
    const bytes = yield* readReference(partition, page);
    partition.state = withPageLoaded(partition.state, { page, bytes }, 0).contents;
  }
}

/**
 * Applies one entry to the partition.
 *
 * @throws PageFault if a page must be loaded first; nothing has changed then.
 */
function tryToApply(partition: Replayed, entry: LogEntry): Outcome {
  const { state, tuning, written } = partition;
  const [missing] = missingForEntry(state, entry);
  if (missing !== undefined) throw new PageFault(missing);
  const index = logIndex(state.applied + 1);
  const applied = applyEntry(state, index, entry, tuning.retryWindow, keptApart(partition));
  partition.state = takeStalePages(applied.state).contents;
  for (const { pages } of entry.type === 'Operations' ? (applied.executed ?? []) : [applied])
    for (const record of pages === undefined ? [] : newRecords(pages))
      written.set(record.index, record.bytes);
  const operation = soleOperationOf(entry);
  if (
    operation?.type === 'Set' &&
    operation.value !== null &&
    operation.value.length >= tuning.separateValuesFrom
  )
    written.set(index, operation.value);
  return applied.outcome;
}

function keptApart({ log, tuning: { separateValuesFrom, hotRevisions } }: Replayed): Separated {
  if (log.raft.group === META_GROUP) return NOTHING_SEPARATED;
  return { separateFrom: separateValuesFrom, encodeVersions, hotRevisions, retryCodec: RETRY_CODEC };
}

/**
 * The bytes of a value or page to which the state refers.
 *
 * @throws RecoveryRefused if they are missing or changed.
 */
export function* readReference({ log, written }: Replayed, reference: ValueReference): Reading<Uint8Array> {
  const made = written.get(reference.index);
  if (made !== undefined) return made;
  const { folder, groups } = log.survivor;
  const { group } = log.raft;
  const key = valueKey(group, groups.get(group)?.generation ?? 0, reference.index);
  const record = yield { folder, key };
  if (record?.type === 'Value' && isRecordOf(reference, record.bytes)) return record.bytes;
  throw damaged(
    folder.name,
    `the record "${key}" ${record === undefined ? 'is missing' : 'has other contents'}`,
  );
}
