/** One version of a key. */

import type { EarlierExpiry, KeptValue, KeyVersion } from '../../operations/entries.js';
import { MAX_EARLIER_EXPIRIES } from '../../partition/earlier-expiries.js';
import { isReference } from '../../partition/value-reference.js';
import { keepable, malformed, type Reader } from '../fields.js';
import type { Codec, Field } from '../schema/field.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, called, needed, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional, writtenIf } from '../schema/optional.js';
import { optionalPart, repeated } from '../schema/parts.js';
import { timestamp, value } from '../schema/values.js';
import { checkedExpiry } from '../values.js';
import { VALUE_REFERENCE } from './value-reference.js';

/** An expiry that an extension has replaced. */
const EARLIER_EXPIRY = message<EarlierExpiry>('EarlierExpiry', {
  untilMs: unsigned(1), // The wall time of the extension.
  expires: timestamp(2), // When the key was to expire, and its time to live, as in KeyEntry.
  expiresMs: unsigned(3, (reader, ms, what) => (ms === 0 ? 0 : checkedExpiry(reader, ms, what))),
});

/** The bytes of a value in one field, or the reference to a separated value in another. */
export function bytesOrReference(number: number, referenceNumber: number): Field<KeptValue> {
  const own = value(number);
  const reference = called('*_apart', optionalPart(referenceNumber, VALUE_REFERENCE));
  return {
    readings: [...own.readings, ...reference.readings],
    writings: [
      ...writtenIf((kept: KeptValue) => !isReference(kept), own),
      ...writtenIf(isReference, reference),
    ],
    initial: null,
  };
}

export const isStripped = optional(bool<true>(20)); // Retention has removed the value after its expiry, or a write without history has replaced it.
/** The expiries that extensions have replaced, oldest first: the first expiry and the newest three. */
export const earlierExpiries = optional(repeated(21, EARLIER_EXPIRY));

/** An earlier value of a key, or its absence. */
export const VERSION_WITH_VIEW = hotMessage<KeyVersion>(
  'KeyVersion',
  {
    value: bytesOrReference(1, 7), // A separated value is in `value_apart`.
    revision: unsigned(2),
    deleted: bool(3), // True for a tombstone, which has no value.
    lastModified: needed(timestamp(4)),
    expires: timestamp(5), // When the version was to expire, and when it did, as in KeyEntry.
    lapsedAt: timestamp(6),
    revisions: optional(unsigned(8)), // How much this version raised the revision, if by 2 or more, as in KeyEntry.
    isStripped,
    earlierExpiries,
  },
  (reader, version) => checkVersion(reader, version, 'KeyVersion'),
);

export const KEY_VERSION: Codec<KeyVersion> = {
  ...VERSION_WITH_VIEW,
  read: (reader) => keepValue(VERSION_WITH_VIEW.read(reader)),
};

/**
 * Copies the version's value if it would keep a much larger buffer in memory. The version was just decoded and is changed in
 * place, because copying it would cost more than decoding it.
 */
export function keepValue<V extends { value: KeptValue }>(version: V): V {
  if (version.value !== null && !isReference(version.value)) version.value = keepable(version.value);
  return version;
}

export function checkVersion(
  reader: Reader,
  { deleted, value, revision, revisions, isStripped, earlierExpiries }: KeyVersion,
  what: string,
): void {
  if ((earlierExpiries?.length ?? 0) > MAX_EARLIER_EXPIRIES)
    malformed(reader, `${what}.earlier_expiries has too many`);
  if (isStripped && value !== null) malformed(reader, `a ${what} is stripped, but has a value`);
  if (revisions !== undefined && (revisions < 2 || revisions > revision + 1)) {
    malformed(reader, `${what}.revisions is ${revisions}, but its revision is ${revision}`);
  }
  if (deleted && value !== null) malformed(reader, `a ${what} is deleted, but has a value`);
}
