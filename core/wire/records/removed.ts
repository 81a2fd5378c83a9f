/** The floors of a partition that has removed dead entries, as snapshots, moves and backups carry them. */

import type { Removed } from '../../partition/dead/removed.js';
import { bool, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { timestamp } from '../schema/values.js';

export const REMOVED = message<Removed>('Removed', {
  firstRevision: unsigned(1),
  firstToken: unsigned(2),
  until: timestamp(3),
  leastToken: optional(unsigned(4)),
  needsLeastToken: optional(bool(5)),
});
