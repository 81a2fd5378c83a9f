/**
 * Checks a history of transactions against an isolation level. The reads and writes give a graph of dependencies between
 * transactions. A cycle in it is an anomaly, and its edges say which one.
 *
 * There are three verdicts. `unknown` means that the history proves nothing or that the budget ran out, and is not a pass.
 * `invalid` is always right for histories with unique values. `valid` means that nothing contradicts the level. That is nearly a
 * proof for lists that were read often. It is weaker for registers, where the order of most writes is not known.
 */
import { textsOf, type Note } from '../note.js';
import { isLevel, type Anomaly, type IsolationLevel } from './anomaly.js';
import { searchCycles } from './cycle-search.js';
import { addDependencies, findLostUpdates } from './dependencies.js';
import { gatherFacts, type Facts } from './facts.js';
import {
  copyOfFindings,
  hasForbidden,
  inOrder,
  noFindings,
  notesOfFindings,
  type Findings,
} from './findings.js';
import { arrange, noEdges, type EdgeList } from './graph.js';
import type { HistoryModel, Transaction } from './history.js';
import { addImpliedOrders, rulesOf } from './implied-order.js';
import { observeLists } from './list-append.js';
import type { Observed } from './observed.js';
import { addPhantoms } from './phantom.js';
import { orderRegisters } from './register-time.js';
import { observeRegisters } from './rw-register.js';
import { addSessionEdges, addTimeEdges, findSessions, noteOverlap, type Session } from './time-order.js';

/** The options of `checkIsolation`. */
export interface IsolationOptions {
  readonly model: HistoryModel;
  readonly level: IsolationLevel;
  /**
   * The maximum number of nodes and edges that the search visits; at least 1. The default is 50,000,000. A limit below the size
   * of the graph makes the verdict `unknown`. Above that, more steps give shorter examples, but never another verdict.
   */
  readonly maxSteps?: number;
}

/** Counts of what `checkIsolation` has looked at. */
export interface IsolationStatistics {
  readonly transactions: number;
  readonly committed: number;
  readonly aborted: number;
  readonly unknown: number;
  /** The number of transactions with an unknown outcome that must have committed, because their writes were read. */
  readonly resolved: number;
  readonly operations: number;
  readonly keys: number;
  /** The number of writes in the history, whatever the outcome of their transactions. */
  readonly writes: number;
  /** The number of reads with a known result in committed transactions. A scan counts once, and once more for each key that it found. */
  readonly reads: number;
  /**
   * The number of dependencies of each kind. `realtime` counts only the edges that the checker draws; it leaves out pairs that
   * follow by transitivity.
   */
  readonly edges: {
    readonly ww: number;
    readonly wr: number;
    readonly rw: number;
    readonly predicateRw: number;
    readonly session: number;
    readonly realtime: number;
  };
}

/** The verdict of `checkIsolation`, with the anomalies that it found. */
export interface IsolationResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  readonly level: IsolationLevel;
  /** A few anomalies of each name. Those that the level forbids come first. */
  readonly anomalies: readonly Anomaly[];
  /** Caveats on the verdict. */
  readonly notes: readonly string[];
  readonly statistics: IsolationStatistics;
}

const defaultMaxSteps = 50_000_000;

/**
 * Checks a history against a level. Throws an Error for a malformed history (`findTransactionProblems` tells most of it
 * beforehand), and for a level or a budget that makes no sense.
 *
 * @example
 * const common = { client: 'c', outcome: 'committed', invokedAt: 0, answeredAt: 9 } as const;
 * checkIsolation(
 *   [
 *     { ...common, id: 1, operations: [{ type: 'list', key: 'x', values: [] }, { type: 'append', key: 'y', value: 1 }] },
 *     { ...common, id: 2, operations: [{ type: 'list', key: 'y', values: [] }, { type: 'append', key: 'x', value: 1 }] },
 *   ],
 *   { model: 'list-append', level: 'serializable' },
 * ).anomalies[0]?.title; // 'write skew'
 */
export function checkIsolation(
  history: readonly Transaction[],
  { model, level, maxSteps = defaultMaxSteps }: IsolationOptions,
): IsolationResult {
  const result = checkWithNotes(history, { model, level, maxSteps });
  return { ...result, notes: textsOf(result.notes) };
}

