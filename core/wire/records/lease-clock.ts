/** The lease clock of a partition, as part of the head of its state. */

import type { LeaseClock, Mark } from '../../partition/lease-clock.js';
import { malformed, positive } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { repeated } from '../schema/parts.js';

const MARK = message<Mark>('LeaseMark', { index: unsigned(1, positive), atMs: unsigned(2) });

export const LEASE_CLOCK: Codec<LeaseClock> = message<LeaseClock>(
  'LeaseClock',
  { nowMs: unsigned(1), marks: repeated(2, MARK) },
  (reader, { marks }) => {
    if (marks.some(({ index }, i) => index <= (marks[i - 1]?.index ?? 0)))
      malformed(reader, 'LeaseClock.marks are not in ascending order');
  },
);
