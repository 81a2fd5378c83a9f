/** Groups what a script with fixed keys has read and written by partition, and chooses the anchor. */

import { EMPTY_LIST, listWith } from '../collections/list.js';
import type { GroupId } from '../machine/units.js';
import type { Observation, StagedWrite } from '../operations/transaction-command.js';
import { observationOf } from './key-view.js';
import type { KeyView } from './session-state.js';

export interface FixedPart {
  readonly group: GroupId;
  /** In the order of their keys, in which watchers get them. */
  readonly writes: readonly StagedWrite[];
  /** What was read of the keys that are written, and of the others. */
  readonly written: readonly Observation[];
  readonly unwritten: readonly Observation[];
}

type OpenPart = { -readonly [Field in keyof FixedPart]: FixedPart[Field] };

/**
 * The parts of a transaction, the anchor first.
 *
 * @param commits false if the script is rolled back. Its writes are left out then.
 * @param shownKey the key whose revision the commit must return, if any. Only the anchor can do that.
 */
export function fixedPartsOf(
  views: readonly KeyView[],
  commits: boolean,
  shownKey: string | undefined,
): readonly FixedPart[] {
  const parts: OpenPart[] = [];
  let anchor: OpenPart | undefined;
  for (const view of views.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const staged = commits ? view.staged : undefined;
    if (staged === undefined && !view.observed) continue;
    const { group } = view.participant;
    let part = parts.find((one) => one.group === group);
    if (part === undefined) {
      part = { group, writes: EMPTY_LIST, written: EMPTY_LIST, unwritten: EMPTY_LIST };
      parts.push(part);
    }
    if (staged === undefined) {
      part.unwritten = listWith(part.unwritten, observationOf(view));
      continue;
    }
    part.writes = listWith(part.writes, staged);
    if (view.observed) part.written = listWith(part.written, observationOf(view));
    if (view.key === shownKey) anchor = part;
  }
  // The anchor of a short commit may have keys that are only read; no other part may.
  anchor ??=
    parts.find(({ writes, unwritten }) => writes.length > 0 && unwritten.length > 0) ??
    parts.find(({ writes }) => writes.length > 0);
  if (anchor === undefined) return parts;
  parts[parts.indexOf(anchor)] = parts[0] as OpenPart;
  parts[0] = anchor;
  return parts;
}
