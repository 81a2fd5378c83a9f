/**
 * Gives a user's file only the part of one of our entries that it imports. `wavetank` exports names of all products, and the store
 * alone takes longer to load than a short sweep of a machine takes to run.
 *
 * The part exports the same values as the entry, so the program cannot tell them apart. A file that could reach further names, by
 * `import *` or `import()`, gets the whole entry. The entry itself cannot load a product on first use: `entitySystem` is
 * synchronous, and under loader hooks `require` of an ES module throws while an `import()` of it is under way.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type * as Acorn from 'acorn';

const QUERY = '?names=';

type Statement = Acorn.Program['body'][number];

/** For each name of an entry: the module that has it, and its name there. */
type Origins = ReadonlyMap<string, readonly [specifier: string, name: string]>;

const originsOfEntries = new Map<string, Origins>();

/**
 * The URL of the part of `entry` that a module imports, or else `entry`.
 *
 * @param code the JavaScript of the module.
 * @param specifier by which the module names the entry.
 */
export function partFor(entry: string, code: string, specifier: string): string {
  const names = importedNames(code, specifier);
  const origins = originsOf(entry);
  const isKnown = names !== undefined && names.length > 0 && names.every((name) => origins.has(name));
  return isKnown ? entry + QUERY + names.join() : entry;
}

/** The JavaScript for a URL of `partFor`. Undefined for any other URL. */
export function sourceOfPart(url: string): string | undefined {
  const [entry = '', names] = url.split(QUERY);
  return names
    ?.split(',')
    .flatMap((name) => {
      const [specifier, theirs] = originsOf(entry).get(name) ?? [];
      return specifier === undefined ? [] : `export { ${theirs} as ${name} } from '${specifier}';\n`;
    })
    .join('');
}

/** Undefined if the module may use further names, or is not valid. Node reports the latter. */
function importedNames(code: string, specifier: string): readonly string[] | undefined {
  const tokens: Acorn.Token[] = [];
  const statements = parse(code, tokens);
  if (statements === undefined || resolvesAtRunTime(code, tokens)) return undefined;
  const names = new Set<string>();
  for (const statement of statements) {
    if (!('source' in statement) || statement.source?.value !== specifier) continue;
    if (statement.type === 'ExportAllDeclaration' || statement.specifiers.length === 0) return undefined;
    for (const each of statement.specifiers) {
      if (each.type !== 'ImportSpecifier' && each.type !== 'ExportSpecifier') return undefined;
      names.add(nameOf(each.type === 'ImportSpecifier' ? each.imported : each.local));
    }
  }
  return [...names].sort();
}

/** Whether the module has `import()`, or uses `import.meta` for more than its own place. Those share the resolution of its imports. */
function resolvesAtRunTime(code: string, tokens: readonly Acorn.Token[]): boolean {
  const textAt = (i: number): string => code.slice(tokens[i]?.start, tokens[i]?.end);
  return tokens.some(({ type }, i) => {
    if (type.keyword !== 'import') return false;
    return textAt(i + 1) === '.' ? !OWN_PLACE.includes(textAt(i + 4)) : textAt(i + 1) === '(';
  });
}

const OWN_PLACE = ['url', 'dirname', 'filename'];

/** Empty for an entry that has statements of its own, because those must run. */
function originsOf(entry: string): Origins {
  const known = originsOfEntries.get(entry);
  if (known !== undefined) return known;
  const statements = parse(readFileSync(new URL(entry), 'utf8')) ?? [];
  const imported = new Map<string, readonly [string, string]>();
  const origins = new Map<string, readonly [string, string]>();
  for (const statement of statements.every(onlyLinks) ? statements : []) {
    const from = 'source' in statement ? (statement.source?.value as string | undefined) : undefined;
    for (const each of 'specifiers' in statement ? statement.specifiers : []) {
      const local = nameOf(each.local);
      if (each.type === 'ImportSpecifier') imported.set(local, [from ?? '', nameOf(each.imported)]);
      if (each.type !== 'ExportSpecifier') continue;
      const origin = from === undefined ? imported.get(local) : ([from, local] as const);
      if (origin !== undefined) origins.set(nameOf(each.exported), origin);
    }
  }
  originsOfEntries.set(entry, origins);
  return origins;
}

function onlyLinks(statement: Statement): boolean {
  if (statement.type === 'ExportNamedDeclaration') return !statement.declaration;
  return statement.type === 'ImportDeclaration' || statement.type === 'ExportAllDeclaration';
}

function nameOf(name: Acorn.Identifier | Acorn.Literal): string {
  return name.type === 'Identifier' ? name.name : String(name.value);
}

function parse(code: string, onToken?: Acorn.Token[]): readonly Statement[] | undefined {
  const acorn = createRequire(import.meta.url)('acorn') as typeof Acorn;
  try {
    return acorn.parse(code, { ecmaVersion: 'latest', sourceType: 'module', ...(onToken && { onToken }) })
      .body;
  } catch {
    return undefined;
  }
}
