/**
 * Finds the tables that the service's code queries. The statements of a test run cannot show which tables a background job needs:
 * the job may have no turn, and it shares its connections with the tests' own code. A table that the code only declares, creates or
 * truncates does not count, because its rows may be private.
 */

import { splitCode, STRING } from './code-strings.js';
import { Definitions, type Definition } from './usage.js';

const QUERY =
  /^[\s(]*(?:select\s|with\s[^]*\bas\b|(?:insert|merge)\s+into\s|delete\s+from\s|update\s+(?:\S+\s+){1,4}set\s|call\s)/i;
/** A call that takes a table or a model, such as `knex('jobs')` or `getRepository(Job)`. */
const BUILDER = new RegExp(
  String.raw`\b(?:knex|db|trx|tx|(?<!\b[A-Z]\w*\.)from|into|insert(?:Into)?|updateTable|(?:delete|select)From|(?:inner|left|right|full)Join|(?:get|Inject)(?:Repository|Model)|(?:db|trx|tx|em|manager)\s*\.(?:update|delete|find\w*))(?:<[\w.]+>)?\(\s*(?:[\w$]+\.)*(${STRING}|[\w$]+)\s*[,)]`,
  'g',
);
/** A query of a model, such as `Job.findAll()` or `prisma.job.update()`. */
const MODEL =
  /\b(?:(?:prisma\w*|db|tx|query|models)\s*\.|(?=[A-Z]))(\w+)\s*\.(?:find\w*|(?:create|update|delete)(?:Many)?|destroy|upsert|count|aggregate|groupBy|query)\(/g;
/** A constant or an entity class that stands for a table of another name. */
const ALIASES = [
  String.raw`\bconst\s+(?<name>[\w$]+)\s*=\s*(?:[\w.]*(?:[tT]able|define)\(\s*)?(?<table>${STRING})`,
  String.raw`@(?:Entity|Table)\([\s{]*(?:(?:name|tableName):\s*)?(?<table>${STRING})[^]{0,400}?\bclass\s+(?<name>[\w$]+)`,
].map((pattern) => new RegExp(pattern, 'g'));
const IMPORT = new RegExp(String.raw`\b(?:from|import\(|require\()\s*(${STRING})`, 'g');

/** @param files the texts of the service's own files. @param used the tables that its requests have used. */
export function tablesOfCode(
  files: readonly string[],
  all: readonly Definition[],
  used: ReadonlySet<string>,
): ReadonlySet<string> {
  const { code, strings } = splitCode(files);
  const textOf = (word = ''): string => strings[Number(word.slice(1, -1))] ?? '';
  const matches = (...patterns: readonly RegExp[]): readonly RegExpExecArray[] =>
    patterns.flatMap((pattern) => [...code.matchAll(pattern)]);
  const aliases = new Map(
    matches(...ALIASES).map(({ groups }) => [groups?.['name'], textOf(groups?.['table'])]),
  );
  const queries = strings
    .flatMap((text) => text.replace(/--.*|\/\*[^*]*\*\//g, ' ').split(';'))
    .filter((sql) => QUERY.test(sql))
    .map((sql) =>
      sql
        .replace(/"?\$\{\w*\}"?\./g, '')
        .replace(/\$\{(\w+)\}/g, (_, name: string) => aliases.get(name) ?? '_'),
    );
  const taken = matches(BUILDER).filter(([, word = '']) => aliases.has(word) || /^["A-Z]/.test(word));
  const models = new Set(
    [...taken, ...matches(MODEL)]
      .flatMap(([, word = '']) => {
        const table = word.startsWith('"') ? textOf(word) : aliases.get(word);
        return table === undefined
          ? [word, `${word}s`, `${word.replace(/y$/, 'i')}es`]
          : table.replace(/ as \w+$/, '');
      })
      .map(lettersOf),
  );
  // A job queue keeps its tables in a schema with the name of its package, and its SQL is not in the service's files.
  const packages = new Set(matches(IMPORT).map(([, word]) => lettersOf(textOf(word))));
  const libraries = new Set(
    all.flatMap(({ schema, key }) => (used.has(key ?? '') && packages.has(lettersOf(schema)) ? schema : [])),
  );
  const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
  const reads = all.flatMap(({ schema, name }) => [
    ...(models.has(lettersOf(name)) ? [`table ${quoted(name)}`] : []),
    ...(libraries.has(schema) || models.has(lettersOf(schema + name))
      ? [`table ${quoted(schema)}.${quoted(name)}`]
      : []),
  ]);
  const definitions = new Definitions(all);
  return new Set([...reads, ...queries].flatMap((sql) => [...definitions.usageOf(sql).tables]));
}

/** The same for `SearchEntries` and `search_entries`. */
function lettersOf(name: string): string {
  return name.toLowerCase().replace(/[-_.]/g, '');
}
