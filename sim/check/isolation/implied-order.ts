/**
 * The order of a register's versions that follows from the order of transactions.
 *
 * Reads name the write that they saw, but not the order of two writes. Where one transaction must come before another, that order
 * follows all the same, because the contrary would close a cycle that the level forbids:
 *
 * - `writers`: a writer that comes before another writer of the key wrote the earlier version.
 * - `readers`: a writer that comes before a reader of the key wrote the version that was read, or an earlier one.
 *
 * Each order gives new edges, which may imply more orders. So the caller applies a rule until nothing new follows, and then the next
 * one: first those that hold at weak levels, since what contradicts them is explained best.
 */
import { isAtLeast, type IsolationLevel } from './anomaly.js';
import { isPresent, nobody, writerOf, type Facts } from './facts.js';
import { edgeType, type Graph } from './graph.js';
import { at, byteAt, groupBy, ints, push } from './ints.js';
import { addOrder, orderKnownBy, type Observed } from './observed.js';

/** The number of versions whose reachability is computed in one pass, one for each bit of an integer. */
const TOGETHER = 31;

/**
 * With more transactions than this, no orders are inferred from session and real-time edges. Those relate nearly all pairs, and
 * `register-time.ts` has already ordered the transactions that touched the same key.
 */
const MAX_WITH_TIME = 2_000;

export interface Rule {
  readonly by: 'writers' | 'readers';
  /** The types of edges that say which transaction comes first. */
  readonly mask: number;
  /** The value of `orderKnownBy` with which the rule records its orders. */
  readonly how: number;
}

/** The rules that hold at a level, in the order in which they are applied. */
export function rulesOf(level: IsolationLevel, transactions: number): readonly Rule[] {
  const writes = edgeType.ww | edgeType.link;
  if (!isAtLeast(level, 'read-committed'))
    return [{ by: 'writers', mask: writes, how: orderKnownBy.implied }];
  const data = writes | edgeType.wr;
  const rules: Rule[] = [{ by: 'writers', mask: data, how: orderKnownBy.implied }];
  if (isAtLeast(level, 'snapshot-isolation') || isAtLeast(level, 'repeatable-read'))
    rules.push({ by: 'readers', mask: data, how: orderKnownBy.impliedByRead });
  if (!isAtLeast(level, 'repeatable-read')) return rules;
  const anti = data | edgeType.rw | (isAtLeast(level, 'serializable') ? edgeType.predicateRw : 0);
  rules.push({ by: 'writers', mask: anti, how: orderKnownBy.impliedByAnti });
  rules.push({ by: 'readers', mask: anti, how: orderKnownBy.impliedByAnti });
  if (!isAtLeast(level, 'strong-session-serializable') || transactions > MAX_WITH_TIME) return rules;
  const timed = anti | edgeType.session | (isAtLeast(level, 'strict-serializable') ? edgeType.time : 0);
  rules.push({ by: 'writers', mask: timed, how: orderKnownBy.impliedByTime });
  rules.push({ by: 'readers', mask: timed, how: orderKnownBy.impliedByTime });
  return rules;
}

export interface Implied {
  /** The number of new orders. */
  readonly found: number;
  /** Edges that were looked at. */
  readonly steps: number;
}

