/**
 * The last request of each session with its outcomes, so that a retry gets them again. The session that was idle longest goes first.
 *
 * The rows are in the order of their log indexes, so `forgotten` only grows. An unknown session that began before it may have been
 * dropped, and its request must not run (`whyNotRun`). The newest row stays even if it exceeds the limit, because its batch may go on.
 */

import { rowAfter, valueIn, withoutRow, withRow, type Row, type Table } from './table.js';

export interface Sessions {
  readonly table: Table;
  /** The highest log index of a request whose session was dropped. */
  readonly forgotten: number;
}

export interface LastRequest {
  readonly number: number;
  readonly index: number;
  /** Encoded, and separated by commas. */
  readonly outcomes: string;
}

export function lastRequestOf({ table }: Sessions, id: string): LastRequest | undefined {
  const text = valueIn(table, id);
  return text === undefined ? undefined : decode(text);
}

export function remember(
  sessions: Sessions,
  id: string,
  { number, index, outcomes }: LastRequest,
  maxBytes: number,
  onDropped?: (id: string) => void,
): Sessions {
  let table = withRow(withoutRow(sessions.table, id), id, [number, index, outcomes].join(' '));
  let { forgotten } = sessions;
  while (table.bytes > maxBytes && table.rows.size > 1) {
    const oldest = rowAfter(table, '') as Row;
    forgotten = decode(oldest.value).index;
    onDropped?.(oldest.key);
    table = withoutRow(table, oldest.key);
  }
  return { table, forgotten };
}

function decode(text: string): LastRequest {
  const [number = '', index = ''] = text.split(' ', 2);
  return {
    number: Number(number),
    index: Number(index),
    outcomes: text.slice(number.length + index.length + 2),
  };
}
