/** The stages of the exercise on snapshots, and what they check. The judge sees only requests and answers. */

import { defineExercise } from 'wavetank';
import type { Operation, Workload } from 'wavetank/sim';

export interface Transfer {
  readonly type: 'transfer';
  readonly id: string;
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}
export type Request =
  | Transfer
  | { readonly type: 'statement'; readonly node?: number }
  | { readonly type: 'snapshot'; readonly id: string };

/** An account at one moment. `booked` is the length of its statement. */
export interface Account {
  readonly balance: number;
  readonly booked: number;
}
export interface Snapshot {
  /** By node. */
  readonly accounts: Readonly<Record<number, Account>>;
  /** The ids of the transfers that are on their way, in any order. */
  readonly inFlight: readonly string[];
}
export type Answer = { readonly ok: true } | { readonly statement: readonly string[] } | Snapshot;

const OPENING_BALANCE = 1_000;
const FORM = 'answers have the form of the task';
const BOOKS = 'each transfer is booked once at each end';
const CUT = 'a snapshot is consistent';
const FRESH = 'a snapshot is not older than its request';
const AT_ONCE = 'transfers do not wait';
const LINK_MS = 100;

type Call = Operation<Request, Answer>;
type Statements = ReadonlyMap<number, readonly string[]>;
interface Violation {
  readonly property: string;
  readonly detail: string;
  readonly call: Call | undefined;
}

const isIds = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((id) => typeof id === 'string');
const isFinal = ({ client }: Call): boolean => client.startsWith('final ');
const nameOf = ({ id, amount, from, to }: Transfer): string =>
  `the transfer ${id} (${amount} from node ${from} to node ${to})`;

/** The node that a request for a statement went to. */
function nodeOf({ client, input }: Call): number {
  return (input.type === 'statement' ? input.node : undefined) ?? Number(client.replace('final ', ''));
}

function statementOf({ input, output }: Call): readonly string[] | undefined {
  const { statement } = Object(output) as { readonly statement?: unknown };
  return input.type === 'statement' && isIds(statement) ? statement : undefined;
}

/** The last statement of each node after the faults. It is the true order of that node's bookings. */
function finalStatements(history: readonly Call[]): Statements | undefined {
  const finals = history.filter(isFinal);
  const statements = new Map<number, readonly string[]>();
  for (const call of finals) {
    const statement = statementOf(call);
    if (statement !== undefined) statements.set(nodeOf(call), statement);
  }
  return finals.length > 0 && finals.every((call) => statements.has(nodeOf(call))) ? statements : undefined;
}

function transfersOf(history: readonly Call[]): ReadonlyMap<string, Transfer & { readonly call: Call }> {
  return new Map(
    history.flatMap((call) =>
      call.input.type === 'transfer' ? [[call.input.id, { ...call.input, call }]] : [],
    ),
  );
}

function wrongStatement(history: readonly Call[]): Violation | undefined {
  const call = history.find(
    (each) => each.input.type === 'statement' && each.answeredAt !== undefined && !statementOf(each),
  );
  return call && { property: FORM, detail: 'The answer must be { statement }, with a list of ids.', call };
}

function wrongBooks(history: readonly Call[], statements: Statements): Violation | undefined {
  const transfers = transfersOf(history);
  const broken = (node: number, detail: string): Violation => ({
    property: BOOKS,
    detail,
    call: history.findLast((call) => isFinal(call) && nodeOf(call) === node && statementOf(call)),
  });
  for (const [node, statement] of statements) {
    const odd = statement.find((id) => transfers.get(id)?.from !== node && transfers.get(id)?.to !== node);
    if (odd !== undefined)
      return broken(node, `Node ${node} has booked ${odd}, which is no transfer from or to it.`);
  }
  for (const transfer of transfers.values()) {
    const { id, from, to, call } = transfer;
    const times = (node: number): number => statements.get(node)?.filter((each) => each === id).length ?? 0;
    // A request without an answer may never have arrived.
    if (call.answeredAt === undefined && times(from) + times(to) === 0) continue;
    const node = [from, to].find((end) => times(end) !== 1);
    if (node !== undefined)
      return broken(node, `Node ${node} has booked ${nameOf(transfer)} ${times(node)} times.`);
  }
  const changed = history.find((call) =>
    statementOf(call)?.some((id, place) => statements.get(nodeOf(call))?.[place] !== id),
  );
  return (
    changed && { ...broken(0, 'A later statement of the node does not begin with this one.'), call: changed }
  );
}

