/** Finds the members of a cluster in a node's records, without running the code of the service. */

import type { StoredRecord } from '../machine/machine.js';
import { restoreOwnRecords, type Stored } from './records.js';
import { decodePayload } from './replica.js';
import type { RosterMember } from './roster.js';

/** A change of members is a proposal, whose JSON is a list. */
const OPENING_BRACKET = 0x5b;

/** The members in the snapshot, and then those that the log adds. Some of them may have left since. */
export function storedMembers(stored: readonly StoredRecord<Stored>[]): readonly RosterMember[] {
  const { snapshot, entries } = restoreOwnRecords(stored).image;
  const added = entries.flatMap(({ payload, config }) => {
    if (config !== undefined || payload[0] !== OPENING_BRACKET) return [];
    const [, proposal] = decodePayload(payload);
    return 'change' in proposal ? proposal.change.add : [];
  });
  return [...(snapshot?.state.roster ?? []), ...added];
}
