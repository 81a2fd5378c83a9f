/** Outcomes of operations on one key, and of scans. */

import {
  KeyValueCode,
  type KeyValueOutcome,
  type PageItem,
  type PageOutcome,
} from '../../operations/key-value-command.js';
import { keepable, malformed } from '../fields.js';
import type { Codec } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, code, signed, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';
import { timestamp, value } from '../schema/values.js';
import { checkedKey } from '../values.js';

const keyValueCode = code<KeyValueCode>(1, KeyValueCode, 'KeyValueCode');

/** The outcome of an operation on a key, as the replicated state machine gives it. */
export const OUTCOME = hotMessage<Omit<KeyValueOutcome, 'family'>>(
  'Outcome',
  {
    code: keyValueCode,
    /**
     * The new revision; the current one if a condition failed; the tombstone's after a delete; -1 for a key that was never written.
     */
    revision: signed(2),
    value: value(3),
    lastModified: timestamp(4), // Absent where there is none.
    /** When the key expires, by the clock of the leader that set its time to live; absent for never. */
    expires: optional(timestamp(5)),
    revisionFloor: optional(unsigned(6)), // For a restored key: the revision above which its next write begins.
  },
  (reader, { revision }) => {
    if (revision < -1) malformed(reader, `Outcome.revision is ${revision}, below -1`);
  },
);

/** Like `OUTCOME`, for an outcome that stays in memory for a while, and must not keep the whole frame alive. */
export const KEPT_OUTCOME: Codec<KeyValueOutcome> = {
  ...OUTCOME,
  read: (reader) => {
    const outcome = OUTCOME.read(reader);
    return outcome.value === null ? outcome : { ...outcome, value: keepable(outcome.value) };
  },
};

const PAGE_ITEM = hotMessage<PageItem>('PageItem', {
  key: text(1, checkedKey),
  value: value(2),
  revision: unsigned(3),
  lastModified: timestamp(4),
  expires: optional(timestamp(5)), // Absent for never.
});

/** The outcome of a scan. */
export const PAGE = message<PageOutcome>('Page', {
  family: 'page',
  code: keyValueCode,
  items: repeated(2, PAGE_ITEM),
  hasMore: bool(3), // There may be more keys after the last one.
  lastKey: text(4), // The last key that was looked at, which need not be an item.
  at: timestamp(5), // The time that the page shows; absent where nothing was ever changed.
});
