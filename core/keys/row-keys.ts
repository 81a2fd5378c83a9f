/**
 * The reserved keys of an entity: its record, and its rows. A row is placed like the record, so one log entry writes both.
 *
 * The key of a row begins with the entity's `NAME:ID`, without `/` and with a mark for its end. So the rows of one entity have a common
 * prefix, and those of a type too.
 */

/** A sequence belongs to the partition of the key with this prefix and its name. */
export const SEQUENCE_KEY_PREFIX = '__kahuna:sequences:';
export const ENTITY_KEY_PREFIX: string = '__kahuna:entity:';
/** The prefix of the rows that an entity stores next to its record: the steps of a workflow, and the items of an outbox. */
export const ROW_PREFIX: string = '__kahuna:row:';
/**
 * The prefix of the replies that entities and sequences keep for idempotency keys. It differs from `ROW_PREFIX`, so that the search for expired
 * replies reads no other rows.
 */
export const REPLY_PREFIX: string = '__kahuna:reply:';

/** The maximum number of an entity's rows that one command deletes or erases, and that one result page holds. */
export const ROWS_AT_ONCE = 1_024;

const END = '~0';
/** Stands before the name of a sequence. No name of an entity begins with it. */
const OF_SEQUENCE = ':';

function escaped(text: string): string {
  return text.replaceAll('~', '~1').replaceAll('/', '~2');
}

export function isRowKey(key: string): boolean {
  return key.startsWith(ROW_PREFIX) || isReplyKey(key);
}

export function isReplyKey(key: string): boolean {
  return key.startsWith(REPLY_PREFIX);
}

/** The common prefix of the rows of all entities whose keys have this prefix. */
export function rowsOfPrefix(prefix: string): string {
  return ROW_PREFIX + escaped(prefix.slice(ENTITY_KEY_PREFIX.length));
}

export function rowsOf(entityKey: string): string {
  return rowsOfPrefix(entityKey) + END;
}

/** The prefix of the keys of an entity's replies, or of the reply for one request id. */
export function repliesOf(entityKey: string, requestId?: string): string {
  const all = REPLY_PREFIX + escaped(entityKey.slice(ENTITY_KEY_PREFIX.length)) + END;
  return requestId === undefined ? all : all + escaped(requestId) + END;
}

/**
 * The key of a stored reply. It ends with the expiry time, so no such key is written twice, and the partition can remove it
 * without remembering its revision.
 */
export function replyKey(entityKey: string, requestId: string, expiresAtMs: number): string {
  return repliesOf(entityKey, requestId) + String(expiresAtMs);
}

/** The prefix of the replies that a sequence keeps under one id. The expiry time follows, as in `replyKey`. */
export function repliesOfSequence(name: string, id: string): string {
  return REPLY_PREFIX + OF_SEQUENCE + escaped(name) + END + escaped(id) + END;
}

export function expiryOfReply(key: string): number {
  return Number(key.slice(key.lastIndexOf(END) + END.length));
}

/** The key of the entity that has this row, or the key by which its sequence is placed. */
export function ownerOfRow(key: string): string {
  const [name = ''] = key.slice((isReplyKey(key) ? REPLY_PREFIX : ROW_PREFIX).length).split(END);
  const plain = name.replaceAll('~2', '/').replaceAll('~1', '~');
  return plain.startsWith(OF_SEQUENCE)
    ? SEQUENCE_KEY_PREFIX + plain.slice(OF_SEQUENCE.length)
    : ENTITY_KEY_PREFIX + plain;
}
