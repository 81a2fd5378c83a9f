/**
 * Marks, by which a partition tells a new request from one whose retry record is gone.
 *
 * A mark is a log index that a partition had applied before a call could take effect. The client has learnt it from an earlier
 * answer, and all attempts of the call carry it. It takes the place of the `basis` (`partition/retry-table.ts`): a partition
 * executes a request without a record only if it still has all records above the mark. So no attempt runs a second time, however
 * late it comes, and no clock takes part.
 *
 * The mark of another partition proves nothing. With it, as with `NO_MARK`, a request only looks for its record. The refusal then
 * tells a fresh mark. `marked-call.ts` has the rules by which a client may change to that one.
 */

import { groupId, logIndex, type GroupId, type LogIndex } from '../machine/units.js';

/** A position in the log of a partition, which an answer has told. @opaque */
export interface Mark {
  readonly group: GroupId;
  readonly index: LogIndex;
}

/** The mark of a client that knows none. A request with it is never executed. */
export const NO_MARK: Mark = { group: groupId(0), index: logIndex(0) };

/** The basis of a request with this mark in a partition. With 0 it is not executed there. */
export function basisIn(group: GroupId, mark: Mark): LogIndex {
  return mark.group === group ? mark.index : NO_MARK.index;
}

export function textOfMark({ group, index }: Mark): string {
  return `${group}.${index}`;
}

/** Undefined if the text is no mark. */
export function parseMark(text: unknown): Mark | undefined {
  const parts = typeof text === 'string' ? /^(\d{1,9})\.(\d{1,15})$/.exec(text) : null;
  return parts === null ? undefined : { group: groupId(Number(parts[1])), index: logIndex(Number(parts[2])) };
}
