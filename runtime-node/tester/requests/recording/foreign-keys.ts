/**
 * `pg_dump` adds foreign keys in the order of their names. Postgres checks them, and so locks the rows that they refer to, in the order
 * of their creation. Only a schema with that order has the deadlocks of the user's database.
 */

const ENTRY =
  /^--\n-- Name: (.*); Type: FK CONSTRAINT; Schema: (.*); Owner: .*\n--\n\nALTER TABLE [^]*?;\n\n+/gm;

/** @param created each foreign key as `schema table name`, the oldest first. */
export function inOrderOfCreation(dump: string, created: readonly string[]): string {
  const places = new Map(created.map((key, place) => [key, place]));
  const placeOf = ([, name, schema]: RegExpExecArray): number =>
    places.get(`${schema} ${name}`) ?? created.length;
  const entries = [...dump.matchAll(ENTRY)].sort((a, b) => placeOf(a) - placeOf(b)).map(([text]) => text);
  // All take the place of the first, so that each comes before the comment on it.
  return dump.replace(ENTRY, () => entries.splice(0).join(''));
}