function wrongSnapshot(call: Call, history: readonly Call[], statements: Statements): Violation | undefined {
  const broken = (property: string, detail: string): Violation => ({ property, detail, call });
  const { accounts, inFlight } = Object(call.output) as Partial<Snapshot>;
  if (!isIds(inFlight)) return broken(FORM, 'A snapshot must have `inFlight`, a list of ids.');
  const transfers = transfersOf(history);
  const recorded = new Map<number, readonly string[]>();
  for (const [node, statement] of statements) {
    const { balance, booked = -1 } = Object(accounts?.[node]) as Partial<Account>;
    if (typeof balance !== 'number' || !Number.isInteger(booked) || booked < 0)
      return broken(
        FORM,
        `The snapshot lacks accounts[${node}], with the numbers \`balance\` and \`booked\`.`,
      );
    if (booked > statement.length)
      return broken(
        CUT,
        `The snapshot has ${booked} bookings of node ${node}, which only ever made ${statement.length}.`,
      );
    const ids = statement.slice(0, booked);
    const sum = ids
      .flatMap((id) => transfers.get(id) ?? [])
      .reduce((total, { to, amount }) => total + (to === node ? amount : -amount), OPENING_BALANCE);
    if (balance !== sum)
      return broken(
        CUT,
        `Node ${node} had the balance ${sum} after ${booked} bookings, but the snapshot says ${balance}.`,
      );
    recorded.set(node, ids);
  }

  const unknown = inFlight.find((id) => !transfers.has(id));
  if (unknown !== undefined) return broken(CUT, `inFlight has ${unknown}, which is the id of no transfer.`);
  const isEarlier = ({ answeredAt = Infinity }: Call): boolean => answeredAt < call.invokedAt;
  for (const transfer of transfers.values()) {
    const { id, from, to } = transfer;
    const [isSent = false, isReceived = false] = [from, to].map((node) => recorded.get(node)?.includes(id));
    const problem = problemWith(isSent, isReceived, inFlight.filter((each) => each === id).length);
    const has = (node: number, is: boolean): string => `node ${node} has ${is ? 'booked' : 'not booked'} it`;
    const seen = `Look at ${nameOf(transfer)}. In the snapshot, ${has(from, isSent)}, and ${has(to, isReceived)}.`;
    if (problem !== undefined) return broken(CUT, `${seen}\n${problem}`);
    if (!isSent && isEarlier(transfer.call))
      return broken(
        FRESH,
        `${seen}\nBut that transfer was answered before the client asked for the snapshot.`,
      );
  }
  const longer = history.find(
    (other) =>
      isEarlier(other) && (statementOf(other)?.length ?? 0) > (recorded.get(nodeOf(other))?.length ?? 0),
  );
  return (
    longer &&
    broken(FRESH, `Node ${nodeOf(longer)} had shown more bookings before the client asked for the snapshot.`)
  );
}

/** @param listed how often `inFlight` has the transfer. */
function problemWith(isSent: boolean, isReceived: boolean, listed: number): string | undefined {
  if (isReceived && !isSent) return 'So the snapshot shows money that has arrived, but has never left.';
  if (isSent && !isReceived && listed === 0)
    return 'So it is on its way, but inFlight lacks it. That money is missing.';
  if (listed <= (isSent && !isReceived ? 1 : 0)) return undefined;
  return `But inFlight has it${listed > 1 ? ` ${listed} times` : ''}, so the snapshot shows too much money.`;
}

function slowTransfer(history: readonly Call[]): Violation | undefined {
  const tookMs = ({ invokedAt, answeredAt = invokedAt }: Call): number => (answeredAt - invokedAt) / 1_000;
  const call = history.find((each) => each.input.type === 'transfer' && tookMs(each) >= LINK_MS);
  return (
    call && {
      property: AT_ONCE,
      detail: `The answer took ${Math.floor(tookMs(call))} ms. It must take less than ${LINK_MS}.`,
      call,
    }
  );
}

