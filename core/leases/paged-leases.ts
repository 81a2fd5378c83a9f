/**
 * Paged leases: the leases for which a leader's table (`leases.ts`) has no room. They stay only in the entries of their keys and locks,
 * which may be pages on the disk.
 *
 * The leader keeps an index of spans of names, each with the time at which its first lease ends. Shortly before that time it reads the
 * span again (`actors/lease-spans.ts`). Every running lease that the leader has seen is in its table or in a span. A span is a leaf of
 * the partition's tree, or a larger subtree if there would be too many.
 *
 * An entry has the log index that began its lease, but no time. So the leader marks when it applied such indexes, as the lease clock
 * does. A paged lease is never early, and it is late by at most `MARK_EVERY_MS` and 1 % of its age.
 */

import { firstWhere } from '../collections/binary-search.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import { childFor, isBranch, type TreeNode } from '../collections/tree-node.js';
import { monotonicMs, type LogIndex, type MonotonicMs } from '../machine/units.js';
import { afterTick, type LeaseClock, type Mark } from '../partition/lease-clock.js';

export interface PagedLeases {
  /** The spans by `id`, and in the order of their `dueAt`. */
  readonly spans: OrderedMap<Span>;
  readonly byDue: OrderedMap<Span>;
  /** The first `dueAt`; undefined while there are no spans. */
  readonly nextEnd: MonotonicMs | undefined;
  /** The estimated memory of the spans. */
  readonly bytes: number;
  /** A new span is a subtree at this depth, or a leaf above it. */
  readonly depth: number;
  /** When this leader had applied the entries that began paged leases, by its own clock. `newest` follows the marks of `applied`. */
  readonly applied?: LeaseClock | undefined;
  readonly newest?: Mark & { readonly sinceMs: number };
}

export interface Span {
  readonly id: string;
  /** The first and the last name of its paged leases. */
  readonly from: string;
  readonly to: string;
  /** None of them ends before this time. */
  readonly dueAt: MonotonicMs;
}

/** No tree has more levels than this. */
const MAX_DEPTH = 12;

export const NO_PAGED_LEASES: PagedLeases = {
  spans: emptyOrderedMap(),
  byDue: emptyOrderedMap(),
  nextEnd: undefined,
  bytes: 0,
  depth: MAX_DEPTH,
};

export const MARK_EVERY_MS = 100;
const SPAN_BYTES = 400;

/**
 * Adds a lease to the span of its name. If the spans then take more than `maxBytes`, they are joined into larger ones.
 *
 * @param root of the map that has the lease's entry.
 */
export function withPagedLease(
  paged: PagedLeases,
  root: TreeNode<unknown>,
  { name, endsAt }: { readonly name: string; readonly endsAt: MonotonicMs },
  maxBytes: number,
): PagedLeases {
  let next = withSpan(paged, { id: subtreeOf(root, name, paged.depth), from: name, to: name, dueAt: endsAt });
  while (next.bytes > maxBytes && next.depth > 0) {
    const { spans } = next;
    const depth = Math.max(0, Math.min(next.depth, heightOf(root)) - 1);
    next = { ...next, ...NO_PAGED_LEASES, depth };
    mapForEach(spans, (_, span) => {
      next = withSpan(next, { ...span, id: subtreeOf(root, span.from, depth) });
      return true;
    });
  }
  return next;
}

/** Adds a span, or widens the one with the same id. */
function withSpan(paged: PagedLeases, span: Span): PagedLeases {
  const known = mapGet(paged.spans, span.id);
  if (known === undefined) return withNewSpan(paged, span);
  if (known.from <= span.from && known.to >= span.to && known.dueAt <= span.dueAt) return paged;
  return withNewSpan(withoutSpan(paged, known), {
    id: known.id,
    from: known.from < span.from ? known.from : span.from,
    to: known.to > span.to ? known.to : span.to,
    dueAt: known.dueAt < span.dueAt ? known.dueAt : span.dueAt,
  });
}

