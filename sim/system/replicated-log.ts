/**
 * Ready invariants for replicated logs: the safety properties of the Raft paper (figure 3), for any protocol that has them.
 *
 * In a simulated run they remember earlier states, also of nodes that crashed. `explore` gives them one state of the cluster at a time.
 */

import { inWords } from '../world/authored.js';
import { commitsOnMajority, votesOnMajority, votesStay } from './log-promises.js';
import {
  entryAt,
  firstChange,
  follow,
  isSameEntry,
  lastIndexOf,
  viewOf,
  wrong,
  type LogDescription,
  type Rule,
  type View,
} from './log-views.js';
import { sometimes } from './properties.js';
import type { Predicate, Property } from './property.js';

/** The parts of a description that each invariant needs. */
const NEEDS = {
  'one leader in a term': ['term', 'leads'],
  'log matching': ['log', 'termOf'],
  'committed entries never change': ['log', 'committed'],
  'a leader has all committed entries': ['term', 'leads', 'log', 'committed'],
  'a node keeps its term and its vote': ['term', 'leads', 'votedFor'],
  'a leader has votes on a majority of disks': ['term', 'leads', 'votedFor'],
  'a committed entry is on a majority of disks': ['log', 'committed', 'commitsByMajority'],
} as const;
type Name = keyof typeof NEEDS;
const NAMES = Object.keys(NEEDS) as readonly Name[];
const PARTS = ['term', 'leads', 'votedFor', 'log', 'compacted', 'committed', 'termOf', 'contentOf'];

/** A description of a node's state for `replicatedLog`. */
export interface ReplicatedLog<State, Entry> extends LogDescription<State, Entry> {
  /** Whether an entry is committed only when a majority of the nodes with a log has it on disk. Default false. */
  readonly commitsByMajority?: boolean;
  /** Invariants that the protocol does not promise, although all that they need is described. */
  readonly except?: readonly Name[];
}

/**
 * The invariants of a replicated log, for the `properties` of a system. It adds the goals `a node leads` and `an entry is committed`,
 * so that a sweep shows when the invariants had nothing to check. With `assumes.groups`, each group has a log of its own.
 *
 * @throws TypeError when the description has an unknown part, or is enough for no invariant.
 */
export function replicatedLog<State, Entry, Stored = unknown>(
  description: ReplicatedLog<State, Entry>,
): readonly Property<State, Stored>[] {
  const begins: Readonly<Record<Name, () => Predicate<State, Stored>>> = {
    'one leader in a term': () => follow(description, oneLeader()),
    'log matching': () => follow(description, logMatching(description)),
    'committed entries never change': () => follow(description, committedEntriesStay(description)),
    'a leader has all committed entries': () => leaderCompleteness(description),
    'a node keeps its term and its vote': () => votesStay(description),
    'a leader has votes on a majority of disks': () => votesOnMajority(description),
    'a committed entry is on a majority of disks': () => commitsOnMajority(description),
  };
  const invariants = chosenBy(description).map((name): Property<State, Stored> => {
    const begin = (): Predicate<State, Stored> => inEachGroup(begins[name]);
    return { type: 'always', name, begin, holds: (cluster) => begin()(cluster) };
  });
  const goal = (name: string, isReached: (view: View<Entry>) => boolean): Property<State, Stored> => ({
    ...sometimes<State, Stored>(name, ({ up }) =>
      up.some((member) => isReached(viewOf(description, member))),
    ),
    needsNoFault: true,
  });
  return [
    ...invariants,
    ...(description.leads === undefined ? [] : [goal('a node leads', ({ leads }) => leads)]),
    ...(description.committed === undefined
      ? []
      : [goal('an entry is committed', (view) => view.committed > 0)]),
  ];
}

