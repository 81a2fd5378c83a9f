/** The checks of the databases at the end of a run. */

import { finding, type Finding } from '../../system/findings/finding.js';
import type { Outcome } from '../../system/outcome.js';
import type { DatabaseStatus, HostStep, Unmet } from './protocol.js';

export const NO_OPEN_TRANSACTION = 'no transaction stays open';
export const NO_NESTED_BEGIN = 'no BEGIN inside a transaction';
export const VALID_QUERIES = 'the queries of the system are valid';
export const COMES_BACK = 'the database starts again';
const ONLY_DEFAULTS =
  'the system has no property of its own, so only the default ones of Postgres were checked. Add `always` to postgres(), or to defineProcesses';

interface Known {
  /** Undefined while the server is down. */
  status: DatabaseStatus | undefined;
  /** The transactions that were open when the run was otherwise complete. Only these must end, because programs may work for ever. */
  awaited?: readonly number[] | undefined;
  /** Whether the database has been sent a `LastLook`, the request to run the properties' queries one last time. */
  isAsked?: boolean;
}

/**
 * Counts for each property, by name: how often its query ran (`looks`), how many transactions a default property saw
 * (`defaults`), and under how many starts of the server the query's tables were written (`written`).
 */
type Counts = Readonly<Record<'looks' | 'defaults' | 'written', Map<string, number>>>;

export class DatabaseChecks {
  readonly #known = new Map<number, Known>();
  /** The counts of the server processes that have ended. */
  readonly #earlier: Counts = { looks: new Map(), defaults: new Map(), written: new Map() };

  constructor(
    readonly names: readonly string[],
    readonly hasOwnChecks: boolean,
  ) {}

  see(node: number, { database }: HostStep): void {
    if (database !== undefined) this.#set(node, database.status);
  }

  crashed(node: number): void {
    if (this.#known.has(node)) this.#set(node, undefined);
  }

  /**
   * The first condition on a database that still keeps the run from ending, such as an open transaction. Call it only when the
   * programs are done.
   */
  unmet(): Unmet | undefined {
    for (const [node, known] of this.#known) {
      const unmet =
        known.status === undefined
          ? { property: COMES_BACK, detail: 'it is down' }
          : unmetOf(known, known.status);
      if (unmet !== undefined) return { ...unmet, detail: `${this.names[node - 1]}: ${unmet.detail}` };
    }
    return undefined;
  }

  /**
   * Whether every database has run the queries of its properties one last time.
   *
   * @param ask is called once for each server that still has to run them.
   */
  haveLookedLast(ask: (node: number) => void): boolean {
    const due = [...this.#known].filter(([, { status }]) => status?.needsLastLook === true);
    for (const [node, known] of due) {
      if (known.isAsked !== true) ask(node);
      known.isAsked = true;
    }
    return due.length === 0;
  }

  checked(): Readonly<Record<string, boolean>> {
    return Object.fromEntries([...this.#sum().looks].map(([name, looks]) => [name, looks > 0]));
  }

  /**
   * Returns `checked`, or the database's default properties if the system has no checks of its own. The defaults are not added to
   * the user's checks, because they would hide that those had no input.
   */
  orDefaults(checked: Readonly<Record<string, boolean>>): Readonly<Record<string, boolean>> {
    if (this.hasOwnChecks || Object.keys(checked).length > 0) return checked;
    return Object.fromEntries(
      [...this.#sum().defaults].flatMap(([name, seen]) => (seen > 0 ? [[name, true]] : [])),
    );
  }

  outcome(): Outcome {
    const { looks, defaults, written } = this.#sum();
    return {
      judged: Object.fromEntries([...looks, ...defaults]),
      written: Object.fromEntries([...written].map(([name, starts]) => [name, Math.min(1, starts)])),
    };
  }

  /** The findings of a run without faults. @param hasClients whether built-in clients run, which have checks too. */
  findings(hasClients: boolean): readonly Finding[] {
    const hasOnlyDefaults =
      !hasClients && Object.keys(this.orDefaults({})).length > 0 && this.#sum().looks.size === 0;
    return [
      ...[...this.#known.values()].flatMap(({ status }) => status?.findings?.() ?? []),
      ...(hasOnlyDefaults ? [finding('only default properties', ONLY_DEFAULTS)] : []),
    ];
  }

  #set(node: number, status: DatabaseStatus | undefined): void {
    const known = this.#known.get(node);
    if (known !== undefined && known.status === status) return;
    add(this.#earlier, known?.status);
    this.#known.set(node, { status });
  }

  #sum(): Counts {
    const { looks, defaults, written } = this.#earlier;
    const sum = { looks: new Map(looks), defaults: new Map(defaults), written: new Map(written) };
    for (const { status } of this.#known.values()) add(sum, status);
    return sum;
  }
}

function add({ looks, defaults, written }: Counts, status: DatabaseStatus | undefined): void {
  const raise = (counts: Map<string, number>, name: string, more: number): void =>
    void counts.set(name, (counts.get(name) ?? 0) + more);
  const { transactions = 0, queries = [], defaults: names = [] } = status?.evidence?.() ?? {};
  for (const name of names) raise(defaults, name, transactions);
  for (const query of queries) {
    // Count the evaluations of a query only if some program has used the database. Otherwise they checked nothing.
    raise(looks, query.name, transactions === 0 ? 0 : query.looks);
    if (query.isWritten !== undefined) raise(written, query.name, Number(query.isWritten));
  }
}

function unmetOf(known: Known, status: DatabaseStatus): Unmet | undefined {
  const open = status.openTransactions?.() ?? new Map<number, string>();
  const unmet = status.unmet?.();
  if (unmet !== undefined) return unmet;
  known.awaited ??= [...open.keys()];
  const [text] = known.awaited.flatMap((number) => open.get(number) ?? []);
  return text === undefined ? undefined : { property: NO_OPEN_TRANSACTION, detail: text };
}
