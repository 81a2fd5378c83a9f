/** The reference of the TypeScript API: an index, and a page for each entry. */

import { basename } from 'node:path';
import ts from 'typescript';
import { publicApi, type PublicName } from '../api/public-names.js';
import { described, namedBySignatures } from '../api/signatures.js';
import { anchorOf, code, codeBlock, page, table } from '../markdown.js';
import { ENTRIES, pageOf } from './entries.js';

const exported = publicApi().names;
const named = namedBySignatures();

/** A name that several entries export is described under the one that is nearest to its source. */
const homes = new Map<ts.Node | undefined, PublicName>();
for (const name of exported)
  if ((homes.get(name.declarations[0])?.entry ?? 'wavetank') === 'wavetank')
    homes.set(name.declarations[0], name);

const homeOf = (name: PublicName): PublicName => homes.get(name.declarations[0]) ?? name;
const isType = ({ declarations }: PublicName): boolean =>
  declarations.every((node) => ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node));

export function indexPage(): string {
  const missing = exported.find(({ entry }) => !(entry in ENTRIES));
  if (missing !== undefined) throw new Error(`add the entry ${missing.entry} to entries.ts`);
  const opaque = new Set(named.flatMap(({ kind, name }) => (kind === 'opaque' ? name : [])));
  return page('TypeScript API', [
    'Each entry of the package has a page, which begins with the names that most users need.',
    table(
      ['Entry', 'Use it to'],
      Object.entries(ENTRIES).map(([entry, { purpose }]) => [`[${code(entry)}](${pageOf(entry)})`, purpose]),
    ),
    '## Opaque types',
    'Each type in a signature is on one of the pages, except for these. Pass their values on as you got them. Their members are for Wavetank itself.',
    `${[...opaque].sort().map(code).join(', ')}.`,
  ]);
}

/** @throws Error if `entries.ts` has a name that the entry does not export. */
export function entryPage(entry: string): string {
  const { purpose = '', first: firstNames = '' } = ENTRIES[entry] ?? {};
  const names = exported.filter((name) => name.entry === entry);
  const first = firstNames.split(/\s+/).map((word) => {
    const found = names.find(({ name }) => name === word);
    if (found === undefined) throw new Error(`${entry} does not export ${word}: correct entries.ts`);
    return found;
  });
  const others = names.filter((name) => !first.includes(name));
  const own = others.filter((name) => homeOf(name) === name);
  const values = own.filter((name) => !isType(name));
  const elsewhere = Object.keys(ENTRIES).flatMap((other) => {
    const there = others.map(homeOf).filter((home) => home.entry === other && other !== entry);
    const links = there.map((home) => linkTo(home, basename(pageOf(other))));
    return links.length === 0 ? [] : `From ${code(other)}: ${links.join(', ')}.`;
  });
  return page(code(entry), [
    `Use this entry to ${purpose}. [The index](../typescript.md) lists the other entries and the opaque types.`,
    table(
      ['Most used', 'Summary'],
      first.map((name) => [linkTo(name), firstSentenceOf(name)]),
    ),
    ...section('Most used', first.flatMap(blocksOf)),
    ...section('Other functions and values', values.flatMap(blocksOf)),
    ...section('Other types', own.filter(isType).flatMap(blocksOf)),
    ...section('Described on other pages', elsewhere),
  ]);
}

function section(title: string, blocks: readonly string[]): readonly string[] {
  return blocks.length === 0 ? [] : [`## ${title}`, ...blocks];
}

/** Anchors ignore case, so `Program` needs another heading than `program`. */
function headingOf(own: PublicName): string {
  const isTaken = exported.some(
    ({ entry, name }) => entry === own.entry && name !== own.name && anchorOf(name) === anchorOf(own.name),
  );
  return isTaken && isType(own) ? `${own.name} (type)` : own.name;
}

function linkTo(name: PublicName, file: string = ''): string {
  return `[${code(name.name)}](${file}#${anchorOf(headingOf(name))})`;
}

function firstSentenceOf({ comment }: PublicName): string {
  return /^[^]*?(?:[.?](?=\s|$)|(?=\n\n)|$)/.exec(comment)?.[0] ?? '';
}

function blocksOf(publicName: PublicName): readonly string[] {
  const { name, declarations } = publicName;
  const own = declarations.map(described).join('\n');
  const parts = named.filter(({ kind, owner }) => kind === 'part' && declarations.includes(owner));
  const lines = [
    ...(new RegExp(`^(\\w+ )+${name}\\b`, 'm').test(own) ? [] : [`// Exported as ${name}.`]),
    own,
    ...(parts.length === 0 ? [] : ['\n// Its parts, which are not exported:']),
    ...parts.map(({ node }) => described(node)),
  ];
  return [`### ${headingOf(publicName)}`, codeBlock('typescript', lines.join('\n'))];
}
