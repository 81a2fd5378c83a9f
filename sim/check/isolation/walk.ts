/**
 * Given an edge, finds the cycle through it with the fewest transactions, under a rule about anti-dependencies.
 *
 * The search is breadth first, over pairs of a node and one bit. A step into a helper node costs nothing and a step into a
 * transaction costs one, so length counts transactions. The walker is mutable and private to one check.
 */
import { antiDependency, edgeType, type Components, type Graph } from './graph.js';
import { at, byteAt } from './ints.js';

/**
 * The constraint on a cycle's anti-dependencies; the search tracks it with one bit for each node. `any`: none. `single`: exactly
 * one anti-dependency, and the bit says whether the path has had it. `nonadjacent`: no two in succession, also around the end,
 * and the bit says whether the path's last dependency was one.
 */
export type Rule = 'any' | 'single' | 'nonadjacent';

export interface Walker {
  readonly graph: Graph;
  /**
   * By search state (a node and one bit): the number of the last search that visited it. `bySlot` and `byState` have the edge and
   * the state from which it was reached.
   */
  readonly seen: Int32Array;
  readonly bySlot: Int32Array;
  readonly byState: Int32Array;
  frontier: Int32Array;
  next: Int32Array;
  search: number;
  /** Edges looked at so far. */
  steps: number;
}

export function createWalker(graph: Graph): Walker {
  const states = 2 * graph.nodes;
  return {
    graph,
    seen: new Int32Array(states),
    bySlot: new Int32Array(states),
    byState: new Int32Array(states),
    frontier: new Int32Array(states),
    next: new Int32Array(states),
    search: 0,
    steps: 0,
  };
}

export interface Question {
  readonly source: number;
  /** The edge from `source` with which the cycle begins, as its position in the graph's arrays. */
  readonly slot: number;
  readonly mask: number;
  readonly rule: Rule;
  /** The cycle stays inside the component of `source`. */
  readonly components: Components;
  /** The cycle must have fewer transactions than this. */
  readonly below: number;
  /**
   * The way may return to `source` by an edge that the rule does not allow as the last one, and go on from there. The result is then
   * only the part after that return, which is a cycle without the given edge.
   */
  readonly mayPassSource?: boolean;
}

/**
 * Finds the shortest cycle that begins with the given edge. Returns the positions of its edges in the graph's arrays; undefined
 * if there is none.
 */
export function findWayBack(walker: Walker, question: Question): readonly number[] | undefined {
  const { graph } = walker;
  const { source, slot, mask, rule, components, below, mayPassSource = false } = question;
  const component = components.of[source];
  const isAnti = (byteAt(graph.types, slot) & antiDependency) !== 0;
  const startBit = rule !== 'any' && isAnti ? 1 : 0;
  walker.search += 1;
  let length = 0;
  let size = 0;
  let sizeOfNext = 0;
  const enter = (node: number, bit: number, bySlot: number, byState: number): void => {
    const state = 2 * node + bit;
    if (walker.seen[state] === walker.search) return;
    walker.seen[state] = walker.search;
    walker.bySlot[state] = bySlot;
    walker.byState[state] = byState;
    if (node >= graph.transactions) walker.frontier[size++] = state;
    else walker.next[sizeOfNext++] = state;
  };
  enter(at(graph.targets, slot), startBit, slot, -1);
  for (;;) {
    for (let index = 0; index < size; index++) {
      const state = at(walker.frontier, index);
      const node = state >> 1;
      const end = at(graph.starts, node + 1);
      for (let out = at(graph.starts, node); out < end; out++) {
        walker.steps += 1;
        const type = byteAt(graph.types, out);
        if ((type & mask) === 0) continue;
        const target = at(graph.targets, out);
        if (components.of[target] !== component) continue;
        const bit = nextBit(rule, state & 1, type);
        if (bit === -1) continue;
        if (target === source && isEnd(rule, bit, isAnti))
          return retrace(walker, out, state, mayPassSource ? source : -1);
        if (target !== source || mayPassSource) enter(target, bit, out, state);
      }
    }
    if (sizeOfNext === 0) return undefined;
    // The states in `next` have one more transaction on their path, and closing the cycle takes at least one further.
    length += 1;
    if (length + 1 >= below) return undefined;
    [walker.frontier, walker.next] = [walker.next, walker.frontier];
    [size, sizeOfNext] = [sizeOfNext, 0];
  }
}

/** The search's bit (see `Rule`) after an edge of this type, or -1 if the rule forbids the edge there. */
function nextBit(rule: Rule, bit: number, type: number): number {
  if (rule === 'any' || type === edgeType.link) return bit;
  const isAnti = (type & antiDependency) !== 0;
  if (rule === 'single') return isAnti ? (bit === 1 ? -1 : 1) : bit;
  return isAnti ? (bit === 1 ? -1 : 1) : 0;
}

function isEnd(rule: Rule, bit: number, startsWithAnti: boolean): boolean {
  if (rule === 'any') return true;
  return rule === 'single' ? bit === 1 : bit === 0 || !startsWithAnti;
}

/** @param since the node at which the way is cut off; -1 for none. */
function retrace({ bySlot, byState }: Walker, last: number, from: number, since: number): readonly number[] {
  const slots = [last];
  for (let state = from; state !== -1 && state >> 1 !== since; state = at(byState, state))
    slots.push(at(bySlot, state));
  return slots.reverse();
}
