/** A folder of no known tool: its files of SQL in the order of their names, with 2 before 10, each as `psql` runs it. */

import { basename, join, relative } from 'node:path';
import { readSqlFile } from '../sql-file.js';
import { compare, isSql, named, UNDO, type Folder, type Tool } from './folder.js';

/** Down migrations, which tools keep beside the up migrations. */
export const UNDOES = /(^|[./_-])(down|undo)\.sql$|(^|\/)U\d[\d._]*__[^/]*$/i;
/** File names that look like down migrations, but might also be meant to run. */
const MAY_UNDO =
  /(^|\/)(down|undo|revert|rollbacks?|verify)\/|[./](down|undo|revert|rollback)\.[^/]*$|^rollback\.sql$/i;

const order = (name: string): string =>
  name.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(20, '0'));
export const byNumbers = (a: string, b: string): number => compare(order(a), order(b));

export const plain: Tool = {
  name: 'plain SQL',
  evidence: ({ files }) => files.find(isSql),
  plan(folder, target) {
    const files = folder.files.filter((file) => isSql(file) && !UNDOES.test(file)).sort(byNumbers);
    checkUndoFiles(folder, files);
    const read = files.map((file) => ({ file, ...readSqlFile(join(folder.path, file), target) }));
    // Skip the files that another one includes, or they would run twice.
    const included = new Set(read.flatMap((each) => each.included));
    const own = read.filter(({ file }) => !included.has(join(folder.path, file)));
    return {
      scripts: own.flatMap(({ scripts }) => scripts),
      ran: own.flatMap((each) => [each.file, ...each.included.map((path) => relative(folder.path, path))]),
      whyNot: () => UNDO,
      notes: own.flatMap(({ notes }) => notes),
    };
  },
};

function checkUndoFiles(folder: Folder, forward: readonly string[]): void {
  const numberOf = (file: string): string | undefined => /^\d+/.exec(basename(file))?.[0];
  const numbers = new Set(forward.map(numberOf));
  const isRollback = (file: string): boolean =>
    /[_-](rollback|revert)\.sql$/i.test(file) &&
    forward.some((other) => other !== file && numberOf(other) === numberOf(file));
  const unclear =
    forward.find((file) => MAY_UNDO.test(file) || isRollback(file)) ??
    // A "down" file without a forward migration of the same number may be a forward one itself, such as 003_scale_down.sql.
    named(folder, /(^|\/)\d[^/]*[_-](down|undo)\.sql$/i).find((file) => !numbers.has(numberOf(file)));
  if (unclear !== undefined)
    throw new Error(
      `${unclear} may be a migration, or undo or verify one. List the files or folders that should run in \`schema\``,
    );
}
