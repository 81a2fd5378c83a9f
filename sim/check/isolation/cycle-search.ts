/**
 * Finds which kinds of cycles the graph has, with one short example of each kind in every strongly connected component.
 *
 * The components alone decide whether a level holds, in linear time: a component over the edges that matter for the level
 * contains a forbidden cycle. For snapshot isolation each node is first split in two, "entered by an anti-dependency" and
 * "entered otherwise", and edges that would make two anti-dependencies adjacent are left out. Only the search for the shortest
 * example costs more, and the budget limits it. The verdict follows from the examples, so a component with a forbidden cycle must give
 * one, whatever is left of the budget.
 */
import { present } from '../../../core/machine/assert.js';
import type { Facts } from './facts.js';
import type { Findings } from './findings.js';
import {
  addBareEdge,
  antiDependency,
  arrange,
  edgeType,
  findComponents,
  isInside,
  noEdges,
  type Components,
  type EdgeList,
  type Graph,
} from './graph.js';
import { at, byteAt } from './ints.js';
import { reportCycle } from './cycle.js';
import { createWalker, findWayBack, type Question, type Rule, type Walker } from './walk.js';

export interface SearchResult {
  /** True when the budget did not even suffice to look at every edge once. */
  readonly gaveUp: boolean;
  /** True when the search stopped early, so that shorter cycles, or more of them, may exist. */
  readonly cutShort: boolean;
}

const { ww, wr, rw, predicateRw, session, time, link } = edgeType;
const allEdges = ww | wr | rw | predicateRw | session | time | link;

interface Stage {
  /** Edges that the cycle may use. */
  readonly mask: number;
  /** The edge types with which the search begins, so that the cycle has an edge of one of them. */
  readonly begins: number;
  readonly rule: Rule;
}

const dataStages: readonly Stage[] = [
  { mask: ww, begins: ww, rule: 'any' },
  { mask: ww | wr, begins: wr, rule: 'any' },
  { mask: ww | wr | rw | predicateRw | link, begins: antiDependency, rule: 'single' },
  { mask: ww | wr | rw | predicateRw | link, begins: antiDependency, rule: 'nonadjacent' },
  { mask: ww | wr | rw | link, begins: rw, rule: 'any' },
  { mask: ww | wr | rw | predicateRw | link, begins: predicateRw, rule: 'any' },
];

/**
 * The searches for cycles that may use the edge types in `order` (session or real-time order), and must have an edge of a type in
 * `begins`.
 */
function orderStages(order: number, begins: number): readonly Stage[] {
  const data = ww | wr | link | order;
  return [
    { mask: ww | link | order, begins, rule: 'any' },
    { mask: data, begins, rule: 'any' },
    { mask: data | antiDependency, begins, rule: 'single' },
    { mask: data | rw, begins, rule: 'any' },
    { mask: data | antiDependency, begins, rule: 'any' },
  ];
}

/** After the first example of a component, this many other edges are tried for a shorter one. */
const triesForShorter = 64;

/** No cycle is shorter than two transactions. */
const shortest = 2;

/** Cycles of fewer transactions than this are looked for first. */
const shortLimit = 5;

interface Search {
  readonly facts: Facts;
  readonly findings: Findings;
  readonly edges: EdgeList;
  readonly graph: Graph;
  readonly walker: Walker;
  readonly maxSteps: number;
  cutShort: boolean;
}

export function searchCycles(
  facts: Facts,
  findings: Findings,
  edges: EdgeList,
  graph: Graph,
  maxSteps: number,
): SearchResult {
  if (edges.nodes + edges.count > maxSteps) return { gaveUp: true, cutShort: true };
  const whole = findComponents(graph, allEdges);
  if (whole.count === 0) return { gaveUp: false, cutShort: false };
  const search: Search = {
    facts,
    findings,
    edges,
    graph,
    walker: createWalker(graph),
    maxSteps,
    cutShort: false,
  };
  const isDataCycle = runStages(search, whole, dataStages);
  // If the data dependencies alone form a cycle, session and real-time edges are searched only if the level promises those
  // orders.
  const { level } = facts;
  const isStrict = level === 'strict-serializable';
  const isSession = isStrict || level === 'strong-session-serializable';
  const isSessionCycle =
    (isSession || !isDataCycle) && runStages(search, whole, orderStages(session, session));
  if (isStrict || !(isDataCycle || isSessionCycle))
    runStages(search, whole, orderStages(session | time, time));
  return { gaveUp: false, cutShort: search.cutShort };
}

