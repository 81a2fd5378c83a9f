/** The records that make up most of a partition's state: keys with their history, and retry records. */

import { answersIn } from '../../operations/joined-writes.js';
import type { Outcome } from '../../operations/command.js';
import type { KeyEntry, KeyVersion } from '../../operations/entries.js';
import type { PageOutcome } from '../../operations/key-value-command.js';
import type { RangeOutcome } from '../../operations/range-command.js';
import type { NamedWrite, RetryRecord } from '../../partition/retry-blocks.js';
import { malformed, positive, type Reader } from '../fields.js';
import { HOLD_OUTCOME } from '../operations/hold-operations.js';
import { LOCK_OUTCOME } from '../operations/lock-operations.js';
import { KEPT_OUTCOME } from '../operations/outcomes.js';
import { TRANSACTION_OUTCOME } from '../operations/transaction-outcomes.js';
import type { Codec } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, declared, needed, text, unsigned } from '../schema/kinds.js';
import { within } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { explicitUnsigned, optional, writtenIf } from '../schema/optional.js';
import { optionalPart, repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkArmed, checkedKey, checkedRequestId } from '../values.js';
import { OPEN_PAGE } from './archived-revisions.js';
import {
  bytesOrReference,
  checkVersion,
  earlierExpiries,
  isStripped,
  keepValue,
  VERSION_WITH_VIEW,
} from './key-version.js';
import { SEQUENCE_OUTCOME } from './sequence-records.js';

export interface NamedEntry {
  readonly key: string;
  readonly entry: KeyEntry;
}

/** Shared by all keys without a history, to save memory. */
const NO_HISTORY: readonly KeyVersion[] = [];

// The properties have the order in which a write makes them, so that all entries have one shape in the engine.
/** A key, as it was last written. */
export const KEY_ENTRY_WITH_VIEWS = hotMessage<NamedEntry>(
  'KeyEntry',
  {
    key: text(1, checkedKey),
    entry: within<KeyEntry>({
      value: bytesOrReference(2, 12), // A separated value is in `value_apart`.
      revision: unsigned(3), // How often the key was written, less one; counts on through delete and re-creation.
      deleted: bool(4), // True for a tombstone, which has no value: the key is absent, but its revision is not forgotten.
      lastModified: needed(timestamp(5)),
      expires: timestamp(6), // When it expires, by the clock that set its time to live; absent for never.
      lapsedAt: timestamp(7), // When it expired; absent while it lives.
      /** The time to live, and the index of the log entry from which it counts: both or neither. A deleted or expired key has neither. */
      expiresMs: unsigned(8),
      armedAt: unsigned(9),
      /** Superseded versions, in descending order of revisions, each below that of the key. */
      history: {
        ...repeated(10, VERSION_WITH_VIEW),
        value: (_, found?: KeyVersion[]) => found ?? NO_HISTORY,
      },
      forgotten: explicitUnsigned(11), // The newest revision that the history dropped because of its limits.
      /**
       * How much this version raised the revision, if by 2 or more, as when a transaction wrote the key several times. At most
       * `revision` + 1.
       */
      revisions: optional(unsigned(13)),
      isStripped, // The key has expired, and retention has removed its value.
      earlierExpiries, // The expiries that extensions have replaced, oldest first: the first expiry and the newest three.
      extendedAt: optional(timestamp(25)), // When its time to live was last replaced. From cluster version 9 on.
      isUndated: optional(bool(26)), // Only its time to live ends it, and not `expires`. From cluster version 9 on.
      openPage: optionalPart(14, OPEN_PAGE), // The newest archived versions. Their revisions are below those of `history`.
    }),
  },
  checkEntry,
);

/** Like `KEY_ENTRY_WITH_VIEWS`, but decoded values do not keep a much larger buffer in memory. */
export const KEY_ENTRY: Codec<NamedEntry> = {
  ...KEY_ENTRY_WITH_VIEWS,
  read: (reader) => {
    const named = KEY_ENTRY_WITH_VIEWS.read(reader);
    keepValue(named.entry).history.forEach(keepValue);
    return named;
  },
};

function checkEntry(reader: Reader, { entry }: NamedEntry): void {
  checkVersion(reader, entry, 'KeyEntry');
  checkArmed(reader, entry.expiresMs, entry.armedAt, 'KeyEntry');
  if (entry.expiresMs > 0 && (entry.deleted || entry.lapsedAt.node !== 0))
    malformed(reader, 'a KeyEntry is over, but has a time to live');
  let newer = entry.revision;
  for (const { revision } of entry.history) {
    if (revision >= newer) malformed(reader, `in KeyEntry.history, ${revision} comes after ${newer}`);
    newer = revision;
  }
  if (entry.openPage !== undefined && entry.openPage.newest >= newer)
    malformed(reader, `KeyEntry.open_page has revision ${entry.openPage.newest}, but comes after ${newer}`);
}

const REMEMBERED = oneOf<Exclude<Outcome, PageOutcome | RangeOutcome>>(
  {
    key: [4, KEPT_OUTCOME, 'outcome'],
    lock: [5, LOCK_OUTCOME],
    sequence: [6, SEQUENCE_OUTCOME],
    transaction: [7, TRANSACTION_OUTCOME],
    hold: [50, HOLD_OUTCOME],
  },
  'RetryRecord holds no outcome that this version knows',
);

/** A write in a batch that was executed, and has a request id from a client. */
const NAMED_WRITE = hotMessage<NamedWrite>('NamedWrite', {
  requestId: text(1, checkedRequestId),
  operation: text(2),
  place: unsigned(3), // The index of its answer in the outcome of the batch, from 0.
});

function checkNamed(reader: Reader, { outcome, named = [] }: RetryRecord): void {
  const answers = answersIn(outcome)?.length ?? 0;
  if (named.some(({ place }) => place >= answers))
    malformed(reader, `a NamedWrite has no place among the ${answers} answers of its RetryRecord`);
}

/** A request that was applied, and its outcome. */
export const RETRY_RECORD = hotMessage<RetryRecord>(
  'RetryRecord',
  {
    requestId: text(1, checkedRequestId),
    index: unsigned(2, positive), // Where in the log it was applied.
    operation: text(3), // Detects another operation that was given the same id by mistake.
    /** Outcomes of reads are not stored. */
    outcome: {
      ...declared({ oneof: 'result' }, REMEMBERED),
      writings: writtenIf(({ family }: Outcome) => family !== 'page' && family !== 'range', REMEMBERED),
    },
    named: optional(repeated(60, NAMED_WRITE)),
  },
  checkNamed,
);
