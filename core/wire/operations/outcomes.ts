/**
 * Outcomes of operations on keys: of one, and of a page.
 *
 * Which field of the message around it an outcome is says what family it is of; see `Executed` and `RetryRecord`.
 */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import type { Revision } from '../../machine/units.js';
import {
  KeyValueCode,
  type KeyValueOutcome,
  type PageItem,
  type PageOutcome,
  type Value,
} from '../../operations/command.js';
import {
  keepable,
  malformed,
  readSigned,
  readText,
  readUnsigned,
  skipField,
  writeOptionalBytes,
  writeSigned,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import type { Codec } from '../schema/field.js';
import { bool, known, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { checkedKey, readTimestamp, readValue, writeTimestamp } from '../values.js';

function writeOutcome(writer: Writer, outcome: KeyValueOutcome): void {
  writeUnsigned(writer, 8, outcome.code);
  writeSigned(writer, 16, outcome.revision);
  writeOptionalBytes(writer, 26, outcome.value);
  writeTimestamp(writer, 34, outcome.lastModified);
  if (outcome.expires !== undefined) writeTimestamp(writer, 42, outcome.expires);
}

const checkedCode = known(KeyValueCode);

function readOutcome(reader: Reader): KeyValueOutcome {
  let code = 0;
  let revision = 0;
  let value: Value = null;
  let lastModified = ZERO_TIMESTAMP;
  let expires = ZERO_TIMESTAMP;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        code = readUnsigned(reader, 'Outcome.code');
        break;
      case 16:
        revision = readSigned(reader, 'Outcome.revision');
        break;
      case 26:
        value = readValue(reader, 'Outcome.value');
        break;
      case 34:
        lastModified = readTimestamp(reader);
        break;
      case 42:
        expires = readTimestamp(reader);
        break;
      default:
        skipField(reader, tag);
    }
  }
  if (revision < -1) malformed(reader, `Outcome.revision is ${revision}, below -1`);
  const outcome = {
    code: checkedCode(reader, code, 'Outcome.code') as KeyValueCode,
    revision: revision as Revision,
    value,
    lastModified,
  };
  return expires.node === 0 ? outcome : { ...outcome, expires };
}

export const OUTCOME: Codec<KeyValueOutcome> = { write: writeOutcome, read: readOutcome };

/** The same for who keeps the outcome for a while: that must not keep the whole frame. */
export const KEPT_OUTCOME: Codec<KeyValueOutcome> = {
  write: writeOutcome,
  read: (reader) => {
    const outcome = readOutcome(reader);
    return outcome.value === null ? outcome : { ...outcome, value: keepable(outcome.value) };
  },
};

const PAGE_ITEM: Codec<PageItem> = { write: writeItem, read: readItem };

export const PAGE = message<PageOutcome>('Page', {
  family: 'page',
  code: unsigned(1, checkedCode),
  items: repeated(2, PAGE_ITEM),
  hasMore: bool(3),
  lastKey: text(4),
  at: timestamp(5),
});

function writeItem(writer: Writer, item: PageItem): void {
  writeText(writer, 10, item.key);
  writeOptionalBytes(writer, 18, item.value);
  writeUnsigned(writer, 24, item.revision);
  writeTimestamp(writer, 34, item.lastModified);
  if (item.expires !== undefined) writeTimestamp(writer, 42, item.expires);
}

function readItem(reader: Reader): PageItem {
  let key = '';
  let value: Value = null;
  let revision = 0;
  let lastModified = ZERO_TIMESTAMP;
  let expires = ZERO_TIMESTAMP;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        key = readText(reader, 'PageItem.key');
        break;
      case 18:
        value = readValue(reader, 'PageItem.value');
        break;
      case 24:
        revision = readUnsigned(reader, 'PageItem.revision');
        break;
      case 34:
        lastModified = readTimestamp(reader);
        break;
      case 42:
        expires = readTimestamp(reader);
        break;
      default:
        skipField(reader, tag);
    }
  }
  checkedKey(reader, key, 'PageItem.key');
  const item = { key, value, revision: revision as Revision, lastModified };
  return expires.node === 0 ? item : { ...item, expires };
}