interface BankOptions {
  /** Whether all clients ask for snapshots. Otherwise only the first does, one after another. */
  readonly overlaps: boolean;
  /** Whether transfers must be answered faster than a message travels. */
  readonly isTimed: boolean;
}

function bank({ overlaps, isTimed }: BankOptions): Workload<unknown, Request, Answer, Request> {
  return {
    checks: 'consistent snapshots',
    workload: { clients: 4, operationsPerClient: 30, thinkMs: 60, clientTimeoutMs: 20_000, untilCalm: true },
    next({ client, number, below, nodes }) {
      const id = `${client}.${number}`;
      const from = 1 + below(nodes, 0);
      if (below(overlaps ? 6 : 2, 1) === 0 && (overlaps || client === 1)) return { type: 'snapshot', id };
      if (below(10, 2) === 0) return { type: 'statement', node: from };
      return {
        type: 'transfer',
        id,
        from,
        to: 1 + ((from + below(nodes - 1, 3)) % nodes),
        amount: 1 + below(9, 4),
      };
    },
    toRequest: (request) => request,
    node(request, { drawn }) {
      if (request.type === 'transfer') return request.from;
      return request.type === 'statement' ? (request.node ?? drawn) : drawn;
    },
    finalReads: () => [{ type: 'statement' }],
    converged(history) {
      const statements = finalStatements(history);
      return statements !== undefined && wrongBooks(history, statements) === undefined;
    },
    judge(history) {
      const statements = finalStatements(history);
      const snapshots = history.filter(
        ({ input, answeredAt }) => input.type === 'snapshot' && answeredAt !== undefined,
      );
      let violation = wrongStatement(history) ?? (isTimed ? slowTransfer(history) : undefined);
      if (statements !== undefined) {
        violation ??= wrongBooks(history, statements);
        for (const call of snapshots) violation ??= wrongSnapshot(call, history, statements);
      }
      if (violation === undefined) {
        const isJudged = statements !== undefined && snapshots.length > 0;
        return {
          verdict: 'valid',
          failure: undefined,
          ...(!isJudged && { unchecked: 'no snapshot could be judged' }),
        };
      }
      const { property, detail, call } = violation;
      const failure = { property, detail, atUs: call?.answeredAt ?? 0 };
      return { verdict: 'invalid', failure, ...(call && { wrongId: call.id }) };
    },
  };
}

const RELIABLE = { linksLose: false, linksKeepOrder: true, maxDown: 0 } as const;
const ENDS =
  'A snapshot is complete when every node has a marker from every other node. Does the asked node hear from all, also from itself?';

export const exercise = defineExercise({
  name: 'snapshot',
  nodes: [3, 4],
  paceMs: 200,
  fixedSeeds: 4,
  seeds: 24,
  answeredPercent: 95,
  stages: [
    {
      name: 'equal delays',
      points: 1,
      seeds: 8,
      assumes: { ...RELIABLE, linkMs: LINK_MS },
      workload: bank({ overlaps: false, isTimed: true }),
      hint: {
        [CUT]:
          'Each node records its account at another moment. Which transfers does it get after that moment, but before the marker on their link?',
        [AT_ONCE]: 'The bank must not stop for a snapshot. Book each transfer and answer it at once.',
        '*': ENDS,
      },
    },
    {
      name: 'slow links',
      points: 2,
      assumes: RELIABLE,
      workload: bank({ overlaps: false, isTimed: false }),
      hint: {
        [CUT]:
          'A node records and sends all its markers in one step. Then it records each link until the marker of that link arrives.',
        '*': ENDS,
      },
    },
    {
      name: 'overlapping snapshots',
      points: 2,
      assumes: RELIABLE,
      workload: bank({ overlaps: true, isTimed: false }),
      hint: 'Each snapshot needs its own markers and its own record, by its id. One transfer can be in flight in several snapshots.',
    },
    {
      name: 'any order',
      points: 1,
      assumes: { ...RELIABLE, linksKeepOrder: false },
      workload: bank({ overlaps: true, isTimed: false }),
      hint: 'A marker and a transfer can now overtake each other. Number the messages of each link, and let an early one wait.',
    },
  ],
});
