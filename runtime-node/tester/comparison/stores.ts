/**
 * All stored state of a service during a run: its tables, its keys, and what the outside services have received.
 *
 * `state` is a value, and is as of the last `look` or `restore`. So `restore` looks first, or it would leave the changes that it has not
 * seen. Calls and mails cannot be undone: they are no part of a `State`, and are counted from the last `restore`.
 */

import {
  ANY_TABLE,
  type Changes,
  type IdRange,
  type Row,
  type Statement,
} from '../../../sim/tester/comparison/outcome.js';
import { without } from '../../../sim/tester/comparison/rows.js';
import type { Notice } from '../../../sim/tester/processes/protocol.js';
import { keysOf } from '../../../sim/tester/protocols/redis-commands.js';
import { isName, mentionsIn, outlineOf, termsOf } from '../../../sim/tester/protocols/sql-terms.js';
import type { StepTable } from '../../../sim/scenario/comparison.js';
import { closestName } from '../../../sim/scenario/shape.js';
import { isReading, tableOfCall, type Sent } from './dialects.js';
import { Keys, tableOfKey, type KeysState } from './keys.js';
import type { Questions } from './questions.js';
import type { Script } from './script.js';
import type { ComparisonOptions, Hosts } from './settings.js';
import type { Ids } from './table-sql.js';
import { Tables, type Contents, type TablesState } from './tables.js';

export interface State {
  readonly tables: readonly TablesState[];
  /** The keys of each Valkey host, by its number. A host that is not in the map has no keys. */
  readonly keys: ReadonlyMap<number, KeysState>;
}

interface Received {
  readonly host: string;
  readonly table: string;
  readonly kind: 'calls' | 'mails';
  readonly row: Row;
  /** A question probably only reads, although it is no GET. */
  readonly role: 'writes' | 'questions';
  /** The idempotency key, or the content of an idempotent call. Requests to one route with the same identity count as one. */
  readonly identity: string | undefined;
}

export class Stores {
  /** The entries of `ignore` that have matched something. */
  readonly matched = new Set<string>();
  readonly #tables: readonly Tables[];
  readonly #keys = new Map<number, Keys>();
  #received: Received[] = [];
  #restoredUs = 0;
  /** The keys with these prefixes are not compared, but what their jobs do is. */
  #queues: readonly string[] = [];
  /** The tables and columns to ignore, by their names in reports. */
  #ignored: readonly string[] = [];
  /** For each Postgres host: maps a name in an SQL statement to the tables that it may refer to, by their names in reports. */
  readonly #labels = new Map<number, Map<string, string[]>>();
  readonly #patterns: readonly (readonly [entry: string, pattern: RegExp])[];

  constructor(
    readonly questions: Questions,
    readonly hosts: Hosts,
    readonly options: ComparisonOptions,
  ) {
    const prefixOf = (node: number): string => (hosts.postgres.length > 1 ? `${hosts.names[node - 1]}.` : '');
    this.#tables = hosts.postgres.map((node) => new Tables(questions, node, prefixOf(node)));
    const source = (entry: string): string => entry.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*');
    this.#patterns = options.ignore.map((entry) => [entry, new RegExp(`^${source(entry)}$`, 's')]);
  }

