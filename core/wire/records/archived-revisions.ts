/** Pages of the past: what a state knows of one, and the versions in it. */

import { compareTimestamps } from '../../clock/hybrid-clock.js';
import type { Decoded } from '../../data/decoded.js';
import type { KeyVersion } from '../../operations/entries.js';
import { NEVER_WRITTEN } from '../../partition/key-entry.js';
import type { HistoryPage } from '../../partition/mvcc/archived-revisions.js';
import { decoded, encoded, malformed } from '../fields.js';
import { needed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitUnsigned, orElse } from '../schema/optional.js';
import { part, repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedKey } from '../values.js';
import { KEY_VERSION } from './key-version.js';
import { PAGE_REFERENCE, VALUE_REFERENCE } from './value-reference.js';

interface PageVersions {
  readonly versions: readonly KeyVersion[];
}

/** The versions of a page of archived revisions. */
export const PAGE_VERSIONS = message<PageVersions>(
  'PageVersions',
  {
    versions: repeated(1, KEY_VERSION), // In descending order of revisions.
  },
  (reader, { versions }) => {
    versions.forEach(({ revision }, i) => {
      const newer = versions[i - 1];
      if (newer !== undefined && newer.revision <= revision) {
        malformed(reader, `in PageVersions.versions, ${revision} comes after ${newer.revision}`);
      }
    });
  },
);

export function encodeVersions(versions: readonly KeyVersion[]): Uint8Array {
  return encoded({ versions }, PAGE_VERSIONS.write);
}

/** The versions in the bytes of a page, newest first, or why they cannot be read; never throws. */
export function decodeVersions(bytes: Uint8Array): Decoded<readonly KeyVersion[]> {
  return decoded(bytes, 'a page of the past', (reader) => PAGE_VERSIONS.read(reader).versions);
}

/** Superseded versions of a key for which its KeyEntry has no room. */
export const HISTORY_PAGE = message<HistoryPage>(
  'PastPage',
  {
    key: text(1, checkedKey), // The state has a KeyEntry of it.
    oldest: unsigned(2), // The first and the last of the revisions that it has, both below that of the key.
    newest: unsigned(3),
    /** The revision that its oldest version superseded, below that one; absent where it was the first of all. */
    before: orElse(explicitUnsigned<number>(4), NEVER_WRITTEN),
    since: needed(timestamp(5)), // When its oldest version was written.
    until: timestamp(6), // When its newest version was superseded by one that is kept. Later than `since`.
    versions: part(7, PAGE_REFERENCE), // Its PageVersions. The index is below 2^48 plus StateHead.pages_written.
    values: repeated(8, VALUE_REFERENCE), // The values of those versions that are separated, too.
  },
  (reader, { oldest, newest, before, since, until }) => {
    if (newest < oldest) malformed(reader, `PastPage.newest is ${newest}, below the oldest, ${oldest}`);
    if (before >= oldest) malformed(reader, `PastPage.before is ${before}, but the oldest is ${oldest}`);
    if (compareTimestamps(until, since) <= 0) malformed(reader, 'a PastPage ends before it begins');
  },
);
