/** Steps and faults as rows of text. */

import { tellTime } from '../trace/tell.js';
import { tellNodes } from './fault-words.js';

export interface Entry {
  readonly atUs: number;
  /** Orders entries of one time. */
  readonly place: number;
  /** Undefined for a fault. */
  readonly n?: number;
  readonly nodes: readonly number[];
  /** Stands for the nodes. */
  readonly name?: string | undefined;
  readonly parts: readonly string[];
}

const WIDTH = 160;
const MAX_ROWS_OF_STEP = 4;
const INDENT = 26;

/** Neighbours that read the same on several nodes become one row. */
export function render(entries: readonly Entry[]): readonly string[] {
  const joined: Entry[] = [];
  for (const entry of entries.toSorted((a, b) => a.atUs - b.atUs || a.place - b.place)) {
    const before = joined.at(-1);
    const isSame =
      before?.n !== undefined &&
      entry.n !== undefined &&
      entry.parts[0]?.startsWith('gets ') === true &&
      !entry.nodes.some((node) => before.nodes.includes(node)) &&
      before.parts.join() === entry.parts.join();
    if (isSame) joined[joined.length - 1] = { ...before, nodes: [...before.nodes, ...entry.nodes] };
    else joined.push(entry);
  }
  return joined.flatMap((entry) => rowsOf(entry));
}

export function rowsOf({ atUs, n, nodes, name, parts }: Entry, nameRoom = 6): readonly string[] {
  const who = n === undefined ? 'FAULT'.padEnd(nameRoom) : (name?.padEnd(nameRoom) ?? tellNodes(nodes));
  const indent = ' '.repeat(INDENT + nameRoom);
  const rows = wrap(`${String(n ?? '').padStart(6)} ${tellTime(atUs).padStart(13)}  ${who}  `, parts, indent);
  return rows.length <= MAX_ROWS_OF_STEP
    ? rows
    : [...rows.slice(0, MAX_ROWS_OF_STEP - 1), `${rows[MAX_ROWS_OF_STEP - 1]} …`];
}

/** Breaks rows between parts. A part that is longer than a row goes on in the next one, once. */
export function wrap(head: string, parts: readonly string[], indent: string): readonly string[] {
  const rows: string[] = [];
  let row = head;
  const room = WIDTH - indent.length;
  parts.forEach((whole, i) => {
    const flat = whole.replaceAll(/\p{Cc}+/gu, ' ');
    const part = `${flat.length > 2 * room ? `${flat.slice(0, 2 * room - 1)}…` : flat}${i < parts.length - 1 ? ';' : ''}`;
    if (i > 0 && row.length + 1 + part.length > WIDTH) {
      rows.push(row);
      row = indent + part;
    } else row += i === 0 ? part : ` ${part}`;
    while (row.length > WIDTH) {
      const space = row.lastIndexOf(' ', WIDTH);
      const at = space > WIDTH / 2 ? space : WIDTH;
      rows.push(row.slice(0, at));
      row = indent + row.slice(at).trimStart();
    }
  });
  return [...rows, row];
}
