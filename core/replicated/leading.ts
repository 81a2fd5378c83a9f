/** The beginning and the end of a `Lead`, and what all parts of a leader's work need. */

import { emptyFifo, fifoToArray } from '../collections/fifo.js';
import { emptyOrderedMap, mapForEach } from '../collections/ordered-map.js';
import { readValue } from '../data/tagged-json.js';
import { present } from '../machine/assert.js';
import { isInVersion } from '../versions/cluster-version.js';
import type { Feature } from '../versions/features.js';
import { wallOfQuorum } from './clocks.js';
import type { Lead } from './lead.js';
import { retry, type Answer, type Asker } from './protocol.js';
import { DEEPEST, encodeAnswer, type Replica } from './replica.js';
import { nodeOf, stayingNodes } from './roster.js';
import { post, type Work } from './state.js';

/** Whether this node knows that an upgrade with this feature is finalized. */
export function hasFeature({ state: { host } }: Pick<Work, 'state'>, feature: Feature): boolean {
  return isInVersion(host.clusterVersion, feature);
}

/** The node must lead. */
export function leadOf(work: Work): Lead {
  endFormerLead(work);
  work.state.lead ??= {
    term: work.group.raft.term,
    queue: emptyFifo(),
    queuedBytes: 0,
    ahead: emptyFifo(),
    newest: undefined,
    clock: undefined,
    proposedAt: work.now.monotonic,
    hasBacklog: false,
    isOwnFirst: false,
    hasSlowCommand: false,
    slowReads: [],
    hungReads: [],
    longTurn: undefined,
    hasRunLong: false,
    large: undefined,
    calls: [],
    watches: emptyOrderedMap(),
    watchers: 0,
    watched: { at: 0, index: 0, dueAt: 0 },
    staged: 0,
    ownRefusal: undefined,
  };
  return work.state.lead;
}

export function changeLead(work: Work, changes: Partial<Lead>): void {
  work.state.lead = { ...leadOf(work), ...changes };
}

/** Another leader may replace the entries that are not committed, so nothing that was computed from them may stay. */
export function endFormerLead(work: Work): void {
  const { lead } = work.state;
  const { role, term } = work.group.raft;
  if (lead === undefined || (role === 'leader' && lead.term === term)) return;
  work.state.lead = undefined;
  const reason = 'the leader has changed';
  for (const { answers } of fifoToArray(lead.ahead))
    for (const [asker] of answers) respond(work, asker, encodeAnswer(retry(reason, true)));
  turnAway(work, lead, reason);
  for (const { asker } of lead.slowReads) respond(work, asker, encodeAnswer(retry(reason)));
  mapForEach(lead.watches, (_, { waiting }) => {
    for (const { asker } of waiting) respond(work, asker, encodeAnswer(retry(reason)));
  });
}

/** Tells all in the queue to retry. The log may have some commands of the first batch. */
export function turnAway(work: Work, { queue, large }: Lead, reason: string): void {
  for (const [asker] of large?.answers ?? []) respond(work, asker, encodeAnswer(retry(reason, true)));
  for (const [place, { asker, isBatch }] of fifoToArray(queue).entries())
    respond(work, asker, encodeAnswer(retry(reason, place === 0 && isBatch)));
}

export function respond(work: Work, asker: Asker, answer: string): void {
  if (asker.member !== work.group.raft.self) post(work, asker.member, { type: 'Answer', asker, answer });
  else work.effects.push({ type: 'Reply', token: asker.token, answer: readValue(answer, DEEPEST) as Answer });
}

export function replicaOf({ state }: Work): Replica {
  return present(state.replica, () => 'the node has a log, but no snapshot before it');
}

export function wallOfMajority({ state, group, now }: Work): number {
  // One wrong clock must not move the time, which never goes back.
  return wallOfQuorum(state, group.raft, now, 0);
}

/** Whether all nodes have just said that they have the leader's version. */
export function allHaveOurCode(work: Work, replica: Replica): boolean {
  const { state, code, now } = work;
  const hasIt = (node: number): boolean => {
    const heard = state.heard[node];
    return (
      node === work.node ||
      (heard?.version === code.version && now.monotonic - heard.at < state.tuning.electionTimeoutMs)
    );
  };
  const nodes = [...stayingNodes(replica.roster), ...work.group.raft.peers.map(({ peer }) => nodeOf(peer))];
  return nodes.every(hasIt);
}