/** As `checkIsolation`, with the rule of each note. */
export function checkWithNotes(
  history: readonly Transaction[],
  { model, level, maxSteps = defaultMaxSteps }: IsolationOptions,
): Omit<IsolationResult, 'notes'> & { readonly notes: readonly Note[] } {
  if (!isLevel(level)) throw new Error(`There is no isolation level "${String(level)}".`);
  if (!(maxSteps >= 1)) throw new Error(`maxSteps is ${maxSteps}; a search needs a budget of at least 1.`);
  const facts = gatherFacts(history, model, level);
  const singles = noFindings(level);
  const observed = model === 'list-append' ? observeLists(facts, singles) : observeRegisters(facts, singles);
  const sessions = findSessions(facts);
  if (model === 'rw-register') orderRegisters(facts, singles, observed, sessions.sessions);
  findLostUpdates(facts, singles, observed);
  const { drawn, findings, gaveUp, cutShort } = search(facts, observed, sessions.sessions, singles, maxSteps);
  const { edges } = drawn;
  const statistics = {
    ...countHistory(facts, observed),
    edges: drawn.counts,
  };
  const anomalies = withoutEchoes(inOrder(findings));
  const isInvalid = anomalies.some(({ allowed }) => !allowed);
  const emptiness = whyNothing(statistics);
  const under = (rule: Note['rule'], texts: readonly string[]): readonly Note[] =>
    texts.map((text) => ({ rule, text }));
  const tooLarge = `The graph has ${edges.nodes + edges.count} nodes and edges, more than maxSteps = ${maxSteps} allows to look at.`;
  const tooLong = 'The budget ended before the shortest examples were found; raise maxSteps for better ones.';
  const notes = [
    ...under(
      statistics.committed === 0 ? 'nothing succeeded' : 'nothing was read',
      isInvalid || emptiness === undefined ? [] : [emptiness],
    ),
    ...under('the search gave up', gaveUp ? [tooLarge] : []),
    ...under('examples are left out', [
      ...(cutShort && !gaveUp ? [tooLong] : []),
      ...notesOfFindings(findings),
    ]),
    ...under('a client overlaps itself', noteOverlap(facts, sessions)),
  ];
  const isOpen = gaveUp || emptiness !== undefined;
  return {
    verdict: isInvalid ? 'invalid' : isOpen ? 'unknown' : 'valid',
    level,
    anomalies,
    notes,
    statistics,
  };
}

/** The maximum number of edges that the search for implied orders of registers follows. That takes about a fifth of a second. */
const mostImpliedSteps = 20_000_000;

interface Searched extends ReturnType<typeof searchCycles> {
  readonly drawn: Drawn;
  /** The findings that were passed in, and the cycles found. */
  readonly findings: Findings;
}

/**
 * Searches the dependency graph for cycles. For registers it repeatedly adds the orders of writes that the graph implies, and
 * searches again. It stops at the first forbidden anomaly, because a contradiction would imply any order.
 */
function search(
  facts: Facts,
  observed: Observed,
  sessions: readonly Session[],
  singles: Findings,
  maxSteps: number,
): Searched {
  const rules =
    facts.model === 'rw-register' && !hasForbidden(singles)
      ? [...rulesOf(facts.level, facts.history.length)]
      : [];
  let left = mostImpliedSteps;
  for (;;) {
    const drawn = drawGraph(facts, observed, sessions);
    const findings = copyOfFindings(singles);
    const graph = arrange(drawn.edges);
    const cycles = searchCycles(facts, findings, drawn.edges, graph, maxSteps);
    if (cycles.gaveUp || hasForbidden(findings)) return { ...cycles, drawn, findings };
    for (let found = 0; found === 0;) {
      const [rule] = rules;
      if (rule === undefined || left <= 0) return { ...cycles, drawn, findings };
      const implied = addImpliedOrders(facts, observed, graph, rule, left);
      // Charge every round for rebuilding the graph, even if it followed no edge, so that the loop ends.
      left -= implied.steps + facts.history.length + 1;
      ({ found } = implied);
      if (found === 0) rules.shift();
    }
  }
}

interface Drawn {
  readonly edges: EdgeList;
  readonly counts: IsolationStatistics['edges'];
}

function drawGraph(facts: Facts, observed: Observed, sessions: readonly Session[]): Drawn {
  const { history } = facts;
  const edges = noEdges(history.length, 2 * facts.operationKey.length + 4 * history.length);
  const data = addDependencies(facts, observed, edges);
  const predicateRw = addPhantoms(facts, observed, edges);
  const beforeSessions = edges.count;
  addSessionEdges(facts, sessions, edges);
  const beforeTime = edges.count;
  addTimeEdges(facts, edges);
  const session = beforeTime - beforeSessions;
  return { edges, counts: { ...data, predicateRw, session, realtime: edges.count - beforeTime } };
}

/** Leaves out a cycle among the versions of one key if a cycle of transactions shows the same contradiction more plainly. */
function withoutEchoes(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const plain = anomalies.filter(({ cycle, allowed }) => cycle !== undefined && !allowed);
  return anomalies.filter(
    ({ name, transactions }) =>
      name !== 'cyclic-versions' ||
      !plain.some((other) => transactions.some((id) => other.transactions.includes(id))),
  );
}

function countHistory(facts: Facts, observed: Observed): Omit<IsolationStatistics, 'edges'> {
  const count = (outcome: Transaction['outcome']): number =>
    facts.history.reduce((sum, transaction) => sum + (transaction.outcome === outcome ? 1 : 0), 0);
  const committed = count('committed');
  return {
    transactions: facts.history.length,
    committed,
    aborted: count('aborted'),
    unknown: count('unknown'),
    resolved: facts.present.reduce((sum, present) => sum + present, 0) - committed,
    operations: facts.operationKey.length,
    keys: facts.keys.length,
    writes: facts.operationVersion.reduce((sum, version) => sum + (version === -1 ? 0 : 1), 0),
    reads: observed.readers.length + observed.scans.length,
  };
}

/**
 * The reason why the history proves nothing, such as having no committed transaction; undefined if it tests something. Such a
 * history gets the verdict `unknown`.
 */
function whyNothing({ committed, reads, edges }: Omit<IsolationStatistics, never>): string | undefined {
  if (committed === 0) return 'No transaction was committed, so the history proves nothing.';
  if (reads === 0)
    return 'No committed transaction read anything from outside, so the history proves nothing.';
  if (edges.ww + edges.wr + edges.rw + edges.predicateRw === 0)
    return 'No transaction read or replaced what another one wrote, so the history proves nothing.';
  return undefined;
}
