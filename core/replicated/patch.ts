/** What a call of the user's code has changed in the state. Other nodes apply it without that code. */

import type { Budget } from '../data/budget.js';
import { mixText } from '../data/digest.js';
import { closeContents, type Contents } from './contents.js';
import type { Closed } from './stored-map.js';
import { EMPTY_TABLE, withoutRow, withRow, type Table } from './table.js';

/** `map` counts the maps of the next state, and is negative for the agenda (`converting.ts`). A null removes the row. */
export type Edit = readonly [map: number, key: string, value: string | null];

/** New text, or a range of the old one. */
type Piece = string | readonly [from: number, before: number];

/** A part that is absent stays as it was. */
export interface Patch {
  readonly fields?: string | { readonly ofDigest: number; readonly pieces: readonly Piece[] };
  /** Each map begins as the one that had the name `base`, or empty. */
  readonly maps?: readonly (readonly [name: string, base: string | null])[];
  readonly edits: readonly Edit[];
}

/** Fields up to this size are sent whole. */
const SHORT_FIELDS = 1_024;
/** What an edit or a piece counts besides its texts. */
const EDIT_BYTES = 16;

/** @param state what `openContents` gave for `before`, or any other state. @throws NotStorable, OverBudget */
export function closeWithPatch(
  before: Contents,
  state: unknown,
  budget?: Budget,
): { readonly contents: Contents; readonly patch: Patch } {
  const changes: Closed[] = [];
  const contents = closeContents(state, changes, budget);
  const maps = contents.maps.map(({ name }, i) => [name, (changes[i] as Closed).base] as const);
  const hasSameMaps =
    maps.length === before.maps.length &&
    maps.every(([name, base], i) => name === base && name === before.maps[i]?.name);
  const edits: Edit[] = [];
  for (const [map, { rows }] of changes.entries())
    for (const [key, value] of rows) edits.push([map, key, value]);
  const patch = {
    edits,
    ...(contents.fields !== before.fields && { fields: changeOfFields(before.fields, contents.fields) }),
    ...(!hasSameMaps && { maps }),
  };
  return { contents, patch };
}

/** Of each field, only the text between its unchanged beginning and its unchanged end is sent. */
function changeOfFields(before: string, after: string): NonNullable<Patch['fields']> {
  if (after.length <= SHORT_FIELDS) return after;
  const olds = splitFields(before);
  let from = 0;
  const pieces = splitFields(after).flatMap((text, i): readonly Piece[] => {
    const old = olds[i] ?? '';
    const start = from;
    from += old.length;
    if (text === old) return [[start, from]];
    const most = Math.min(text.length, old.length);
    let head = 0;
    while (head < most && text[head] === old[head]) head += 1;
    let tail = 0;
    while (head + tail < most && text.at(-1 - tail) === old.at(-1 - tail)) tail += 1;
    return [[start, start + head], text.slice(head, text.length - tail), [from - tail, from]];
  });
  return { ofDigest: mixText(0, before), pieces };
}

/** Cuts the JSON of an object before each of its own commas. */
function splitFields(json: string): readonly string[] {
  const starts = [0];
  let depth = 0;
  let isInText = false;
  for (let i = 0; i < json.length; i += 1) {
    const char = json[i];
    if (char === '\\') i += 1;
    else if (char === '"') isInText = !isInText;
    else if (isInText) continue;
    else if (char === '{' || char === '[') depth += 1;
    else if (char === '}' || char === ']') depth -= 1;
    else if (char === ',' && depth === 1) starts.push(i);
  }
  return starts.map((start, i) => json.slice(start, starts[i + 1]));
}

export function patched(before: Contents, { fields = before.fields, maps, edits }: Patch): Contents {
  const tableOf = (base: string | null): Table =>
    before.maps.find(({ name }) => name === base)?.table ?? EMPTY_TABLE;
  const next =
    maps?.map(([name, base]) => ({ name, table: tableOf(base) })) ??
    before.maps.map(({ name, table }) => ({ name, table }));
  // Under release 0.5.0, a replica may have come to differ. It skips what does not fit, and its digest keeps it from leading.
  for (const [place, key, value] of edits) {
    const map = next[place];
    if (map !== undefined)
      map.table = value === null ? withoutRow(map.table, key) : withRow(map.table, key, value);
  }
  if (typeof fields === 'string') return { fields, maps: next };
  if (fields.ofDigest !== mixText(0, before.fields)) return { fields: before.fields, maps: next };
  const texts = fields.pieces.map((piece) =>
    typeof piece === 'string' ? piece : before.fields.slice(...piece),
  );
  return { fields: texts.join(''), maps: next };
}

export function bytesOfEdit([, key, value]: Edit): number {
  return EDIT_BYTES + key.length + (value?.length ?? 0);
}

export function bytesOfPatch({ fields = '', maps = [], edits }: Patch): number {
  let bytes = 0;
  for (const piece of typeof fields === 'string' ? [fields] : fields.pieces)
    bytes += EDIT_BYTES + piece.length;
  for (const [name] of maps) bytes += EDIT_BYTES + 2 * name.length;
  for (const edit of edits) bytes += bytesOfEdit(edit);
  return bytes;
}