/** Each group has a log of its own. Its predicate sees a cluster that has only this group. */
function inEachGroup<State, Stored>(begin: () => Predicate<State, Stored>): Predicate<State, Stored> {
  const predicates: Predicate<State, Stored>[] = [];
  return (cluster) => {
    if (cluster.groups === undefined) return (predicates[0] ??= begin())(cluster);
    for (const [place, group] of cluster.groups.entries()) {
      const up = cluster.up.filter(({ id }) => group.includes(id));
      const result = (predicates[place] ??= begin())({ ...cluster, up, groups: [group] });
      if (result !== true) return result;
    }
    return true;
  };
}

function chosenBy<State, Entry>({
  except = [],
  commitsByMajority = false,
  ...parts
}: ReplicatedLog<State, Entry>): readonly Name[] {
  const refuse = (problem: string): never => {
    throw new TypeError(`replicatedLog: ${problem}`);
  };
  for (const [part, read] of Object.entries<unknown>(parts)) {
    if (!PARTS.includes(part))
      refuse(`\`${part}\` is unknown; a description has ${PARTS.join(', ')}, commitsByMajority and except`);
    if (read !== undefined && typeof read !== 'function') refuse(`\`${part}\` must be a function`);
  }
  for (const name of except)
    if (!NAMES.includes(name)) refuse(`\`except\` has "${name}"; the invariants are "${NAMES.join('", "')}"`);
  if (typeof commitsByMajority !== 'boolean') refuse('`commitsByMajority` must be true or false');
  const given = { ...parts, commitsByMajority };
  if (commitsByMajority && !(parts.log && parts.committed))
    refuse('`commitsByMajority` needs `log` and `committed`');
  if (parts.votedFor && !(parts.term && parts.leads)) refuse('`votedFor` needs `term` and `leads`');
  const chosen = NAMES.filter((name) => !except.includes(name) && NEEDS[name].every((part) => given[part]));
  if (chosen.length > 0) return chosen;
  return refuse(
    `nothing would be checked: ${NAMES.map((name) => `"${name}" needs ${NEEDS[name].join(', ')}`).join('; ')}`,
  );
}

function oneLeader<Entry>(): Rule<Entry> {
  const leaders = new Map<number, number>();
  return ({ node, term, leads }) => {
    if (!leads) return undefined;
    const first = leaders.get(term) ?? node;
    leaders.set(term, first);
    return first === node ? undefined : `node ${first} and node ${node} both became leader in term ${term}`;
  };
}

/**
 * Checks that all entries with the same index and term are equal, and that their predecessors have the same term. By induction,
 * logs that share such an entry are equal up to it.
 */
function logMatching<State, Entry>(description: LogDescription<State, Entry>): Rule<Entry> {
  const seen = new Map<string, { node: number; entry: Entry; previous: Entry | undefined }>();
  return (view, before) => {
    const { node } = view;
    const termOf = (entry: Entry): number => {
      const term = description.termOf?.(entry);
      return typeof term === 'number' ? term : wrong('termOf', node, term, 'a number');
    };
    for (let index = firstChange(view, before); index <= lastIndexOf(view); index += 1) {
      const [entry, previous] = [entryAt(view, index), entryAt(view, index - 1)];
      if (entry === undefined) continue;
      const place = `index ${index} with term ${termOf(entry)}`;
      const first = seen.get(place);
      if (first !== undefined && !isSameEntry(description, first.entry, entry))
        return `at ${place}, node ${first.node} had ${inWords(first.entry)}, but node ${node} has ${inWords(entry)}`;
      if (first?.previous === undefined) seen.set(place, { node, entry, previous });
      else if (previous !== undefined && termOf(first.previous) !== termOf(previous))
        return (
          `node ${first.node} and node ${node} got the same entry at ${place}, but at index ${index - 1} ` +
          `node ${first.node} had ${inWords(first.previous)} and node ${node} has ${inWords(previous)}`
        );
    }
    return undefined;
  };
}

/** An entry, and the node that first knew it as committed. */
interface Commit<Entry> {
  readonly node: number;
  readonly entry: Entry;
}

