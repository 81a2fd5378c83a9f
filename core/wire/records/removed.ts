/** The floors of a partition that has removed dead entries, as snapshots, moves and backups carry them. */

import type { Removed } from '../../operations/entries.js';
import { bool, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { timestamp } from '../schema/values.js';

/** What a partition remembers of the entries that it has removed. */
export const REMOVED = message<Removed>('Removed', {
  firstRevision: unsigned(1), // Where a key and a lock without an entry begin.
  firstToken: unsigned(2),
  until: timestamp(3), // When the last of the removed keys died; absent for none.
  /** After a restore or a recovery: no grant has a lower token; and whether the next grant takes this floor from its clock. */
  leastToken: optional(unsigned(4)),
  needsLeastToken: optional(bool(5)),
});
