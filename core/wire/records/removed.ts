/**
 * What a partition remembers of the deleted or expired keys and locks whose entries it has removed, as snapshots, moves and
 * backups carry it.
 */

import type { RemovalTime, Removed } from '../../operations/entries.js';
import { bool, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';

/** The latest time at which a removed key with this prefix was deleted or expired. The longest matching prefix counts. */
const REMOVAL_TIME = message<RemovalTime>('RemovalTime', {
  prefix: text(1),
  until: timestamp(2),
  isPolicy: optional(bool(3)),
});

/** What a partition remembers of the entries that it has removed, so that revisions and fencing tokens never repeat. */
export const REMOVED = message<Removed>('Removed', {
  firstRevision: unsigned(1), // The first revision of a key without an entry, and the first fencing token of a lock without one.
  firstToken: unsigned(2),
  until: timestamp(3), // The latest time at which a removed key was deleted or expired; absent for none.
  /**
   * After a restore or a recovery: the lowest fencing token that a lock may get, and whether that token must still be
   * derived from the time.
   */
  leastToken: optional(unsigned(4)),
  needsLeastToken: optional(bool(5)),
  byPrefix: optional(repeated(6, REMOVAL_TIME)), // In ascending order. Without any, `until` counts for all keys.
  leastRevision: optional(unsigned(7)), // After a restore or a recovery: the lowest revision that a write may give.
});
