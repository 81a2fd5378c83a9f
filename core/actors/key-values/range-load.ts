/** The write load of a range. It is read from the end of the log, so a write pays nothing for it. */

import { logIndex } from '../../machine/units.js';
import type { RangeLoad } from '../../operations/range-command.js';
import { isInSpan, type KeySpan } from '../../keys/key-span.js';
import { entryAt } from '../../raft/log.js';
import { decodeEntry } from '../../wire/operations/command.js';
import type { GroupView, Turn } from '../turn.js';
import { operationsIn } from '../../operations/joined-writes.js';
import { namedIn } from '../../operations/log-entry.js';
import { keysToWrite } from '../../partition/written-keys.js';

export function loadOf(
  { options, now, limits }: Turn,
  { raft: { log }, partition }: GroupView,
  span: KeySpan,
): RangeLoad {
  const windowMs = options.rangeSplitLoadWindowMs;
  const written: string[] = [];
  let coveredMs = windowMs;
  let bytes = 0;
  // The measured interval ends now, so entries that are not applied yet count too. Otherwise a range would seem less busy the
  // longer its queue is.
  let index = log.lastIndex as number;
  for (
    const first = Math.max(log.baseIndex, index - limits.loadSampleEntries);
    index > first && bytes < limits.loadSampleBytes;
    index -= 1
  ) {
    const { payload } = entryAt(log, logIndex(index));
    const entry = payload.length === 0 ? undefined : decodeEntry(payload);
    if (entry?.ok !== true) continue;
    bytes += payload.length;
    coveredMs = Math.min(windowMs, Math.max(1, now.wall - entry.value.stampedAt.wall));
    if (coveredMs === windowMs) break;
    for (const key of operationsIn(namedIn(entry.value)).flatMap(keysToWrite))
      if (isInSpan(span, key)) written.push(key);
  }
  // If the scan reached the start of the log, it has seen every write in the window, so divide by the whole window.
  const writesPerSecond = Math.floor((1_000 * written.length) / (index === 0 ? windowMs : coveredMs));
  return {
    writesPerSecond,
    queue: log.lastIndex - partition.applied,
    written: written.slice(0, limits.loadSampleEntries).reverse(),
  };
}
