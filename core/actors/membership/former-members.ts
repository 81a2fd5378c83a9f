/** Earlier rosters, from the history of the meta partition. */

import { revision, type NodeId } from '../../machine/units.js';
import { KeyValueCode } from '../../operations/command.js';
import { answerRead } from '../../partition/execute.js';
import type { PartitionState } from '../../partition/partition.js';
import { isReference } from '../../partition/value-reference.js';
import { leavingMember } from '../../placement/leaving.js';
import {
  foundingRoster,
  memberOf,
  ROSTER_KEY,
  type FoundingVoters,
  type Member,
  type Roster,
} from '../../placement/roster.js';
import { decodeRoster } from '../../wire/records/roster.js';

/** Only new folders and priorities change the roster while a member leaves. */
const VERSIONS_BACK = 16;

export function rosterOfVersion(
  state: PartitionState,
  version: number,
  founders: FoundingVoters,
): Roster | undefined {
  if (version === 0) return foundingRoster(founders);
  const { outcome } = answerRead(state, { type: 'Get', key: ROSTER_KEY, revision: revision(version - 1) });
  if (outcome.family !== undefined || outcome.code !== KeyValueCode.got) return undefined;
  if (outcome.value === null || isReference(outcome.value)) return undefined;
  const decoded = decodeRoster(outcome.value);
  return decoded.ok ? decoded.value : undefined;
}

/** The last entry of a voter that `roster` no longer has. It has no address if this node does not have that entry. */
export function formerMember(
  state: PartitionState,
  roster: Roster,
  founders: FoundingVoters,
  node: NodeId,
): Member {
  for (
    let version = roster.version - 1;
    version >= Math.max(0, roster.version - VERSIONS_BACK);
    version -= 1
  ) {
    const earlier = rosterOfVersion(state, version, founders);
    const member = earlier && memberOf(earlier, node);
    if (member !== undefined) return member;
  }
  return { ...leavingMember(node, 'voter'), priority: 0 };
}
