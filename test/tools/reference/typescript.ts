/** The reference page of the supported TypeScript API. */

import type ts from 'typescript';
import { publicApi, type PublicName } from './api/public-names.js';
import { described, namedBySignatures } from './api/signatures.js';
import { code, codeBlock, linkTo, page } from './markdown.js';

export function typescriptPage(): string {
  const supported = publicApi().names.filter(({ isDeprecated }) => !isDeprecated);
  const entries = [...new Set(supported.map(({ entry }) => entry))];
  // A name that several entries export is described under the one that is nearest to its source.
  const homes = new Map<ts.Node | undefined, PublicName>();
  for (const name of supported)
    if ((homes.get(name.declarations[0])?.entry ?? 'wavetank') === 'wavetank')
      homes.set(name.declarations[0], name);
  const named = namedBySignatures();
  const opaque = new Set(named.flatMap(({ kind, name }) => (kind === 'opaque' ? name : [])));
  const textOf = ({ name, declarations }: PublicName): string => {
    const own = declarations.map(described).join('\n');
    const parts = named.filter(({ kind, owner }) => kind === 'part' && declarations.includes(owner));
    return [
      ...(new RegExp(`^(\\w+ )+${name}\\b`, 'm').test(own) ? [] : [`// Exported as ${name}.`]),
      own,
      ...(parts.length === 0 ? [] : ['\n// Its parts, which are not exported:']),
      ...parts.map(({ node }) => described(node)),
    ].join('\n');
  };
  const sections = entries.flatMap((entry) => {
    const names = supported.filter((name) => name.entry === entry);
    const own = names.filter((name) => homes.get(name.declarations[0]) === name);
    const others = names.filter((name) => !own.includes(name));
    return [
      `## ${entry}`,
      others.length === 0
        ? ''
        : `Described under another entry: ${others.map(({ name }) => code(name)).join(', ')}.`,
      ...own.flatMap((name) => [`### ${name.name}`, codeBlock('typescript', textOf(name))]),
    ];
  });
  return page('TypeScript API', [
    'These are the supported names of each entry. Other names that a release exported keep working. They are marked `@deprecated` and are not listed here. Each type in a signature is on this page, or is [opaque](#opaque-types).',
    entries.map((entry) => `- ${linkTo(entry, code(entry))}`).join('\n'),
    ...sections,
    '## Opaque types',
    'Signatures also name these types. Pass their values on as you got them. Their members are for Wavetank itself, and are not described.',
    `${[...opaque].sort().map(code).join(', ')}.`,
  ]);
}