  get state(): State {
    return {
      tables: this.#tables.map(({ state }) => state),
      keys: new Map([...this.#keys].map(([node, { state }]) => [node, state])),
    };
  }

  /** The tables and their columns, by their names in reports. */
  get names(): readonly string[] {
    return this.#tables.flatMap((each) =>
      each.tables.flatMap((table) => {
        const label = each.labelOf(table);
        return [label, ...[...table.columns, ...table.generated].map((column) => `${label}.${column}`)];
      }),
    );
  }

  get newIds(): readonly IdRange[] {
    return this.#tables.flatMap(({ newIds }) => newIds);
  }

  /** Whether the value has the key of a table, and only columns of that table. An ORM may spell them otherwise. */
  readonly isRow = (value: unknown): boolean => {
    const plain = (name: string): string => name.replaceAll('_', '').toLowerCase();
    const fields = Object.keys(Object(value) as object).map(plain);
    return this.#tables
      .flatMap(({ tables }) => tables)
      .some(({ key, columns, generated }) => {
        const names = [...columns, ...generated].map(plain);
        return (
          key.length > 0 &&
          key.every((name) => fields.includes(plain(name))) &&
          fields.every((name) => names.includes(name))
        );
      });
  };

  *age(labels: readonly string[]): Script {
    for (const each of this.#tables) yield* each.age(labels);
  }

  *open(queues: readonly string[]): Script {
    this.#queues = queues;
    for (const each of this.#tables) {
      yield* each.open();
      const labels = new Map(each.opaque.map((name) => [name, [ANY_TABLE]]));
      for (const table of each.tables)
        labels.set(table.name, [...(labels.get(table.name) ?? []), each.labelOf(table)]);
      this.#labels.set(each.node, labels);
    }
    this.#ignored = this.names.filter((name) => this.#isIgnored(name, `public.${name}`));
    for (const node of this.hosts.outside) this.#isIgnored(this.hosts.names[node - 1] ?? '');
    yield* this.look();
  }

  /** Learns from the service's commands which databases it uses, and how to log in. */
  hearCommand(node: number, [name = '', ...words]: readonly string[]): void {
    const keys =
      this.#keys.get(node) ??
      new Keys(this.questions, this.hosts.clients, this.hosts.names[node - 1] ?? '', this.options.maxKeys);
    this.#keys.set(node, keys);
    if (/^select$/i.test(name) && /^\d{1,3}$/.test(words[0] ?? ''))
      keys.databases.add(String(Number(words[0])));
    else if (/^auth$/i.test(name)) keys.login = words;
    else if (/^hello$/i.test(name) && /^auth$/i.test(words[1] ?? '')) keys.login = words.slice(2, 4);
  }

  hearNotice(host: string, notice: Notice): void {
    if (notice.type === 'MailReceived') {
      const { to, subject } = notice.mail;
      this.#received.push({
        host,
        table: host,
        kind: 'mails',
        row: { to: to.join(', '), subject },
        role: 'writes',
        identity: undefined,
      });
    }
    if (notice.type !== 'ServiceRequestReceived' || isReading(notice.request.method)) return;
    const { method, path, query, body, headers } = notice.request;
    const table = tableOfCall(host, method, path);
    const row = {
      ...(!table.endsWith(` ${path}`) && { path }),
      ...(Object.keys(query).length > 0 && { query }),
      body,
    };
    const key = Object.entries(headers).find(([name]) => name.includes('idempotency'))?.[1];
    const isIdempotent = method === 'PUT' || method === 'DELETE' || this.options.idempotent.includes(table);
    const identity = key ?? (isIdempotent ? JSON.stringify(row) : undefined);
    this.#received.push({
      host,
      table,
      kind: 'calls',
      row,
      role: isReading(method, path) ? 'questions' : 'writes',
      identity,
    });
  }

  *look(): Script {
    for (const each of [...this.#tables, ...this.#keys.values()]) yield* each.look();
  }

  /** Returns the state with the recorded tables in place of its Postgres data. The Valkey keys stay. */
  withTables({ tables, keys }: State, recorded: readonly StepTable[] | undefined): State {
    return {
      keys,
      tables: recorded === undefined ? tables : tables.map(() => ({ recorded, journal: new Map() })),
    };
  }

  /** Sets Postgres and Valkey to the target state, and forgets what the outside services have received. @throws StateError */
  *restore(target: State, ids: Ids): Script {
    this.#restoredUs = this.questions.world.nowUs;
    yield* this.look();
    for (const [place, each] of this.#tables.entries())
      yield* each.restore(target.tables[place] as TablesState, ids);
    for (const [node, each] of this.#keys) yield* each.restore(target.keys.get(node) ?? new Map());
    this.forgetReceived();
  }

  forgetReceived(): void {
    this.#received = [];
  }

  /** The changes between the last `restore` and the last `look`. */
  changesSince(since: State): Changes {
    const elapsedMs = Math.ceil((this.questions.world.nowUs - this.#restoredUs) / 1_000);
    const all = [
      ...this.#tables.map((each, place) =>
        without(each.changesSince(since.tables[place] as TablesState), this.#ignored),
      ),
      ...[...this.#keys].map(([node, each]) =>
        each.changesSince(
          since.keys.get(node) ?? new Map(),
          elapsedMs,
          (key) => this.#isIgnored(key, each.host) || this.#queues.some((prefix) => key.startsWith(prefix)),
        ),
      ),
      this.received('writes'),
    ];
    return Object.fromEntries(all.flatMap((each) => Object.entries(each)));
  }

  tablesOf(
    server: number,
    { kind, subject, words = [] }: Sent,
  ): Pick<Statement, 'tables' | 'insertsInto' | 'targets'> {
    const ofKeys = keysOf(words).map((key) => tableOfKey(this.hosts.names[server - 1] ?? '', key));
    if (ofKeys.length > 0) return { tables: [...new Set(ofKeys)] };
    if (kind !== 'sql') return { tables: subject === '' ? [] : [subject] };
    const labels = this.#labels.get(server);
    const terms = termsOf(subject);
    const tables = [...new Set(terms.filter(isName).flatMap(({ value }) => labels?.get(value) ?? []))];
    const targets = mentionsIn(terms).flatMap(({ name, use = 'read' }) =>
      use === 'read' ? [] : (labels?.get(name) ?? []),
    );
    const [first] = tables;
    const onlyInserts =
      first !== undefined && /^insert (?!.* (?:on conflict|select) )/.test(outlineOf(terms));
    return { tables, ...(targets.length > 0 && { targets }), ...(onlyInserts && { insertsInto: first }) };
  }

  /** The tables, as `schema.table`, that cannot affect statements on the tables in `labels`. */
  *unusedBy(labels: ReadonlySet<string>): Script<readonly string[]> {
    const names: string[] = [];
    for (const each of this.#tables)
      names.push(...(yield* each.unusedBy(labels)).map(({ schema, name }) => `${schema}.${name}`));
    return names;
  }

  /** Lets the next change of a table that this statement writes fail. Without a statement, it ends that. */
  *failOnce(shape = ''): Script {
    const names = mentionsIn(termsOf(shape))
      .filter(({ use }) => (use ?? 'read') !== 'read')
      .map(({ name }) => name);
    for (const each of this.#tables) yield* each.failOnce(names);
  }

  /** The contents of the first Postgres. */
  *contents(): Script<Contents & { readonly ignored: readonly string[] }> {
    const [first] = this.#tables;
    return { tables: [], sequences: {}, ...(first && (yield* first.contents())), ignored: this.#ignored };
  }

  *unfollowed(): Script<readonly string[]> {
    const names: string[] = [];
    for (const each of this.#tables) names.push(...(yield* each.unfollowed()));
    return names.filter((name) => !this.#isIgnored(name));
  }

  /** The names of the recorded tables and columns that the database does not have. */
  lackedOf(recorded: readonly StepTable[]): readonly string[] {
    return recorded.flatMap((table) => {
      const [relation] = this.#tables.flatMap((each) => each.find(table) ?? []);
      if (relation === undefined) return table.rows.length === 0 ? [] : table.name;
      const known = [...relation.columns, ...relation.generated];
      return Object.keys(table.rows[0] ?? {}).flatMap((column) =>
        known.includes(column) ? [] : `${table.name}.${column}`,
      );
    });
  }

  /** For each entry of `ignore`, the name that the user may have meant. */
  suggestions(): Readonly<Record<string, string>> {
    const { names } = this;
    return Object.fromEntries(this.options.ignore.map((entry) => [entry, closestName(entry, names) ?? '']));
  }

  /** What the outside services have received since the last `restore`. */
  received(role: Received['role']): Changes {
    const changes = new Map<
      string,
      { kind: Received['kind']; key: string[]; removed: Row[]; added: Row[] }
    >();
    const seen = new Set<string>();
    for (const { host, table, kind, row, identity } of this.#received.filter((each) => each.role === role)) {
      const isRepeat = identity !== undefined && seen.size === seen.add(`${table} ${identity}`).size;
      if (isRepeat || this.#isIgnored(table, host)) continue;
      if (changes.get(table)?.added.push(row) === undefined)
        changes.set(table, { kind, key: [], removed: [], added: [row] });
    }
    return Object.fromEntries(changes);
  }

  #isIgnored(...names: readonly string[]): boolean {
    const entries = this.#patterns.filter(([, pattern]) => names.some((name) => pattern.test(name)));
    for (const [entry] of entries) this.matched.add(entry);
    return entries.length > 0;
  }
}
