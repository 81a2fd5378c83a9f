/** Finds the tables that a statement needs: those that it names, and those behind foreign keys, views, functions, triggers and policies. */

import {
  mentionsIn,
  termsOf,
  writesIn,
  type Mention,
  type Term,
} from '../../../../sim/tester/protocols/sql-terms.js';

/** A table, view or function of the tests' database. */
export interface Definition {
  readonly schema: string;
  readonly name: string;
  readonly isFunction: boolean;
  /** Whether its name alone finds it, by the session's search path. */
  readonly isVisible: boolean;
  /** The table that holds its rows, as a request file names it. A partition has the key of its root. */
  readonly key: string | null;
  /** The SQL that runs at each use: a body, the query of a view, or policies. */
  readonly code: string;
  /** The SQL that runs at a write: triggers, rules, defaults and checks. */
  readonly onWrite: string;
  /** The tables that its foreign keys refer to, and those that inherit from it. */
  readonly needs: readonly string[];
  /** The foreign keys that refer to it, with the columns that they refer to. */
  readonly referrers: readonly { readonly key: string; readonly columns: readonly string[] }[];
}

export interface Usage {
  readonly tables: ReadonlySet<string>;
  /** Whether the statement, or a function that it calls, has a write. */
  readonly mayWrite: boolean;
}

/** Of a longer statement only both ends are examined. Its middle is a list of values. */
export const MAX_CHARS = 1 << 20;

export class Definitions {
  readonly #byName = new Map<string, Definition[]>();
  readonly #byKey = new Map<string | null, Definition[]>();
  #hasOtherPath = false;

  constructor(all: readonly Definition[]) {
    for (const each of all) {
      if (this.#byName.get(each.name)?.push(each) === undefined) this.#byName.set(each.name, [each]);
      if (this.#byKey.get(each.key)?.push(each) === undefined) this.#byKey.set(each.key, [each]);
    }
  }

  usageOf(statement: string): Usage {
    const tables = new Set<string>();
    const texts = new Set(
      statement.length <= MAX_CHARS
        ? [statement]
        : [statement.slice(0, MAX_CHARS), statement.slice(-MAX_CHARS)],
    );
    const cascaded = new Set<Definition>();
    const need = (key: string): void => {
      if (tables.size < tables.add(key).size)
        this.#byKey
          .get(key)
          ?.flatMap(({ needs }) => needs)
          .forEach(need);
    };
    const use = (each: Definition, isWritten: boolean): void => {
      if (each.key !== null) need(each.key);
      for (const code of isWritten ? [each.code, each.onWrite] : [each.code])
        // A function can build a statement from its string literals, so those are searched too.
        texts.add(code).add(code.replace(/'|\$\w*\$/g, ' '));
    };
    const cascade = ({ key }: Definition['referrers'][number]): void => {
      for (const each of this.#byKey.get(key) ?? []) {
        use(each, true);
        if (cascaded.size < cascaded.add(each).size) each.referrers.forEach(cascade);
      }
    };
    let mayWrite = false;
    for (const text of texts) {
      const terms = termsOf(text.slice(0, MAX_CHARS));
      const isWrite = writesIn(terms).length > 0;
      const assigned = isWrite ? assignedIn(terms) : [];
      const isDelete = isWrite && terms.some(({ key }) => key === 'delete' || key === 'truncate');
      mayWrite ||= isWrite;
      this.#hasOtherPath ||= /search_path|\bset\s+schema\b/i.test(text);
      for (const each of mentionsIn(terms).flatMap((mention) => this.#find(mention))) {
        use(each, isWrite);
        for (const referrer of each.referrers)
          if (isDelete || referrer.columns.some((column) => assigned.includes(column))) cascade(referrer);
      }
    }
    return { tables, mayWrite };
  }

  #find({ schema, name, use, isCall }: Mention): readonly Definition[] {
    const all = (this.#byName.get(name) ?? []).filter(
      (each) => (each.isFunction ? isCall : use !== undefined) && each.schema === (schema ?? each.schema),
    );
    const visible = all.filter(({ isVisible }) => isVisible);
    return visible.length === 0 || this.#hasOtherPath ? all : visible;
  }
}

/** The terms of the `set` clauses, among which are the assigned columns. */
function assignedIn(terms: readonly Term[]): readonly string[] {
  let isInside = false;
  return terms.flatMap(({ key, value }) => {
    if (/^(?:set|where|returning)$/.test(key)) isInside = key === 'set';
    return isInside ? value : [];
  });
}