function withNewSpan(paged: PagedLeases, span: Span): PagedLeases {
  const { spans, byDue, nextEnd = span.dueAt, bytes } = paged;
  return {
    ...paged,
    spans: mapSet(spans, span.id, span),
    byDue: mapSet(byDue, dueKey(span), span),
    nextEnd: nextEnd < span.dueAt ? nextEnd : span.dueAt,
    bytes: bytes + bytesOfSpan(span),
  };
}

export function withoutSpan(paged: PagedLeases, span: Span): PagedLeases {
  const byDue = mapDelete(paged.byDue, dueKey(span));
  return {
    ...paged,
    spans: mapDelete(paged.spans, span.id),
    byDue,
    nextEnd: firstSpans({ byDue }, 1)[0]?.dueAt,
    bytes: paged.bytes - bytesOfSpan(span),
  };
}

/** Adds the part of a span that was not read yet. It goes before the spans made from the part that was, so that each reading ends. */
export function withRestOfSpan(paged: PagedLeases, span: Span, name: string): PagedLeases {
  const from = name > span.from ? name : span.from;
  return withSpan(paged, { id: from, from, to: span.to, dueAt: monotonicMs(Math.max(0, span.dueAt - 1)) });
}

/** The spans that are due first. */
export function firstSpans({ byDue }: Pick<PagedLeases, 'byDue'>, count: number): readonly Span[] {
  const spans: Span[] = [];
  mapForEach(byDue, (_, span) => spans.push(span) < count);
  return spans;
}

export function bytesOfSpan({ id, from, to }: Span): number {
  return SPAN_BYTES + 2 * id.length + from.length + to.length;
}

/** Records that this leader applied the entry at `index` at the time `now`. */
export function withMark(paged: PagedLeases, index: LogIndex, now: MonotonicMs): PagedLeases {
  const { applied, newest } = paged;
  if (newest?.index === index) return paged;
  if (newest !== undefined && index < newest.index)
    return withEarlierMark(paged, newest, { index, atMs: now });
  if (newest === undefined || now - newest.sinceMs < MARK_EVERY_MS)
    return { ...paged, newest: { index, atMs: now, sinceMs: newest?.sinceMs ?? now } };
  return {
    ...paged,
    applied: afterTick(applied, { nowMs: newest.atMs, committed: newest.index, forgets: false }),
    newest: { index, atMs: now, sinceMs: now },
  };
}

/** The lease of a transaction is paged when it is settled, but began with its prepare, which may be before other marks. */
function withEarlierMark(paged: PagedLeases, newest: Mark, mark: Mark): PagedLeases {
  const { nowMs, marks } = paged.applied ?? { nowMs: mark.atMs, marks: [] };
  const place = firstWhere(marks, ({ index }) => index >= mark.index);
  const next = marks[place] ?? newest;
  if (next.atMs <= mark.atMs) return paged;
  const replaced = next.index === mark.index ? 1 : 0;
  return { ...paged, applied: { nowMs, marks: marks.toSpliced(place, replaced, mark) } };
}

/** A time by which this leader had applied the entry at `index`; undefined if no paged lease began with it or after it. */
export function appliedBy({ applied, newest }: PagedLeases, index: LogIndex): MonotonicMs | undefined {
  if (newest === undefined || index > newest.index) return undefined;
  const marks = applied?.marks ?? [];
  return monotonicMs((marks[firstWhere(marks, (mark) => mark.index >= index)] ?? newest).atMs);
}

/** Identifies the subtree at this depth in which the name is. */
function subtreeOf(root: TreeNode<unknown>, name: string, depth: number): string {
  let id = '';
  let node = root;
  for (let level = 0; level < depth && isBranch(node); level += 1) {
    const at = childFor(node.keys, name);
    if (at > 0) id = node.keys[at] as string;
    node = node.children[at] as TreeNode<unknown>;
  }
  return id;
}

function heightOf(node: TreeNode<unknown>): number {
  return isBranch(node) ? 1 + heightOf(node.children[0] as TreeNode<unknown>) : 0;
}

/** Numbers are padded to this width, so that they sort correctly as text. */
const DIGITS = 16;

function dueKey({ dueAt, id }: Span): string {
  return `${String(dueAt).padStart(DIGITS, '0')}${id}`;
}
