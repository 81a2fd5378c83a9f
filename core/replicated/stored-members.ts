/** Finds the members of a cluster in a node's records, without running the code of the service. */

import type { StoredRecord } from '../machine/machine.js';
import { decodePayload } from './proposals.js';
import { restoreOwnRecords, type Stored } from './records.js';
import { hasResults } from './results.js';
import type { RosterMember } from './roster.js';

/** The members in the snapshot, and then those that the log adds. Some of them may have left since. */
export function storedMembers(stored: readonly StoredRecord<Stored>[]): readonly RosterMember[] {
  const { snapshot, entries } = restoreOwnRecords(stored).image;
  const added = entries.flatMap((entry) => {
    if (entry.config !== undefined || entry.payload.length === 0 || hasResults(entry)) return [];
    const [, proposal] = decodePayload(entry.payload);
    return 'change' in proposal ? proposal.change.add : [];
  });
  return [...(snapshot?.state.roster ?? []), ...added];
}

/** Whether the records have the first state of a cluster, as a restore or a recovery writes it, and no entry after it. */
export function hasOnlyFirstState(stored: readonly StoredRecord<Stored>[]): boolean {
  const { snapshot, entries } = restoreOwnRecords(stored).image;
  return snapshot?.term === 0 && entries.length === 0;
}
