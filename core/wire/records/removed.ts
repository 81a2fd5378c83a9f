/** The floors of a partition that has removed dead entries, as snapshots, moves and backups carry them. */

import type { Removed } from '../../partition/dead/removed.js';
import { unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { timestamp } from '../schema/values.js';

export const REMOVED = message<Removed>('Removed', {
  firstRevision: unsigned(1),
  firstToken: unsigned(2),
  until: timestamp(3),
});
