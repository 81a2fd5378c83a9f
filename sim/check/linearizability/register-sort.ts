/**
 * Judges a register by sorting, if each read identifies the write that it saw (Gibbons and Korach, "Testing shared memories",
 * 1997, theorem 4.2).
 *
 * A write and its reads form a cluster. In a legal order, the operations of a cluster stand together, the write first. Cluster `a`
 * must precede cluster `b` if an operation of `a` was answered before one of `b` was invoked. So the history is linearizable
 * exactly when no read precedes its write, and no two clusters must each precede the other.
 */
import { inInvocationOrder, type Operation } from './history.js';
import type { Contradiction, Decision } from './model.js';
import type { CasRegisterInput, CasRegisterOutput } from './register-operations.js';

type Value = string | null;
type Call = Operation<CasRegisterInput, CasRegisterOutput>;
type Refutation = Contradiction<CasRegisterInput, CasRegisterOutput>;

interface Cluster {
  readonly value: Value;
  /** The write, and then the reads by invocation. The cluster of the initial value has only reads. */
  readonly calls: Call[];
  /** The earliest answer of `calls`, and their latest invocation. */
  firstAnswer: number;
  lastInvocation: number;
}

/** Returns undefined if the history needs the search: it has a compare-and-set, or a read of a value with several writers. */
export function sortRegister(
  operations: readonly Call[],
  initial: Value,
  show: (value: Value) => string,
): Decision<CasRegisterInput, CasRegisterOutput> | undefined {
  if (!operations.every(isReadOrWrite)) return undefined;
  const first: Cluster = { value: initial, calls: [], firstAnswer: -Infinity, lastInvocation: -Infinity };
  const written = operations.map(clusterOfWrite).filter((cluster) => cluster !== undefined);
  const byValue = new Map<Value, Cluster | 'several'>([[initial, first]]);
  for (const cluster of written) byValue.set(cluster.value, byValue.has(cluster.value) ? 'several' : cluster);

  for (const read of inInvocationOrder(operations)) {
    if (read.output?.type !== 'read') continue;
    const cluster = byValue.get(read.output.value);
    if (cluster === 'several') return undefined;
    if (cluster === undefined) return { contradiction: neverWritten(read, show(read.output.value)) };
    const write = cluster === first ? undefined : cluster.calls[0];
    if (write !== undefined && answerOf(read) < write.invokedAt)
      return { contradiction: readTooEarly(read, write, show(cluster.value)) };
    cluster.calls.push(read);
    cluster.firstAnswer = Math.min(cluster.firstAnswer, answerOf(read));
    cluster.lastInvocation = Math.max(cluster.lastInvocation, read.invokedAt);
  }

  // A write that has neither an answer nor a reader need not have happened.
  const sorted = written.filter(({ firstAnswer }) => firstAnswer < Infinity).sort(byStart);
  let latest = first;
  for (const cluster of sorted) {
    if (cluster.firstAnswer < latest.lastInvocation)
      return { contradiction: heldTwice(latest, cluster, latest === first, show) };
    if (cluster.lastInvocation > latest.lastInvocation) latest = cluster;
  }
  return { order: [first, ...sorted].flatMap(({ calls }) => calls) };
}

function isReadOrWrite({ input, output }: Call): boolean {
  if (input.type === 'compareAndSet') return false;
  return output === undefined || output.type === (input.type === 'read' ? 'read' : 'written');
}

function clusterOfWrite(call: Call): Cluster | undefined {
  const { input, invokedAt } = call;
  if (input.type !== 'write') return undefined;
  return { value: input.value, calls: [call], firstAnswer: answerOf(call), lastInvocation: invokedAt };
}

function answerOf({ answeredAt }: Call): number {
  return answeredAt ?? Infinity;
}

/**
 * If `a` sorts before `b` although `b` must precede it, then `a` must also precede `b`:
 *
 * 1. `start(a) <= start(b) <= b.firstAnswer < a.lastInvocation`, so `start(a)` is `a.firstAnswer`.
 * 2. So `a.firstAnswer <= start(b) <= b.lastInvocation`. If all three were equal, the tie would have put `b` first.
 */
function byStart(a: Cluster, b: Cluster): number {
  return startOf(a) - startOf(b) || a.lastInvocation - b.lastInvocation;
}

function startOf({ firstAnswer, lastInvocation }: Cluster): number {
  return Math.min(firstAnswer, lastInvocation);
}

function neverWritten(read: Call, value: string): Refutation {
  return { operations: [read], reason: `a read returns ${value}, and no write of ${value} took effect` };
}

function readTooEarly(read: Call, write: Call, value: string): Refutation {
  return {
    operations: [read, write],
    reason: `a read returns ${value}, and the only write of ${value} begins after that read has ended`,
  };
}

function heldTwice(
  outer: Cluster,
  inner: Cluster,
  isInitial: boolean,
  show: (value: Value) => string,
): Refutation {
  const [value, other] = [show(outer.value), show(inner.value)];
  return {
    operations: inInvocationOrder([...boundsOf(outer), ...boundsOf(inner)]),
    reason: isInitial
      ? `the register holds its initial value ${value} after it has held ${other}, and nobody writes ${value}`
      : `the register holds ${value} both before and after ${other}, and ${value} is written only once`,
  };
}

/** The first operation of a cluster, and those that set its two times. */
function boundsOf({ calls, firstAnswer, lastInvocation }: Cluster): readonly Call[] {
  const bounds = [
    calls[0],
    calls.find(({ answeredAt }) => answeredAt === firstAnswer),
    calls.find(({ invokedAt }) => invokedAt === lastInvocation),
  ];
  return [...new Set(bounds)].filter((call) => call !== undefined);
}
