/** Pages of the past: what a state knows of one, and the versions in it. */

import { compareTimestamps } from '../../clock/hybrid-clock.js';
import { NEVER_WRITTEN, type KeyVersion } from '../../partition/key-entry.js';
import type { HistoryPage } from '../../partition/mvcc/archived-revisions.js';
import type { Decoded } from '../../data/decoded.js';
import { decoded, encoded, malformed } from '../fields.js';
import { needed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitUnsigned, orElse } from '../schema/optional.js';
import { part, repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { KEY_VERSION } from './state-records.js';
import { PAGE_REFERENCE, VALUE_REFERENCE } from './value-reference.js';
import { checkedKey } from '../values.js';

interface PageVersions {
  readonly versions: readonly KeyVersion[];
}

const PAGE_VERSIONS = message<PageVersions>(
  'PageVersions',
  { versions: repeated(1, KEY_VERSION) },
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

export const HISTORY_PAGE = message<HistoryPage>(
  'PastPage',
  {
    key: text(1, checkedKey),
    oldest: unsigned(2),
    newest: unsigned(3),
    before: orElse(explicitUnsigned<number>(4), NEVER_WRITTEN),
    since: needed(timestamp(5)),
    until: timestamp(6),
    versions: part(7, PAGE_REFERENCE),
    values: repeated(8, VALUE_REFERENCE),
  },
  (reader, { oldest, newest, before, since, until }) => {
    if (newest < oldest) malformed(reader, `PastPage.newest is ${newest}, below the oldest, ${oldest}`);
    if (before >= oldest) malformed(reader, `PastPage.before is ${before}, but the oldest is ${oldest}`);
    if (compareTimestamps(until, since) <= 0) malformed(reader, 'a PastPage ends before it begins');
  },
);
