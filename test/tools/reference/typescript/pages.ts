/** The reference of the TypeScript API: an index, and a page for each entry. */

import { basename } from 'node:path';
import ts from 'typescript';
import { publicApi, type PublicName } from '../api/public-names.js';
import { described, namedBySignatures } from '../api/signatures.js';
import { anchorOf, code, codeBlock, page, table } from '../markdown.js';
import { ENTRIES, pageOf } from './entries.js';
import { examplesOf, listingOf } from './listing.js';

const exported = publicApi().names;
const named = namedBySignatures();

const LISTED = 'Results and low-level types';

const wordsOf = (text: string = ''): readonly string[] => text.match(/\w+/g) ?? [];
const isFirst = ({ entry, name }: PublicName): boolean => wordsOf(ENTRIES[entry]?.first).includes(name);
const isListed = ({ entry, name }: PublicName): boolean => wordsOf(ENTRIES[entry]?.listed).includes(name);

/** A name that several entries export is described under one where it is most used. Among equals, the root entry comes last. */
const homes = new Map<ts.Node | undefined, PublicName>();
const rankOf = (name: PublicName): number => (isFirst(name) ? 2 : 0) + (name.entry === 'wavetank' ? 0 : 1);
for (const name of exported) {
  const home = homes.get(name.declarations[0]);
  if (home === undefined || rankOf(name) > rankOf(home)) homes.set(name.declarations[0], name);
}

const homeOf = (name: PublicName): PublicName => homes.get(name.declarations[0]) ?? name;
const isAtHome = (name: PublicName): boolean => homeOf(name).entry === name.entry;
const isType = ({ declarations }: PublicName): boolean =>
  declarations.every((node) => ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node));

export function indexPage(): string {
  const missing = exported.find(({ entry }) => !(entry in ENTRIES));
  if (missing !== undefined) throw new Error(`add the entry ${missing.entry} to entries.ts`);
  const opaque = new Set(named.flatMap(({ kind, name }) => (kind === 'opaque' ? name : [])));
  return page('TypeScript API', [
    'Each entry of the package has a page, which begins with the names that most users need. The pages leave out the modifier `readonly`, which nearly all fields have.',
    table(
      ['Entry', 'Use it to'],
      Object.entries(ENTRIES).map(([entry, { purpose }]) => [`[${code(entry)}](${pageOf(entry)})`, purpose]),
    ),
    '## Opaque types',
    'Each type in a signature is on one of the pages, except for these. Pass their values on as you got them. Their members are for Wavetank itself.',
    `${[...opaque].sort().map(code).join(', ')}.`,
  ]);
}

export function entryPage(entry: string): string {
  const guide = ENTRIES[entry];
  const first = namesIn(entry, guide?.first);
  const listed = namesIn(entry, guide?.listed)
    .slice()
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const others = exported.filter((name) => name.entry === entry && !isFirst(name) && !isListed(name));
  const own = others.filter(isAtHome);
  const elsewhere = Object.keys(ENTRIES).flatMap((other) => {
    const there = others.filter((name) => other !== entry && homeOf(name).entry === other);
    return there.length === 0 ? [] : `From ${code(other)}: ${there.map(linkTo).join(', ')}.`;
  });
  const summaries = table(
    ['Name', 'Summary'],
    listed.map((name) => [code(name.name), firstSentenceOf(name)]),
  );
  return page(code(entry), [
    `Use this entry to ${guide?.purpose}. [The index](../typescript.md) lists the other entries and the opaque types.`,
    ...section('Most used', [
      `${first.map(linkTo).join(', ')}.`,
      ...first.filter(isAtHome).flatMap(blocksOf),
    ]),
    ...section('Other functions and values', own.filter((name) => !isType(name)).flatMap(blocksOf)),
    ...section('Other types', own.filter(isType).flatMap(blocksOf)),
    ...section(LISTED, listed.length === 0 ? [] : ['Your editor shows the members of these.', summaries]),
    ...section('Described on other pages', elsewhere),
  ]);
}

/** @throws Error if the entry does not export one of the names. */
function namesIn(entry: string, text: string | undefined): readonly PublicName[] {
  return wordsOf(text).map((word) => {
    const found = exported.find((each) => each.entry === entry && each.name === word);
    if (found === undefined) throw new Error(`${entry} does not export ${word}: correct entries.ts`);
    return found;
  });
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

/** A link from the page of the name's entry to its description. */
function linkTo(name: PublicName): string {
  const home = isAtHome(name) ? name : homeOf(name);
  const file = home === name ? '' : basename(pageOf(home.entry));
  return `[${code(name.name)}](${file}#${anchorOf(isListed(home) ? LISTED : headingOf(home))})`;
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
  const text = lines.join('\n');
  return [
    `### ${headingOf(publicName)}`,
    codeBlock('typescript', listingOf(text)),
    ...examplesOf(text).flatMap((example) => ['Example:', codeBlock('typescript', example)]),
  ];
}
