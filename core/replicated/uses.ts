/**
 * What a read has used of the state, and whether a change concerns it. A read is pure, so its answer stays while those parts stay.
 * `isConcerned` may say yes without need, but never no if the answer has changed: the watch would miss that change.
 */

import { countBelow, isBranch, type Leaf, type TreeNode } from '../collections/tree-node.js';
import { readValue } from '../data/tagged-json.js';
import type { Contents, OpenState } from './contents.js';
import { isUnchanged } from './unchanged.js';
import { limitOf, type InternalLimits } from './internal-limits.js';
import { ascending, isInSpan, type Span } from './key-ranges.js';
import type { Row, Table } from './table.js';
import type { Observer } from './touches.js';

/** The use of one field at the top of the state. */
export interface Use {
  readonly name: string;
  /** Any change of the field counts. That holds for a scan, and for a field that is no `Map`. */
  readonly isWhole: boolean;
  readonly hasSize: boolean;
  /** Encoded and sorted. */
  readonly keys: readonly string[];
  readonly spans: readonly Span[];
}

export function collectUses(
  limits: Partial<InternalLimits>,
): Observer & { readonly uses: () => readonly Use[] } {
  const [mostKeys, mostSpans] = [limitOf(limits, 'usedKeys'), limitOf(limits, 'usedSpans')];
  const all = new Map<string, { isWhole: boolean; hasSize: boolean; keys: Set<string>; spans: Span[] }>();
  return {
    seesFields: true,
    observe(touch) {
      const use = all.get(touch.name) ?? { isWhole: false, hasSize: false, keys: new Set(), spans: [] };
      all.set(touch.name, use);
      if (use.isWhole) return;
      if (touch.type === 'Key') use.keys.add(touch.key);
      if (touch.type === 'Range') use.spans.push(touch.span);
      if (touch.type === 'Size') use.hasSize = true;
      const isTooMuch = use.keys.size > mostKeys || use.spans.length > mostSpans;
      use.isWhole = isTooMuch || touch.type === 'Scan' || touch.type === 'Field';
    },
    uses: () =>
      [...all].map(([name, { isWhole, hasSize, keys, spans }]) => ({
        name,
        isWhole,
        hasSize,
        keys: isWhole ? [] : [...keys].sort(ascending),
        spans: isWhole ? [] : spans,
      })),
  };
}

interface Change {
  readonly hasOtherSize: boolean;
  /** Encoded and sorted. */
  readonly keys: readonly string[];
  /** Those that are strings, decoded and sorted. */
  readonly strings: readonly string[];
}

/** By field. `all` if the state has other fields or maps, which a read may have listed. */
export type Changes = ReadonlyMap<string, Change> | 'all';

const OF_FIELD: Change = { hasOtherSize: false, keys: [], strings: [] };

/** It costs what has changed in the maps. */
export function changesBetween(before: Contents, after: Contents): Changes {
  const changes = new Map<string, Change>();
  if (before.fields !== after.fields) {
    const old = readValue(before.fields) as OpenState;
    const next = readValue(after.fields) as OpenState;
    if (!isUnchanged(Object.keys(old), Object.keys(next))) return 'all';
    for (const name of Object.keys(next))
      if (!isUnchanged(old[name], next[name])) changes.set(name, OF_FIELD);
  }
  if (before.maps.length !== after.maps.length) return 'all';
  for (const [place, { name, table }] of after.maps.entries()) {
    const old = before.maps[place];
    if (old?.name !== name) return 'all';
    const keys = changedKeys(old.table, table);
    if (keys.length === 0) continue;
    const strings = keys.flatMap((key) => (key.startsWith('"') ? (JSON.parse(key) as string) : []));
    const hasOtherSize = old.table.rows.size !== table.rows.size;
    changes.set(name, { hasOtherSize, keys, strings: strings.sort(ascending) });
  }
  return changes;
}

/** Skips the subtrees that both tables share. A row that was removed and added again counts, because a scan gives it later. */
function changedKeys(before: Table, after: Table): readonly string[] {
  type Level = readonly TreeNode<Row>[];
  const without = (level: Level, other: Level): Level => {
    const shared = new Set(other);
    return level.filter((node) => !shared.has(node));
  };
  const below = (level: Level): Level => level.flatMap((node) => (isBranch(node) ? node.children : node));
  let olds: Level = [before.rows.root];
  let news: Level = [after.rows.root];
  for (;;) {
    [olds, news] = [without(olds, news), without(news, olds)];
    if (!olds.some(isBranch) && !news.some(isBranch)) break;
    [olds, news] = [below(olds), below(news)];
  }
  const left = new Map<string, Row>();
  for (const leaf of olds) for (const row of (leaf as Leaf<Row>).values) left.set(row.key, row);
  for (const leaf of news)
    for (const row of (leaf as Leaf<Row>).values) {
      const old = left.get(row.key);
      if (old?.value === row.value && old.place === row.place) left.delete(row.key);
      else left.set(row.key, row);
    }
  return [...left.keys()].sort(ascending);
}

export function isConcerned(uses: readonly Use[], changes: Changes): boolean {
  if (changes === 'all') return true;
  for (const { name, isWhole, hasSize, keys, spans } of uses) {
    const change = changes.get(name);
    if (change === undefined) continue;
    if (isWhole || (hasSize && change.hasOtherSize) || haveCommonKey(keys, change.keys)) return true;
    for (const span of spans) {
      const first = change.strings[countBelow(change.strings, span.from)];
      if (first !== undefined && isInSpan(span, first)) return true;
    }
  }
  return false;
}

function haveCommonKey(one: readonly string[], other: readonly string[]): boolean {
  if (one.length > other.length) return haveCommonKey(other, one);
  return one.some((key) => other[countBelow(other, key)] === key);
}
