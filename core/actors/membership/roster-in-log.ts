/** Finding the roster in the meta partition: in its state, or in its log. */

import { mapGet } from '../../collections/ordered-map.js';
import { assert } from '../../machine/assert.js';
import { ROSTER_KEY, type Roster } from '../../placement/roster.js';
import type { PartitionState } from '../../partition/partition.js';
import { isReference } from '../../partition/value-reference.js';
import type { Entry } from '../../raft/messages.js';
import { soleOperationOf } from '../../operations/log-entry.js';
import { decodeEntry } from '../../wire/operations/command.js';
import { decodeRoster } from '../../wire/records/roster.js';

/** The roster in a state of the meta partition; undefined when none was ever written. */
export function rosterIn(partition: PartitionState): Roster | undefined {
  const entry = mapGet(partition.keys, ROSTER_KEY);
  if (entry?.value === undefined || entry.value === null) return undefined;
  const { value } = entry;
  assert(!isReference(value), () => 'the roster in group 0 is a separated value, where there should be none');
  const decoded = decodeRoster(value);
  assert(decoded.ok, () => `the roster in group 0 cannot be read: ${decoded.ok ? '' : decoded.reason}`);
  return decoded.value;
}

/** The newest roster in these entries of the meta partition, committed or not. */
export function rosterInLog(entries: readonly Entry[]): Roster | undefined {
  for (let i = entries.length - 1; i >= 0; i -= 1) {
    const { payload } = entries[i] as Entry;
    const entry = payload.length === 0 ? undefined : decodeEntry(payload);
    const operation = entry?.ok === true ? soleOperationOf(entry.value) : undefined;
    if (operation?.type !== 'Set' || operation.key !== ROSTER_KEY || operation.value === null) continue;
    const roster = decodeRoster(operation.value);
    if (roster.ok) return roster.value;
  }
  return undefined;
}
