/**
 * Replaces the secrets in rows that the tests have not used. `init` copies whole tables into files that are committed, and a
 * developer's database also has the tokens and password hashes of other people.
 *
 * A secret stays if a statement, a request or the code has it. It also stays if a statement on its table has a text that only its
 * row has, such as an e-mail address, because the database may compare the secret itself. Equal secrets get equal stand-ins.
 */

import { createHash } from 'node:crypto';
import type { Row } from '../format.js';
import { MIGRATIONS, type Event, type TableDelta } from './events.js';
import { recordOf, rowOf } from './rows.js';
import { mapSecrets, standInFor, wordsOf } from './secret-forms.js';

/** A statement may compare a column with such a hash of its parameter. */
const HASHES = ['md5', 'sha1', 'sha256'];

type Threads = readonly (readonly Event[])[];
/** The columns with stand-ins, by table. */
export type ReplacedColumns = ReadonlyMap<string, ReadonlySet<string>>;

/** @param code the texts of the service's own files. */
export function withoutUnusedSecrets(
  threads: Threads,
  code: readonly string[],
): { readonly threads: Threads; readonly replaced: ReplacedColumns } {
  const events = threads.flat();
  const words = new Set([...code, ...events.flatMap(textsIn)].flatMap(wordsOf));
  const kept = secretsOfUsedRows(threads);
  const isUsed = (secret: string): boolean =>
    kept.has(secret) ||
    words.has(secret.replaceAll('-', '')) ||
    (wordsOf(secret).length > 0 && wordsOf(secret).every((word) => words.has(word)));
  const standIns = new Map<string, string>();
  const replaced = new Map<string, Set<string>>();

  function change(delta: TableDelta): TableDelta {
    const { key, columns } = delta;
    if (MIGRATIONS.test(key)) return delta;
    const replace = (column: string, secret: string): string => {
      if (isUsed(secret)) return secret;
      replaced.set(key, (replaced.get(key) ?? new Set<string>()).add(column));
      if (!standIns.has(secret)) standIns.set(secret, standInFor(secret, String(standIns.size)));
      return standIns.get(secret) ?? '';
    };
    const changeRecord = (record: string): string => {
      const row = rowOf(columns, record);
      const changed = cellsOf(row)
        .map(
          ([column, value]) =>
            [column, mapSecrets(column, value, (secret) => replace(column, secret))] as const,
        )
        .filter(([column, value]) => value !== row[column]);
      return changed.length === 0 ? record : recordOf(columns, { ...row, ...Object.fromEntries(changed) });
    };
    return { ...delta, remove: delta.remove.map(changeRecord), add: delta.add.map(changeRecord) };
  }

  return {
    threads: threads.map((thread) =>
      thread.map((event) =>
        event.type === 'tables' ? { ...event, deltas: event.deltas.map(change) } : event,
      ),
    ),
    replaced,
  };
}

/** The note for the user, about those of the tables that a file has. */
export function notesOnSecrets(
  replaced: ReplacedColumns,
  tables: Iterable<string>,
  file: string,
): readonly string[] {
  const columns = [...tables].flatMap((key) =>
    [...(replaced.get(key) ?? [])].map((column) => `${key}.${column}`),
  );
  return columns.length === 0
    ? []
    : [
        `${file} has stand-ins for the secrets in rows that the tests have not used: ${columns.sort().join(', ')}`,
      ];
}

function cellsOf(row: Row): readonly (readonly [column: string, value: string])[] {
  return Object.entries(row).flatMap(([column, value]) =>
    typeof value === 'string' ? [[column, value] as const] : [],
  );
}

function textsIn(event: Event): readonly string[] {
  switch (event.type) {
    case 'values':
      return event.values.flatMap((value) => [
        value,
        ...HASHES.map((hash) => createHash(hash).update(value).digest('hex')),
      ]);
    case 'request':
      return [event.path, ...Object.values(event.headers)];
    case 'body':
    case 'answer':
      return [Buffer.from(event.base64 ?? '', 'base64').toString()];
    case 'dump':
      return [event.sql];
    default:
      return [];
  }
}

/** Also the values that foreign keys refer to, because those are ids. */
function secretsOfUsedRows(threads: Threads): ReadonlySet<string> {
  const events = threads.flat();
  const seen = new Set(
    events.flatMap((event) =>
      event.type === 'values'
        ? event.tables.flatMap((key) => event.values.map((value) => `${key}\0${value}`))
        : [],
    ),
  );
  const referred = new Set(
    events
      .flatMap((event) => (event.type === 'database' ? event.definitions : []))
      .flatMap(({ key, referrers }) =>
        referrers.flatMap(({ columns }) => columns.map((column) => `${key}\0${column}`)),
      ),
  );
  const kept = new Set<string>();
  for (const thread of threads) {
    const counts = new Map<string, Map<string, number>>();
    for (const { key, columns, isNew, remove, add } of thread.flatMap((event) =>
      event.type === 'tables' ? event.deltas : [],
    )) {
      const ofTable = (isNew ? undefined : counts.get(key)) ?? new Map<string, number>();
      counts.set(key, ofTable);
      const count = (records: readonly string[], by: number): readonly ReturnType<typeof cellsOf>[] => {
        const rows = records.map((record) => cellsOf(rowOf(columns, record)));
        for (const cell of rows.flat())
          ofTable.set(cell.join('\0'), (ofTable.get(cell.join('\0')) ?? 0) + by);
        return rows;
      };
      count(remove, -1);
      // A number or a flag may be in a statement for another reason, such as a limit.
      const namesRow = ([column, value]: readonly [string, string]): boolean =>
        seen.has(`${key}\0${value}`) &&
        /\p{L}/u.test(value) &&
        value.length > 2 &&
        ofTable.get(`${column}\0${value}`) === 1;
      for (const cells of count(add, 1)) {
        const isUsed = cells.some(namesRow);
        for (const [column, value] of cells)
          if (isUsed || referred.has(`${key}\0${column}`))
            mapSecrets(column, value, (secret) => (kept.add(secret), secret));
      }
    }
  }
  return kept;
}
