/** Turns the write intents of a transaction into versions of their keys, all with the commit time. */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { assert, present } from '../../machine/assert.js';
import type { LogIndex, Revision } from '../../machine/units.js';
import type { Command } from '../../operations/command.js';
import type { KeyEntry } from '../../operations/entries.js';
import type { StagedWrite } from '../../operations/transaction-command.js';
import { withChanges, type Contents, type Separated } from '../contents.js';
import { beforeExtension } from '../earlier-expiries.js';
import { firstVersion, FOR_EVER, lifetime, pageOf, superseding, type NewVersion } from '../keys.js';
import { withPage, type HistoryChange, type WrittenPage } from '../mvcc/archived-revisions.js';
import { isLive } from '../mvcc/key-history.js';

export interface Publication {
  /** The index of the entry that publishes, from which times to live count, and its command. */
  readonly index: LogIndex;
  readonly command: Command;
  /** The time of all versions. */
  readonly at: Timestamp;
  /** None of the keys was changed after this time, nor at it. */
  readonly unchangedSince: Timestamp;
  readonly apart: Separated;
}

export interface Published {
  readonly contents: Contents;
  /** The pages of archived revisions to write; absent for none. */
  readonly pages?: HistoryChange;
  /** The new revision of each written key, in the order of the writes. */
  readonly revisions: readonly Revision[];
}

/** Values stay in the state, whatever their size. */
export function publish(
  contents: Contents,
  writes: readonly StagedWrite[],
  publication: Publication,
): Published {
  const { apart } = publication;
  let { keys, past } = contents;
  const written: WrittenPage[] = [];
  const revisions: Revision[] = [];
  for (const write of writes) {
    const { key } = write;
    const current = mapGet(keys, key);
    checkUnchanged(key, current, publication.unchangedSince);
    const { entry, paged } = newVersion(contents, current, write, publication);
    keys = mapSet(keys, key, entry);
    revisions.push(entry.revision);
    if (paged === undefined) continue;
    const page = pageOf(past, key, entry, paged, apart);
    past = withPage(past, page);
    written.push(page);
  }
  const after = withChanges(contents, keys, contents.transactions, contents.lastModified);
  if (past === undefined || written.length === 0) return { contents: after, revisions };
  return { contents: { ...after, past }, revisions, pages: { written, removed: [] } };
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
): NewVersion {
  switch (write.type) {
    case 'Set': {
      const { value, revisions, noRevision, expiresMs } = write;
      const fresh = { value, lastModified: at, revisions };
      const life = lifetime(index, command, expiresMs);
      if (current === undefined) return firstVersion(contents, fresh, life, apart);
      return superseding(current, noRevision !== true, fresh, life, apart);
    }
    case 'Delete': {
      const fresh = { value: null, lastModified: at, deleted: true, revisions: write.revisions };
      if (current === undefined) return firstVersion(contents, fresh, FOR_EVER, apart);
      return superseding(current, true, fresh, FOR_EVER, apart);
    }
    case 'Extend': {
      const entry = present(
        current,
        () => `a transaction extends the key "${write.key}", which was never written`,
      );
      assert(isLive(entry), () => `a transaction extends the key "${write.key}", which does not exist`);
      const before = command.keepsExpiry ? beforeExtension(entry, at.wall) : entry;
      return { entry: { ...before, ...lifetime(index, command, write.expiresMs) }, paged: undefined };
    }
  }
}
