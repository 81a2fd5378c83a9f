/**
 * Removes the down migration from a file of plain SQL. A marker such as `-- +goose Down` is certain. But `-- Down migration` also
 * begins ordinary comments, so the statements around it decide.
 */

const marker = (way: string): string =>
  String.raw`^--[ \t-]*(?:migrate:${way}|\+goose ${way}|\+migrate ${way}|${way} migration)\b`;
const UP = new RegExp(marker('up'), 'im');
const DOWN_PART = new RegExp(
  String.raw`${marker('down')}[^]*?(?=${marker('up')}|${marker('down')}|(?![^]))`,
  'gim',
);
const IN_WORDS = /^--[ \t-]*down migration(.*)/i;
const UNDOES = /\b(?:drop|delete\s+from|revoke|truncate|rename)\b/i;

/** The lines keep their numbers. @throws Error that names the line of an unclear comment. */
export function withoutUndoParts(
  name: string,
  text: string,
): { readonly text: string; readonly notes: readonly string[] } {
  const notes: string[] = [];
  let endOfUndo = -1;

  function isUndo(part: string, at: number): boolean {
    const remark = IN_WORDS.exec(part)?.[1];
    if (remark === undefined || at === endOfUndo) return true;
    const isBare = !/\w/.test(remark);
    if (isBare && UP.test(text)) return true;
    if (statementsOf(part) === '') return isBare;
    const isAll = statementsOf(text.slice(0, at)) === '' && !UP.test(text.slice(at));
    const undoes = UNDOES.test(statementsOf(part));
    const place = `${name}:${text.slice(0, at).split('\n').length}`;
    // Only this is refused: leaving it out would lose a whole migration that undoes nothing.
    if (!isBare && isAll && !undoes)
      throw new Error(
        `${place} may begin a down migration, or be a comment. Write only "-- Down migration" there to leave out the statements below it, or begin it with other words to run them`,
      );
    notes.push(`${place}: the statements below this line count as a down migration, and did not run`);
    return true;
  }

  const forward = text.replace(DOWN_PART, (part, at: number) => {
    if (!isUndo(part, at)) return part;
    endOfUndo = at + part.length;
    return part.replace(/[^\n]+/g, '');
  });
  return { text: forward, notes };
}

/** SQL without its comments and strings. Empty if it has no statement. */
export function statementsOf(sql: string): string {
  return sql.replace(/--.*|\/\*[^]*?(?:\*\/|$)|'[^']*'/g, ' ').trim();
}
