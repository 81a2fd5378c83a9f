/** Turns the write intents of a transaction into versions of their keys, all with the commit time. */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { assert, present } from '../../machine/assert.js';
import type { LogIndex, Revision } from '../../machine/units.js';
import type { HandledFields } from '../../operations/handled-fields.js';
import type { Stamped } from '../../operations/log-entry.js';
import type { KeyEntry } from '../../operations/entries.js';
import type { StagedWrite } from '../../operations/transaction-command.js';
import { withChanges, type Contents, type Separated } from '../contents.js';
import { firstRevisionOf, revisionFloorOf } from '../dead/removed.js';
import { extendedEntry, firstVersion, FOR_EVER, lifetime, superseding } from '../keys.js';
import type { HistoryChange } from '../mvcc/archived-revisions.js';
import { archiveVersions, closeArchive, openArchive, type NewVersion } from '../mvcc/archiving.js';
import { isLive } from '../mvcc/key-history.js';

export interface Publication {
  /** The times to live of the writes count from this log index, and from the timestamp of this command. */
  readonly index: LogIndex;
  readonly command: Stamped;
  /** The time of all versions. */
  readonly at: Timestamp;
  /** None of the keys was changed after this time, nor at it. */
  readonly unchangedSince: Timestamp;
  readonly apart: Separated;
  /** The result of `promiseRevisions` when the writes were prepared; undefined or empty if nothing was promised. */
  readonly promised: readonly Revision[] | undefined;
}

export interface Published {
  readonly contents: Contents;
  /** The pages of archived revisions to write; absent for none. */
  readonly pages?: HistoryChange;
  /** The new revision of each written key, in the order of the writes. */
  readonly revisions: readonly Revision[];
}

/** Applies the writes of a committed transaction to their keys. Their values are never stored separately, whatever their size. */
export function publish(
  contents: Contents,
  writes: readonly StagedWrite[],
  publication: Publication,
): Published {
  const { apart } = publication;
  let { keys } = contents;
  const archive = openArchive(contents);
  const revisions: Revision[] = [];
  for (const write of writes) {
    const { key } = write;
    const current = mapGet(keys, key);
    checkUnchanged(key, current, publication.unchangedSince);
    const promised = publication.promised?.[revisions.length];
    const version = newVersion(contents, current, write, publication, promised);
    const entry = archiveVersions(archive, key, version, apart);
    assert(
      promised === undefined || promised === entry.revision,
      () => `the key "${key}" gets revision ${entry.revision}, but ${promised} was promised`,
    );
    keys = mapSet(keys, key, entry);
    revisions.push(entry.revision);
  }
  const after = withChanges(contents, keys, contents.transactions, contents.lastModified);
  const pages = closeArchive(archive, after);
  return pages === undefined ? { contents: after, revisions } : { contents: after, revisions, pages };
}

/** The revisions that the writes will get. A new key keeps its promise even if other keys are removed meanwhile. */
export function promiseRevisions(contents: Contents, writes: readonly StagedWrite[]): readonly Revision[] {
  return writes.map((write) => {
    const known = mapGet(contents.keys, write.key)?.revision ?? firstRevisionOf(contents) - 1;
    return (write.type === 'Extend' ? known : revisionFloorOf(contents, known) + write.revisions) as Revision;
  });
}

function checkUnchanged(key: string, current: KeyEntry | undefined, since: Timestamp): void {
  if (current === undefined) return;
  const { lastModified, lapsedAt } = current;
  assert(
    compareTimestamps(lastModified, since) < 0 && compareTimestamps(lapsedAt, since) < 0,
    () => `the key "${key}" was changed although a transaction had an intent on it`,
  );
}

function newVersion(
  contents: Contents,
  current: KeyEntry | undefined,
  write: StagedWrite,
  { index, command, at, apart }: Publication,
  promised: Revision | undefined,
): NewVersion {
  const first =
    promised === undefined || write.type === 'Extend' ? undefined : promised + 1 - write.revisions;
  switch (write.type) {
    case 'Set': {
      const { value, revisions, noRevision, expiresMs } = write;
      const fresh = { value, lastModified: at, revisions };
      const life = lifetime(index, command, expiresMs);
      if (current === undefined) return firstVersion(contents, fresh, life, apart, first);
      return superseding(contents, current, noRevision !== true, fresh, life, apart);
    }
    case 'Delete': {
      const fresh = { value: null, lastModified: at, deleted: true, revisions: write.revisions };
      if (current === undefined) return firstVersion(contents, fresh, FOR_EVER, apart, first);
      return superseding(contents, current, true, fresh, FOR_EVER, apart);
    }
    case 'Extend': {
      const entry = present(
        current,
        () => `a transaction extends the key "${write.key}", which was never written`,
      );
      assert(isLive(entry), () => `a transaction extends the key "${write.key}", which does not exist`);
      return {
        entry: extendedEntry(entry, index, command, write.expiresMs, at),
        paged: undefined,
        openPage: entry.openPage,
      };
    }
  }
}

/** A new field takes effect here. */
export type Handled = HandledFields<
  StagedWrite,
  {
    Set: 'key' | 'value' | 'revisions' | 'noRevision' | 'expiresMs';
    Delete: 'key' | 'revisions';
    Extend: 'key' | 'expiresMs';
  }
>;
