/**
 * The entries without results: Raft's own, and changes of the roster. The payload of such a change is a stamp and the request. The
 * entries of release 0.5.0 have that form too, and `migrations/command-entries.ts` applies those.
 */

import { readValue } from '../data/tagged-json.js';
import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { present } from '../machine/assert.js';
import { membersOf } from '../raft/configuration.js';
import type { Entry } from '../raft/messages.js';
import { applyCommandEntry, compareDigests, type CommandEntry } from './migrations/command-entries.js';
import { refused } from './protocol.js';
import { DEEPEST, encodeAnswer, type Applier, type Replica, type Result } from './replica.js';
import { changeRoster, nodeOf, type RosterChange } from './roster.js';

type Proposal = { readonly change: RosterChange } | CommandEntry;

/** What the leader adds to a proposal. A change of the roster does not use the two limits. */
type Stamp = readonly [now: number, maxBytes: number, maxSessionBytes: number, check: Replica['check']];

/** @param request encoded. */
export function encodeChange(now: number, { check }: Replica, request: string): Uint8Array {
  return utf8Bytes(`[${JSON.stringify([now, 0, 0, check] satisfies Stamp)},${request}]`);
}

export function decodePayload(payload: Uint8Array): readonly [Stamp, Proposal] {
  return readValue(
    present(utf8Text(payload), () => 'an entry of the log is not UTF-8'),
    DEEPEST,
  ) as [Stamp, Proposal];
}

/** @throws MissingCode */
export function applyProposal(
  applier: Applier,
  before: Replica,
  index: number,
  { payload, config }: Entry,
): Result {
  if (config !== undefined) {
    const nodes: readonly number[] = membersOf(config).map(nodeOf);
    const roster = before.roster.filter(({ node, role }) => role !== 'leaving' || nodes.includes(node));
    return [{ ...before, roster }];
  }
  if (payload.length === 0) return [before];
  const [[now, maxBytes, maxSessionBytes, check], proposal] = decodePayload(payload);
  const replica = compareDigests({ ...before, now: Math.max(before.now, now) }, index, check);
  if ('change' in proposal) return applyChange(replica, proposal.change);
  return [applyCommandEntry(applier, replica, index, proposal, { maxBytes, maxSessionBytes })];
}

function applyChange(replica: Replica, change: RosterChange): Result {
  const roster = changeRoster(replica.roster, change);
  if (typeof roster === 'string') return [replica, encodeAnswer(refused('invalidInput', roster))];
  const isNew = JSON.stringify(roster) !== JSON.stringify(replica.roster);
  const rosterVersion = replica.rosterVersion + Number(isNew);
  return [{ ...replica, roster, rosterVersion }, encodeAnswer({ type: 'Changed', isNew, rosterVersion })];
}
