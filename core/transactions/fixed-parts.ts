/**
 * For a script whose keys are known before it runs: groups its reads and writes by partition, and chooses the anchor, the
 * partition that stores the commit decision.
 */

import { EMPTY_LIST, listWith } from '../collections/list.js';
import type { Part } from './commit-state.js';
import { observationOf } from './key-view.js';
import type { KeyView } from './session-state.js';

type OpenPart = { -readonly [Field in keyof Part]: Part[Field] };

/**
 * The reads and writes of the transaction, one part for each partition.
 *
 * @param commits false if the script is rolled back. Its writes are left out then.
 * @param shownKey the key whose revision the commit must return, if any. Its partition becomes the anchor, because only the
 *   anchor returns revisions.
 */
export function fixedPartsOf(
  views: readonly KeyView[],
  commits: boolean,
  shownKey: string | undefined,
): readonly Part[] {
  const parts: OpenPart[] = [];
  const onlyRead: OpenPart[] = [];
  let anchor: OpenPart | undefined;
  // Sort by key, so that watchers receive the transaction's writes in key order.
  for (const view of views.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const staged = commits ? view.staged : undefined;
    if (staged === undefined && !view.observed) continue;
    const { participant } = view;
    let part = parts.find((one) => one.participant.group === participant.group);
    if (part === undefined)
      parts.push((part = { participant, writes: EMPTY_LIST, reads: EMPTY_LIST, record: undefined }));
    if (view.observed) part.reads = listWith(part.reads, observationOf(view));
    if (staged === undefined) onlyRead.push(part);
    else part.writes = listWith(part.writes, staged);
    if (staged !== undefined && view.key === shownKey) anchor = part;
  }
  // Prefer a written partition that also has keys which are only read: a short commit allows such keys only in its anchor.
  anchor ??= [...onlyRead, ...parts].find(({ writes }) => writes.length > 0);
  if (anchor !== undefined) anchor.record = true;
  return parts;
}