/** Adds the orders that follow from the graph as it is now. It ends early when it has looked at `maxSteps` edges. */
export function addImpliedOrders(
  facts: Facts,
  observed: Observed,
  graph: Graph,
  { by, mask, how }: Rule,
  maxSteps: number,
): Implied {
  const versions = competingVersions(facts);
  const known = new Set<number>();
  const nameOf = (before: number, after: number): number => before * facts.valueOf.length + after;
  for (let pair = 0; pair < observed.before.length; pair++)
    known.add(nameOf(at(observed.before.items, pair), at(observed.after.items, pair)));
  const reads = groupBy(observed.readers, facts.history.length);
  const writers = ints(versions.length + 1);
  for (const version of versions) push(writers, writerOf(facts, version));
  const writes = groupBy(writers, facts.history.length);
  const written = writes.items.map((place) => versions[place] as number);
  const seen = reads.items.map((read) => at(observed.seen.items, read));
  const keyOf = (version: number): number => at(facts.keyOf.items, version);
  const [writtenKeys, seenKeys] = [written.map(keyOf), seen.map(keyOf)];
  /** By key: a mask with the bits that stand for its versions in this pass. */
  const ofKey = new Int32Array(facts.keys.length);
  const run: Run = {
    graph,
    mask,
    reach: new Int32Array(graph.nodes),
    waiting: [],
    steps: 0,
  };
  let found = 0;
  const note = (before: number, after: number): void => {
    const name = nameOf(before, after);
    if (before === after || known.has(name)) return;
    known.add(name);
    addOrder(observed, before, after, how);
    found += 1;
  };
  for (let first = 0; first < versions.length && run.steps < maxSteps; first += TOGETHER) {
    const followed = versions.slice(first, first + TOGETHER);
    followed.forEach((version, bit) => {
      ofKey[keyOf(version)] = at(ofKey, keyOf(version)) | (1 << bit);
    });
    const notes = (bits: number, after: number): void => {
      for (let rest = bits; rest !== 0; rest &= rest - 1) {
        note(followed[31 - Math.clz32(rest & -rest)] as number, after);
      }
    };
    follow(
      run,
      followed.map((version) => writerOf(facts, version)),
      (transaction, bits) => {
        let passing = bits;
        for (
          let place = at(writes.starts, transaction);
          place < at(writes.starts, transaction + 1);
          place++
        ) {
          const earlier = bits & at(ofKey, at(writtenKeys, place));
          if (earlier === 0) continue;
          if (by === 'writers') notes(earlier, at(written, place));
          // Stop propagating the key's earlier versions here. Later transactions are ordered after this writer's own version, and
          // so after those too.
          passing &= ~earlier;
        }
        if (by === 'writers') return passing;
        for (let place = at(reads.starts, transaction); place < at(reads.starts, transaction + 1); place++) {
          const earlier = bits & at(ofKey, at(seenKeys, place));
          if (earlier === 0) continue;
          const version = at(seen, place);
          // Skip a read that found the key absent: it already has an anti-dependency on every writer of the key.
          if (writerOf(facts, version) === nobody || facts.overwritten.items[version] === 1) continue;
          notes(earlier, version);
        }
        return passing;
      },
    );
    for (const version of followed) ofKey[keyOf(version)] = 0;
  }
  return { found, steps: run.steps };
}

/** The versions whose order is in question: for each key that several committed transactions wrote, the last write of each of them. */
function competingVersions(facts: Facts): readonly number[] {
  const ofKey = facts.keys.map((): number[] => []);
  for (let version = 0; version < facts.valueOf.length; version++) {
    if (facts.overwritten.items[version] === 0 && isPresent(facts, writerOf(facts, version)))
      ofKey[at(facts.keyOf.items, version)]?.push(version);
  }
  return ofKey.filter((versions) => versions.length > 1).flat();
}

interface Run {
  readonly graph: Graph;
  readonly mask: number;
  /** By node: a mask of the versions whose writers have a path to it. All masks are 0 between two passes. */
  readonly reach: Int32Array;
  readonly waiting: number[];
  steps: number;
}

/**
 * Computes which nodes each source reaches, by propagating one bit for each source along the edges. `arrive` gets the bits that
 * newly reach a transaction, and returns those to propagate further.
 */
function follow(
  run: Run,
  sources: readonly number[],
  arrive: (transaction: number, bits: number) => number,
): void {
  const { graph, mask, reach, waiting } = run;
  const { starts, targets, types, transactions } = graph;
  const touched: number[] = [];
  const goOn = (node: number, bits: number): void => {
    const end = at(starts, node + 1);
    run.steps += end - at(starts, node);
    for (let slot = at(starts, node); slot < end; slot++) {
      if ((byteAt(types, slot) & mask) === 0) continue;
      const target = at(targets, slot);
      const fresh = bits & ~at(reach, target);
      if (fresh === 0) continue;
      if (reach[target] === 0) touched.push(target);
      reach[target] = at(reach, target) | fresh;
      waiting.push(target, fresh);
    }
  };
  sources.forEach((source, bit) => goOn(source, 1 << bit));
  while (waiting.length > 0) {
    const bits = waiting.pop() as number;
    const node = waiting.pop() as number;
    const passing = node < transactions ? arrive(node, bits) : bits;
    if (passing !== 0) goOn(node, passing);
  }
  for (const node of touched) reach[node] = 0;
}
