/** Compares the store's replicas at the end of a run. */

import { mixNumber, mixWord } from '../../core/data/digest.js';
import { radixForEach, radixGet } from '../../core/collections/radix-array.js';
import type { NodeId } from '../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeState } from '../../core/node/state.js';
import { describeNode } from '../../core/node/status.js';
import { PropertyBroken, type World } from '../world/state.js';
import { hashContents } from './contents-hash.js';

export type NodeWorld = World<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

/** Whether every replica has applied the whole log and follows a running leader, quiescent or not. */
export function isSettled(nodes: NodeWorld['nodes'], healed: readonly NodeId[], partitions: number): boolean {
  for (let group = 1; group <= partitions; group += 1) {
    let applied: number | undefined;
    for (const { id, state } of nodes) {
      if (!healed.includes(id)) continue;
      const known = state === undefined ? undefined : radixGet(state.groups, group);
      if (known === undefined || known.partition.applied !== known.raft.log.lastIndex) return false;
      if (applied !== undefined && applied !== known.partition.applied) return false;
      applied = known.partition.applied;
    }
    if (!isLed(nodes, healed, group)) return false;
  }
  return true;
}

/** Whether all healed nodes follow the leader of the newest term that any of them knows. */
export function isLed(nodes: NodeWorld['nodes'], healed: readonly NodeId[], group: number): boolean {
  const known = nodes.flatMap(({ state }) => (state && radixGet(state.groups, group)?.raft) ?? []);
  // A node that stays isolated may have moved to a later term, which the others need never learn.
  const newest = Math.max(0, ...known.filter(({ self }) => healed.includes(self)).map(({ term }) => term));
  const leader = known.find(({ role, term }) => role === 'leader' && term === newest)?.self;
  return known.every(
    (raft) => !healed.includes(raft.self) || (raft.leader === leader && raft.term === newest),
  );
}

export function describeReplicas(nodes: NodeWorld['nodes'], healed: readonly NodeId[]): string {
  return nodes
    .map(({ id, state, refuses }) => {
      const faulty = healed.includes(id) ? '' : ' (not healed)';
      if (state === undefined)
        return `node ${id}${faulty} is down${refuses === undefined ? '' : `: ${refuses}`}`;
      const { groups } = describeNode({ node: id }, state);
      return `node ${id}${faulty}: ${groups.map((g) => `${g.group} ${g.role} t${g.term} ${g.applied}/${g.commit}/${g.lastIndex}`).join(', ')}`;
    })
    .join('; ');
}

/** Checks that replicas which have applied the same log index have identical contents. */
export function checkConvergence(nodes: NodeWorld['nodes']): void {
  const hashes = new Map<string, { readonly node: number; readonly hash: number }>();
  for (const { id, state } of nodes) {
    if (state === undefined) continue;
    radixForEach(state.groups, ({ partition }, group) => {
      const place = `group ${group} at index ${partition.applied}`;
      const hash = hashContents(partition);
      const known = hashes.get(place);
      if (known === undefined) hashes.set(place, { node: id, hash });
      else if (known.hash !== hash) {
        throw new PropertyBroken(
          'replicas converge',
          `nodes ${known.node} and ${id} hold different contents in ${place}`,
        );
      }
    });
  }
}

/** A hash of a node's final state. The shape of its trees does not count. */
export function hashFinal(state: NodeState | undefined): number {
  if (state === undefined) return 0;
  let hash = 0;
  radixForEach(state.groups, ({ raft, partition }) => {
    for (const number of [raft.term, raft.vote, raft.commit, raft.log.lastIndex, raft.log.lastTerm]) {
      hash = mixNumber(hash, number);
    }
    hash = mixWord(mixWord(hash, partition.digest), hashContents(partition));
  });
  return hash;
}
