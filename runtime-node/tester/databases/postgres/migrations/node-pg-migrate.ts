/** `node-pg-migrate up` with files of SQL: each is one query, in the order of their numbers, and all run in one transaction. */

import { readSql } from '../psql.js';
import type { Step } from '../script.js';
import { partsOf } from '../sql-script.js';
import {
  findAbove,
  insert,
  named,
  nameOf,
  NOW,
  own,
  part,
  session,
  textOf,
  type Folder,
  type Tool,
} from './folder.js';
import { inOneTransaction, refusesTransaction } from './transactions.js';
import { statementsOf } from './undo-parts.js';

const MIGRATION = /^\d[^/]*\.sql$/i;
const [UP, DOWN] = [/^[ \t]*--[\s-]*up\s+migration/im, /^[ \t]*--[\s-]*down\s+migration/im];
const HISTORY = 'public.pgmigrations';
const CREATE_HISTORY = `create table if not exists ${HISTORY} (id serial primary key, name varchar(255) not null, run_on timestamp not null)`;
const NAMES = new Intl.Collator('en', { numeric: true, ignorePunctuation: true });

export function usesNodePgMigrate({ path }: Folder): boolean {
  const manifest = findAbove(path, 'package.json');
  return manifest !== undefined && /"node-pg-migrate"\s*:/.test(readSql(manifest));
}

export const nodePgMigrate: Tool = {
  name: 'node-pg-migrate',
  evidence(folder) {
    const files = named(folder, MIGRATION);
    // The "up" and "down" marker comments do not prove this tool. People also write them in pairs of up and down files, and for
    // their own runners that use no transactions.
    if (files.some((file) => /[._-]up\.sql$|\.down\.sql$/i.test(file))) return undefined;
    const timed = files.find((file) => /^(\d{13}|\d{17})\D/.test(file));
    if (timed !== undefined && usesNodePgMigrate(folder)) return timed;
    if (!usesNodePgMigrate(folder) && files.some((file) => hasOnlyRemarks(textOf(folder, file))))
      return undefined;
    const marked = files.find((file) => UP.test(textOf(folder, file)));
    const cannotRun = (file: string): boolean =>
      [...partsOf(upPart(file, textOf(folder, file)).sql, new Map())].some(
        (each) => !('sql' in each) || refusesTransaction(each),
      );
    return marked === undefined || (timed === undefined && files.some(cannotRun)) ? undefined : marked;
  },
  plan(folder, target) {
    const ran = named(folder, MIGRATION).toSorted((a, b) => numberOf(a) - numberOf(b) || NAMES.compare(a, b));
    const files = ran.map((file) => {
      const name = nameOf(folder, file);
      return [
        upPart(name, textOf(folder, file)),
        own(name, insert(HISTORY, { name: file.slice(0, -4), run_on: NOW })),
      ];
    });
    const name = nameOf(folder, '');
    return {
      scripts: session(target, 'node-pg-migrate runs all files in one transaction', [
        own(name, CREATE_HISTORY),
        ...inOneTransaction(name, files),
      ]),
      ran,
      whyNot: (file) => (file.includes('/') ? 'in a subfolder' : 'not named NUMBER_NAME.sql'),
    };
  },
};

/** Whether the markers are sentences of a heading, above all statements of the file. */
function hasOnlyRemarks(text: string): boolean {
  return (
    /down\s+migration.*\w/i.test(text) &&
    statementsOf(upPart('', text).sql) === '' &&
    statementsOf(text) !== ''
  );
}

/** Without the "up" marker, the whole file is the up migration. */
function upPart(name: string, text: string): Step {
  const [up, down] = [text.search(UP), text.search(DOWN)];
  return up < 0 ? part(name, text) : part(name, text, up, down > up ? down : undefined);
}

/** The number at the start of a file name. One of 17 digits is a UTC date and time, and is converted to Unix milliseconds. */
function numberOf(file: string): number {
  const time = file.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d{3})\D.*/s, '$1-$2-$3T$4:$5:$6.$7Z');
  return time === file ? parseInt(file, 10) : Date.parse(time);
}