/** Runs these searches for cycles, and reports what they find. Returns true if the edges of any of them form a cycle. */
function runStages(search: Search, whole: Components, stages: readonly Stage[]): boolean {
  const known = new Map<number, Components>();
  let isCyclic = false;
  for (const stage of stages) {
    let components = known.get(stage.mask);
    if (components === undefined) {
      components = findComponents(search.graph, stage.mask, whole);
      known.set(stage.mask, components);
    }
    if (components.count === 0) continue;
    isCyclic = true;
    const isStart = stage.rule === 'nonadjacent' ? doubledStarts(search.graph, components, stage) : undefined;
    for (let component = 0; component < components.count; component++)
      runComponent(search, stage, components, component, isStart);
  }
  return isCyclic;
}

type IsStart = (source: number, slot: number) => boolean;

/**
 * Returns a test of whether an anti-dependency lies on a cycle in which no two anti-dependencies are adjacent. It uses a graph in
 * which each node is doubled: entered by an anti-dependency, or entered otherwise.
 */
function doubledStarts(graph: Graph, components: Components, { mask }: Stage): IsStart {
  const doubled = noEdges(2 * graph.nodes);
  forEachInside(graph, components, mask, (source, slot) => {
    const target = at(graph.targets, slot);
    const type = byteAt(graph.types, slot);
    for (const bit of [0, 1]) {
      const isAnti = (type & antiDependency) !== 0;
      if (isAnti && bit === 1) continue;
      const after = type === link ? bit : isAnti ? 1 : 0;
      addBareEdge(doubled, 2 * source + bit, 2 * target + after, type);
    }
  });
  const { of } = findComponents(arrange(doubled), mask);
  return (source, slot) => of[2 * source] !== -1 && of[2 * source] === of[2 * at(graph.targets, slot) + 1];
}

function forEachInside(
  graph: Graph,
  components: Components,
  mask: number,
  visit: (source: number, slot: number) => void,
): void {
  for (let index = 0; index < components.nodes.length; index++) {
    const source = at(components.nodes.items, index);
    for (let slot = at(graph.starts, source); slot < at(graph.starts, source + 1); slot++) {
      if ((byteAt(graph.types, slot) & mask) !== 0 && isInside(graph, components, source, slot))
        visit(source, slot);
    }
  }
}

/** Looks for the shortest cycle of the stage's kind in one component, and reports it. */
function runComponent(
  search: Search,
  { mask, begins, rule }: Stage,
  components: Components,
  component: number,
  isStart: IsStart | undefined,
): void {
  const { graph, walker, maxSteps } = search;
  let best: readonly number[] | undefined;
  let bestLength = Infinity;
  let tries = 0;
  /** An edge that was tried, and whether the budget has kept the last sweep from the others. */
  let tried: Pick<Question, 'source' | 'slot'> | undefined;
  let isCut = false as boolean;
  const first = at(components.starts.items, component);
  const last = at(components.starts.items, component + 1);
  const sweep = (limit: number, budget: number): void => {
    tries = 0;
    isCut = false;
    for (let index = first; index < last && bestLength > shortest; index++) {
      const source = at(components.nodes.items, index);
      for (let slot = at(graph.starts, source); slot < at(graph.starts, source + 1); slot++) {
        if ((byteAt(graph.types, slot) & begins) === 0 || !isInside(graph, components, source, slot))
          continue;
        if (isStart !== undefined && !isStart(source, slot)) continue;
        // The first try is made even over budget.
        if (tries > 0 && walker.steps > budget) {
          search.cutShort = isCut = true;
          return;
        }
        if (best !== undefined && tries > triesForShorter) return;
        tries += 1;
        tried = { source, slot };
        const below = Math.min(bestLength, limit);
        const found = findWayBack(walker, { source, slot, mask, rule, components, below });
        if (found === undefined) continue;
        best = found;
        bestLength = found.filter((step) => at(graph.targets, step) < graph.transactions).length;
        tries = 1;
      }
    }
  };
  // Search everywhere for short cycles before spending the budget on a long one.
  sweep(shortLimit, Math.min(maxSteps, walker.steps + maxSteps / 20));
  if (best === undefined) sweep(Infinity, maxSteps);
  // Under the rule "any", each edge inside a component is on a cycle. The doubled graph promises less: a way that may pass the edge's
  // source twice. Its second loop is forbidden too, and a whole sweep would have found that or left it to an earlier stage.
  if (best === undefined && tried !== undefined && (rule === 'any' || (rule === 'nonadjacent' && isCut)))
    best = present(
      findWayBack(walker, { ...tried, mask, rule, components, below: Infinity, mayPassSource: true }),
      () => `component ${component} has no cycle through the edge from node ${tried?.source}`,
    );
  if (best !== undefined) reportCycle(search.facts, search.findings, search.edges, graph, best);
}
