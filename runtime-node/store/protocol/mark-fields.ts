/** The fields of a JSON answer that concern marks (`core/operations/mark.ts`): how a node writes them, and how a client reads them. */

import type { ClientAnswer } from '../../../core/operations/command.js';
import { parseMark, textOfMark } from '../../../core/operations/mark.js';
import type { MarkNews } from '../../../core/operations/marked-call.js';

export interface MarkFields {
  readonly mark: string | undefined;
  readonly hashPoolSize: number;
  readonly sentAfter: string | undefined;
  readonly isUnexecuted: true | undefined;
  readonly isTooOld: true | undefined;
}

/** The fields for the answer to a request with a mark. */
export function markFieldsOf(answer: ClientAnswer, partitions: number): MarkFields {
  const { servedAt, sentAfter, isUnexecuted, isTooOld } = answer;
  return {
    mark: servedAt && textOfMark(servedAt),
    hashPoolSize: partitions,
    sentAfter: sentAfter && textOfMark(sentAfter),
    isUnexecuted,
    isTooOld,
  };
}

export function markNewsIn(fields: Readonly<Record<string, unknown>> = {}): MarkNews {
  const { mark, hashPoolSize, sentAfter, isUnexecuted, isTooOld, retryAfterMs } = fields;
  return {
    mark: parseMark(mark),
    partitions:
      Number.isSafeInteger(hashPoolSize) && Number(hashPoolSize) > 0 ? Number(hashPoolSize) : undefined,
    sentAfter: parseMark(sentAfter),
    isUnexecuted: isUnexecuted === true || typeof retryAfterMs === 'number',
    isTooOld: isTooOld === true,
  };
}
