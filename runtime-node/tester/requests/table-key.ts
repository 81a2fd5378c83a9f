/** A request file names a table as `table` or `schema.table`. A schema with a dot is quoted as in SQL. */

export function splitTableKey(key: string): readonly [schema: string, name: string] {
  const [, quoted, plain = 'public', name = key] =
    /^(?:"((?:[^".]|"")*\.(?:[^"]|"")*)"|([^.]*))\.(.*)$/s.exec(key) ?? [];
  return [quoted?.replaceAll('""', '"') ?? plain, name];
}
