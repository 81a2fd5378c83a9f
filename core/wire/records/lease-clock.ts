/** The lease clock of a partition, as part of the head of its state. */

import type { LeaseClock, Mark } from '../../partition/lease-clock.js';
import { malformed, positive } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';

/** All entries up to this index were committed when the lease clock had this reading. */
const MARK = message<Mark>('LeaseMark', { index: unsigned(1, positive), atMs: unsigned(2) });

/** A lower bound of the time that has passed in a partition. */
export const LEASE_CLOCK: Codec<LeaseClock> = message<LeaseClock>(
  'LeaseClock',
  {
    nowMs: unsigned(1), // The clock's value in milliseconds, as the newest Tick set it.
    marks: repeated(2, MARK), // In ascending order of their indexes.
    locksFromMs: optional(unsigned(3)), // After a restore or a recovery: no lock is granted before this value.
  },
  (reader, { marks }) => {
    if (marks.some(({ index }, i) => index <= (marks[i - 1]?.index ?? 0)))
      malformed(reader, 'LeaseClock.marks are not in ascending order');
  },
);
