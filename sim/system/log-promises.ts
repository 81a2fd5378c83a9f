/**
 * The invariants of a replicated log that check a promise when it is made: a vote, an election or a commit. A broken promise does
 * harm only in the rare runs with a crash at the right moment, but it shows in most runs. These invariants assume that disks keep their data.
 */

import { nodeId } from '../../core/machine/units.js';
import { inWords } from '../world/authored.js';
import {
  entryAt,
  follow,
  isSameEntry,
  lastIndexOf,
  MAX_WAITING,
  viewOf,
  type LogDescription,
  type View,
} from './log-views.js';
import type { Cluster, Predicate } from './property.js';

export function votesStay<State, Entry>(
  description: LogDescription<State, Entry>,
): Predicate<State, unknown> {
  /** By node, also across its restarts. */
  const last = new Map<number, View<Entry>>();
  const leaders = new Map<number, number>();
  const rule = (view: View<Entry>): string | undefined => {
    if (!isMember(description, view)) return undefined;
    const { node, term, votedFor } = view;
    const before = last.get(node) ?? view;
    last.set(node, view);
    const when = before.run === view.run ? 'now' : 'after a restart';
    if (term < before.term)
      return `node ${node} was in term ${before.term}, and ${when} it is in term ${term}`;
    // Some protocols note the winner of a term as their vote. That cannot elect a second leader.
    if (term > before.term || [0, votedFor].includes(before.votedFor) || leaders.get(term) === votedFor)
      return undefined;
    const now = votedFor === 0 ? 'it is free to vote again' : `it votes for node ${votedFor}`;
    return `node ${node} voted for node ${before.votedFor} in term ${term}, and ${when} ${now} in that term`;
  };
  return follow(description, rule, ({ node, term, leads }) => void (leads && leaders.set(term, node)));
}

export function votesOnMajority<State, Entry>(
  description: LogDescription<State, Entry>,
): Predicate<State, unknown> {
  const disks = new Disks(description);
  const holds = follow(description, ({ node, term, leads }, before) => {
    if (!leads || (before?.leads === true && before.term === term)) return undefined;
    // A node in a later term may have voted in this one before.
    const few = disks.minorityWith(
      (other) => other.node === node || other.term > term || (other.term === term && other.votedFor === node),
    );
    return few && `node ${node} leads in term ${term}, but a vote for it is on ${few}`;
  });
  return (cluster) => holds(disks.see(cluster));
}

export function commitsOnMajority<State, Entry>(
  description: LogDescription<State, Entry>,
): Predicate<State, unknown> {
  const disks = new Disks(description);
  let checked = 0;
  const holds = follow(description, (view) => {
    const last = Math.min(view.committed, lastIndexOf(view));
    for (let index = Math.max(checked, view.compacted) + 1; index <= last; index += 1) {
      const entry = entryAt(view, index);
      if (entry === undefined) continue;
      const few = disks.minorityWith(
        (other) => index <= other.compacted || isSameEntry(description, entry, entryAt(other, index)),
      );
      if (few !== undefined)
        return `node ${view.node} commits ${inWords(entry)} at index ${index}, but that entry is on ${few}`;
      checked = index;
    }
    return undefined;
  });
  return (cluster) => holds(disks.see(cluster));
}

function isMember<State, Entry>({ log }: LogDescription<State, Entry>, view: View<Entry>): boolean {
  return log === undefined || view.log !== undefined;
}

interface Disk<State> {
  readonly run: number;
  /** The newest state that has reached the disk, and then the later ones. Each has the number of the write that it waits for. */
  readonly states: { readonly write: number; state: State }[];
  lastWrite: number;
}

/** The states that may be on the disk of each node. Any doubt counts for the protocol. */
class Disks<State, Entry> {
  readonly #byNode = new Map<number, Disk<State>>();
  #cluster: Cluster<State, unknown> | undefined;

  constructor(readonly description: LogDescription<State, Entry>) {}

  see(cluster: Cluster<State, unknown>): Cluster<State, unknown> {
    for (const { id, state, writes } of cluster.up) {
      const { run = 0, lastWrite = 0, durableWrite = 0, syncedWrite = 0 } = writes ?? {};
      let disk = this.#byNode.get(id);
      if (disk?.run !== run) this.#byNode.set(id, (disk = { run, states: [], lastWrite }));
      const { states } = disk;
      const newest = states.at(-1);
      // Of several writes in one step, the first may already hold the promise.
      if (newest === undefined || (lastWrite > disk.lastWrite && states.length < MAX_WAITING))
        states.push({ write: disk.lastWrite + 1, state });
      else newest.state = state;
      disk.lastWrite = lastWrite;
      while ((states[1]?.write ?? Infinity) <= Math.max(durableWrite, syncedWrite)) states.shift();
    }
    return (this.#cluster = cluster);
  }

  /** Names the disks for which `has` holds. Undefined if they are a majority. */
  minorityWith(has: (view: View<Entry>) => boolean): string | undefined {
    const { up = [], size = 0, groups } = this.#cluster ?? {};
    const nodes = groups?.[0] ?? Array.from({ length: size }, (_, i) => i + 1);
    const holders: number[] = [];
    let members = nodes.length;
    for (const node of nodes) {
      // A crash may have kept any of the writes that were under way. In `explore`, nothing is known of a node that is down.
      const views = (this.#byNode.get(node)?.states ?? [])
        .slice(0, up.some(({ id }) => id === node) ? 1 : undefined)
        .map(({ state }) => viewOf(this.description, { id: nodeId(node), state, stored: () => [] }));
      if (views.length === 0 || views.some(has)) holders.push(node);
      else if (!views.some((view) => isMember(this.description, view))) members -= 1;
    }
    if (2 * holders.length > members) return undefined;
    return `only ${holders.length} of ${members} disks${holders.length === 0 ? '' : ` (node ${holders.join(', ')})`}`;
  }
}