/**
 * Checks that all nodes commit the same entry at an index, and that a running node never changes a committed entry. A restarted
 * node may forget its committed entries and fetch them again.
 */
function committedEntriesStay<State, Entry>(description: LogDescription<State, Entry>): Rule<Entry> {
  const commits = new Map<number, Commit<Entry>>();
  /** By node: the highest index that it has held as committed since its last start. */
  const reached = new Map<number, number>();
  return (view, before) => {
    const { node } = view;
    const had = before?.log === undefined || view.log === undefined ? 0 : (reached.get(node) ?? 0);
    const last = Math.max(had, Math.min(view.committed, lastIndexOf(view)));
    reached.set(node, last);
    const from = Math.max(view.compacted + 1, Math.min(had + 1, firstChange(view, before)));
    for (let index = from; index <= last; index += 1) {
      const entry = entryAt(view, index);
      const old = before !== undefined && index <= had ? entryAt(before, index) : undefined;
      if (old !== undefined && !isSameEntry(description, old, entry))
        return `node ${node} had committed ${inWords(old)} at index ${index}, and now has ${describe(entry)} there`;
      if (entry === undefined) continue;
      const first = commits.get(index);
      if (first === undefined) commits.set(index, { node, entry });
      else if (!isSameEntry(description, first.entry, entry))
        return `at index ${index}, node ${first.node} committed ${inWords(first.entry)}, but node ${node} commits ${inWords(entry)}`;
    }
    return undefined;
  };
}

/**
 * Checks that a leader has every entry that was committed in an earlier term than its own. A deposed leader may still run, and
 * need not have the entries of later terms.
 */
function leaderCompleteness<State, Entry>(
  description: LogDescription<State, Entry>,
): Predicate<State, unknown> {
  const commits = new Map<number, Commit<Entry> & { readonly term: number }>();
  const leaders = new Map<number, View<Entry>>();
  let highestTerm = -Infinity;
  const check = (leader: View<Entry>, index: number): string | undefined => {
    const commit = commits.get(index);
    if (commit === undefined || leader.term <= commit.term || index <= leader.compacted) return undefined;
    const entry = entryAt(leader, index);
    if (isSameEntry(description, commit.entry, entry)) return undefined;
    return (
      `node ${commit.node} committed ${inWords(commit.entry)} at index ${index} by term ${commit.term}, ` +
      `but node ${leader.node} leads in term ${leader.term} and has ${describe(entry)} there`
    );
  };
  const rule: Rule<Entry> = (view, before) => {
    if (view.leads && view.log !== undefined) {
      leaders.set(view.node, view);
      const isNew = before?.leads !== true || before.term !== view.term;
      const changed = firstChange(view, isNew ? undefined : before);
      const isLonger = !isNew && changed > lastIndexOf(before);
      for (const index of isLonger ? [] : commits.keys()) {
        const problem = check(view, index);
        if (problem !== undefined) return problem;
      }
    } else leaders.delete(view.node);
    const known = before === undefined ? 0 : Math.min(before.committed, lastIndexOf(before));
    const last = Math.min(view.committed, lastIndexOf(view));
    for (let index = Math.max(known, view.compacted) + 1; index <= last; index += 1) {
      const entry = entryAt(view, index);
      if (entry === undefined || commits.has(index)) continue;
      // For a follower, use the highest term seen on any node as the term of the commit. Its own term may be too low, if it has
      // restarted and forgotten it.
      commits.set(index, { node: view.node, entry, term: view.leads ? view.term : highestTerm });
      for (const leader of leaders.values()) {
        const problem = check(leader, index);
        if (problem !== undefined) return problem;
      }
    }
    return undefined;
  };
  return follow(description, rule, ({ term }) => void (highestTerm = Math.max(highestTerm, term)));
}

function describe(entry: unknown): string {
  return entry === undefined ? 'no entry' : inWords(entry);
}
