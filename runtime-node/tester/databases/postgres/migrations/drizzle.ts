/** Drizzle's `migrate`: the files that its journal lists, or since version 1 each `TIME_NAME/migration.sql`. All run in one transaction. */

import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { inFile } from '../psql.js';
import type { Step } from '../script.js';
import {
  bytesOf,
  insert,
  named,
  nameOf,
  own,
  part,
  session,
  textOf,
  type Folder,
  type Tool,
} from './folder.js';
import { MIGRATION } from './prisma.js';
import { inOneTransaction } from './transactions.js';

interface Entry {
  readonly file: string;
  /** The migration's row in the history table. */
  readonly row: Readonly<Record<string, string>>;
}

const JOURNAL = 'meta/_journal.json';
const BREAKPOINT = '--> statement-breakpoint';
const HISTORY = 'drizzle.__drizzle_migrations';

export const drizzle: Tool = {
  name: 'Drizzle',
  evidence: (folder) =>
    folder.files.includes(JOURNAL)
      ? JOURNAL
      : named(folder, MIGRATION).find(
          (file) =>
            folder.files.includes(`${dirname(file)}/snapshot.json`) ||
            textOf(folder, file).includes(BREAKPOINT),
        ),
  plan(folder, target) {
    const hasJournal = folder.files.includes(JOURNAL);
    const entries = hasJournal ? journalOf(folder) : subfoldersOf(folder);
    const files = entries.map(({ file, row }): readonly Step[] => {
      const name = nameOf(folder, file);
      const hash = createHash('sha256').update(bytesOf(folder, file).toString()).digest('hex');
      return [...piecesOf(name, textOf(folder, file)), own(name, insert(HISTORY, { hash, ...row }))];
    });
    const history = `create schema if not exists drizzle; create table if not exists ${HISTORY}
      (id serial primary key, hash text not null, created_at bigint${hasJournal ? '' : ', name text, applied_at timestamptz default now()'})`;
    const name = nameOf(folder, '');
    return {
      scripts: session(target, 'Drizzle runs all files in one transaction', [
        own(name, history),
        ...inOneTransaction(name, files),
      ]),
      ran: entries.map(({ file }) => file),
      whyNot: () => (hasJournal ? `not in ${JOURNAL}` : 'not named NAME/migration.sql'),
    };
  },
};

function piecesOf(name: string, text: string): readonly Step[] {
  let line = 1;
  return text.split(BREAKPOINT).map((sql) => {
    const step = { ...part(name, sql), line };
    line += sql.split('\n').length - 1;
    return step;
  });
}

function journalOf(folder: Folder): readonly Entry[] {
  const { dialect = 'pg', entries } = Object(
    inFile(nameOf(folder, JOURNAL), () => JSON.parse(textOf(folder, JOURNAL)) as unknown),
  ) as Record<string, unknown>;
  if (typeof dialect !== 'string' || !/^(pg|postgres|cockroach|gel)/.test(dialect))
    throw new Error(`${JOURNAL} says that it is for ${JSON.stringify(dialect)}`);
  if (!Array.isArray(entries)) throw new Error(`${JOURNAL} has no list of entries`);
  return entries.map((entry: unknown, place) => {
    const { tag, when } = Object(entry) as Record<string, unknown>;
    if (typeof tag !== 'string' || !Number.isSafeInteger(when))
      throw new Error(`entry ${place} of ${JOURNAL} needs a "tag" and a "when"`);
    if (!folder.files.includes(`${tag}.sql`))
      throw new Error(`${JOURNAL} lists ${tag}.sql, which is missing`);
    return { file: `${tag}.sql`, row: { created_at: String(when) } };
  });
}

function subfoldersOf(folder: Folder): readonly Entry[] {
  return named(folder, MIGRATION)
    .toSorted((a, b) => dirname(a).localeCompare(dirname(b), 'en'))
    .map((file) => {
      const timeMs = Date.parse(
        file.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d).*/s, '$1-$2-$3T$4:$5:$6Z'),
      );
      if (!/^\d{14}/.test(file) || Number.isNaN(timeMs))
        throw new Error(`the name of ${file} does not begin with a time, such as 20250131120000`);
      return { file, row: { created_at: String(timeMs), name: dirname(file) } };
    });
}
