/** The checks of a Raft's snapshots. They see a node through its `status`. */

import { isDeepStrictEqual } from 'node:util';
import type { Property } from 'wavetank/sim';
import type { RaftModule, Service, Status } from './contract.js';

type Check = Property<unknown, unknown>;
type StatusOf = RaftModule['status'];
/** Gets each new status of a node, and the one before it since its last start. Returns what is wrong, if anything is. */
type Rule = (node: number, now: Status, before: Status | undefined) => string | undefined;

function ofEachStep(name: string, status: StatusOf, beginRule: () => Rule): Check {
  const begin: Check['begin'] = () => {
    const rule = beginRule();
    const last = new Map<
      number,
      { readonly state: unknown; readonly status: Status; readonly run: number | undefined }
    >();
    return ({ up }) => {
      for (const { id, state, writes } of up) {
        const before = last.get(id);
        if (before?.state === state) continue;
        const now = status(state);
        last.set(id, { state, status: now, run: writes?.run });
        const problem = rule(id, now, before?.run === writes?.run ? before?.status : undefined);
        if (problem !== undefined) return problem;
      }
      return true;
    };
  };
  return { type: 'always', name, begin, holds: (cluster) => begin()(cluster) };
}

function lastIndex({ snapshot, log }: Status): number {
  return snapshot.index + log.length;
}

function termAt({ snapshot, log }: Status, index: number): number | undefined {
  return index === snapshot.index ? snapshot.term : log[index - snapshot.index - 1]?.term;
}

/** The other checks rely on this one, so it comes first. */
export function indexesInOrder(status: StatusOf): Check {
  return ofEachStep(
    'the commit index lies between the snapshot and the end of the log',
    status,
    () => (node, now) => {
      const { snapshot, commit } = now as Partial<Status>;
      if (typeof snapshot?.index !== 'number' || typeof snapshot.term !== 'number')
        return `The status of node ${node} has the snapshot ${JSON.stringify(snapshot)}, but needs { index, term, data }`;
      if (commit !== undefined && snapshot.index <= commit && commit <= lastIndex(now)) return undefined;
      return `Node ${node} has the commit index ${commit}, a snapshot up to index ${snapshot.index}, and ${now.log.length} entries after it`;
    },
  );
}

export function commitsStay(status: StatusOf): Check {
  return ofEachStep('the commit index never goes back', status, () => (node, { commit }, before) => {
    if (before === undefined || commit >= before.commit) return undefined;
    return `Node ${node} had committed index ${before.commit}, and without a restart it is back at ${commit}`;
  });
}

export function shortLogs(status: StatusOf, limitOf: (node: number) => number): Check {
  return ofEachStep('a log stays short', status, () => (node, { snapshot, commit }) => {
    const count = commit - snapshot.index;
    const limit = limitOf(node);
    if (count <= limit) return undefined;
    return `Node ${node} keeps ${count} committed entries (${snapshot.index + 1} to ${commit}), but its limit is ${limit}`;
  });
}

/**
 * An index and a term name an entry, and all entries before it (log matching). So they also name the data after that entry. This
 * check computes that data when an entry first appears in a log, and compares the snapshots and the data of all nodes with it.
 */
export function dataFollowsLog(status: StatusOf, service: Service): Check {
  return ofEachStep('the data is the result of the entries', status, () => {
    const results = new Map<string, unknown>([['0/0', service.initial]]);
    const compare = (
      what: string,
      data: unknown,
      index: number,
      term: number | undefined,
    ): string | undefined => {
      const expected = results.get(`${index}/${term}`);
      if (expected === undefined)
        return `${what} ends at index ${index} with term ${term}, but no log ever had such an entry`;
      if (isDeepStrictEqual(data, expected)) return undefined;
      return `${what} is ${JSON.stringify(data)}, but the entries up to index ${index} give ${JSON.stringify(expected)}`;
    };
    return (node, now, before) => {
      const { snapshot, log, commit, data } = now;
      if (snapshot.index > 0 && snapshot !== before?.snapshot) {
        const problem = compare(`The snapshot of node ${node}`, snapshot.data, snapshot.index, snapshot.term);
        if (problem !== undefined) return problem;
      }
      let result = results.get(`${snapshot.index}/${snapshot.term}`);
      for (const [i, { term, request }] of log === before?.log ? [] : log.entries()) {
        const place = `${snapshot.index + i + 1}/${term}`;
        if (!results.has(place))
          results.set(place, request === undefined ? result : service.apply(result, request)[0]);
        result = results.get(place);
      }
      if (data === before?.data && commit === before?.commit) return undefined;
      return compare(`The data of node ${node}`, data, commit, termAt(now, commit));
    };
  });
}

/** Rules 6 and 7 of figure 13. A broken rule does harm only in rare runs, but shows in many. */
export function logContinuesSnapshot(status: StatusOf): Check {
  return ofEachStep('a new snapshot keeps the entries that continue it, and no others', status, () => {
    /** By the index and the term of an entry: the term of the one before it. */
    const previousTerms = new Map<string, number | undefined>();
    return (node, now, before) => {
      const { snapshot, log } = now;
      const { index, term } = snapshot;
      if (before !== undefined && index > before.snapshot.index) {
        const takes = `Node ${node} takes a snapshot that ends at index ${index} with term ${term}`;
        if (log.length === 0 && lastIndex(before) > index && termAt(before, index) === term)
          return `${takes}. Its log had that entry, and yet it drops the later ones, up to index ${lastIndex(before)}`;
        const previousTerm = previousTerms.get(`${index + 1}/${log[0]?.term}`) ?? term;
        if (previousTerm !== term)
          return `${takes}. It keeps its entry at index ${index + 1}, which followed an entry of term ${previousTerm}`;
      }
      for (const [i, entry] of log === before?.log ? [] : log.entries())
        previousTerms.set(`${index + i + 1}/${entry.term}`, termAt(now, index + i));
      return undefined;
    };
  });
}

/**
 * For runs in which no fault hits the messages of this leader. The check begins when a follower has a snapshot in the leader's term.
 * Otherwise a failing run would shrink to an ordinary election at the start.
 */
export function leaderStays(status: StatusOf, leader: number): Check {
  return ofEachStep('the leader stays', status, () => {
    let ledTerm: number | undefined;
    return (node, { term, isLeader, votedFor }, before) => {
      if (node === leader) ledTerm = isLeader ? term : undefined;
      if (before === undefined || before.term !== ledTerm || before.snapshot.index === 0) return undefined;
      if (term === ledTerm || votedFor !== node) return undefined;
      return `Node ${node} begins an election, although it got all messages of node ${leader}, the leader of term ${ledTerm}`;
    };
  });
}
