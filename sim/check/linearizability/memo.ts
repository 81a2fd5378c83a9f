/**
 * Remembers the configurations that the search has visited.
 *
 * A configuration is the set of placed answered operations, and the state. Each visit also has the set of unanswered operations
 * that it used. Lowe's memoisation ("Testing for linearizability", 2017, section 3) skips a repeat of the same triple. We skip
 * more. An unanswered operation may never have happened, so whatever can follow a configuration reached with the set `U` can also
 * follow it when reached with a subset of `U`. A visit is therefore skipped if an earlier one used a subset.
 *
 * The memo has at most one entry for each step of the search, and at most `maxMemoWords` words. When it is full it adds nothing.
 * The search stays correct and only gets slower, until its own budget ends it.
 */
import {
  addWords,
  at,
  emptyWordTable,
  findWords,
  mix,
  withCapacity,
  wordsHeld,
  type WordTable,
} from './word-table.js';

/** 2^24 words, 64 MB, for one key's search (searches run one after another). Growing an array may briefly take twice that. */
const maxMemoWords = 16_777_216;

/**
 * The maximum number of a configuration's earlier visits that are tested for having used a subset of the unanswered operations.
 * Beyond them, only a visit with an equal set is found.
 */
const maxSubsetsCompared = 32;

export interface Memo {
  readonly configurations: WordTable;
  /**
   * The sets of unanswered operations that visits have used. Each entry is the configuration's number, followed by the set as a
   * bitset. Empty if the history has no unanswered operations.
   */
  readonly usedSets: WordTable;
  /**
   * The linked list of each configuration's entries in `usedSets`. `firstSet` and `latestSet` are by configuration. `nextSet` is
   * by entry, and has the next entry plus one, or 0 at the end.
   */
  firstSet: Int32Array;
  latestSet: Int32Array;
  nextSet: Int32Array;
}

/** The search's current position, encoded for a lookup in the memo. `words` and `used` are scratch space; the memo copies what it keeps. */
export interface Visit {
  readonly words: Int32Array;
  length: number;
  hash: number;
  /**
   * The bitset of the unanswered operations that the visit has used, from index 1 on. The memo writes the configuration's number
   * to index 0.
   */
  readonly used: Int32Array;
  usedLength: number;
  usedHash: number;
}

export function emptyMemo(): Memo {
  return {
    configurations: emptyWordTable(),
    usedSets: emptyWordTable(),
    firstSet: new Int32Array(8),
    latestSet: new Int32Array(8),
    nextSet: new Int32Array(8),
  };
}

/** Records the visit; false when an earlier visit makes it pointless. */
export function visitFirst(memo: Memo, visit: Visit, hasUnanswered: boolean): boolean {
  const configuration = findWords(memo.configurations, visit.words, visit.length, visit.hash);
  if (configuration === -1) {
    if (isFull(memo)) return true;
    const added = addWords(memo.configurations, visit.words, visit.length, visit.hash);
    if (hasUnanswered) addUsedSet(memo, added, visit, true);
    return true;
  }
  if (!hasUnanswered || subsetWasUsed(memo, configuration, visit)) return false;
  visit.used[0] = configuration;
  const hash = mix(visit.usedHash ^ Math.imul(configuration + 1, 0x9e3779b1));
  if (findWords(memo.usedSets, visit.used, visit.usedLength, hash) !== -1) return false;
  if (!isFull(memo)) addUsedSet(memo, configuration, visit, false);
  return true;
}

function isFull(memo: Memo): boolean {
  return wordsHeld(memo.configurations) + wordsHeld(memo.usedSets) >= maxMemoWords;
}

function addUsedSet(memo: Memo, configuration: number, visit: Visit, isFirst: boolean): void {
  visit.used[0] = configuration;
  const hash = mix(visit.usedHash ^ Math.imul(configuration + 1, 0x9e3779b1));
  const set = addWords(memo.usedSets, visit.used, visit.usedLength, hash);
  memo.nextSet = withCapacity(memo.nextSet, set + 1);
  if (isFirst) {
    memo.firstSet = withCapacity(memo.firstSet, configuration + 1);
    memo.latestSet = withCapacity(memo.latestSet, configuration + 1);
    memo.firstSet[configuration] = set;
  } else {
    memo.nextSet[at(memo.latestSet, configuration)] = set + 1;
  }
  memo.latestSet[configuration] = set;
}

function subsetWasUsed(memo: Memo, configuration: number, visit: Visit): boolean {
  let set = at(memo.firstSet, configuration);
  for (let compared = 0; compared < maxSubsetsCompared && set !== -1; compared++) {
    if (isSubset(memo.usedSets, set, visit)) return true;
    set = at(memo.nextSet, set) - 1;
  }
  return false;
}

function isSubset(sets: WordTable, set: number, visit: Visit): boolean {
  const start = at(sets.starts, set);
  const length = at(sets.starts, set + 1) - start;
  if (length > visit.usedLength) return false;
  for (let index = 1; index < length; index++) {
    if ((at(sets.words, start + index) & ~at(visit.used, index)) !== 0) return false;
  }
  return true;
}
