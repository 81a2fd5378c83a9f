/** The reference page of the supported TypeScript API. */

import type ts from 'typescript';
import { printed, publicApi, type PublicName } from './api/public-names.js';
import { code, codeBlock, linkTo, page } from './markdown.js';

export function typescriptPage(): string {
  const supported = publicApi().names.filter(({ isDeprecated }) => !isDeprecated);
  const entries = [...new Set(supported.map(({ entry }) => entry))];
  // A name that several entries export is described under the one that is nearest to its source.
  const homes = new Map<ts.Node | undefined, PublicName>();
  for (const name of supported)
    if ((homes.get(name.declarations[0])?.entry ?? 'wavetank') === 'wavetank')
      homes.set(name.declarations[0], name);
  const sections = entries.flatMap((entry) => {
    const names = supported.filter((name) => name.entry === entry);
    const own = names.filter((name) => homes.get(name.declarations[0]) === name);
    const others = names.filter((name) => !own.includes(name));
    return [
      `## ${entry}`,
      others.length === 0
        ? ''
        : `Described under another entry: ${others.map(({ name }) => code(name)).join(', ')}.`,
      ...own.flatMap(({ name, declarations }) => [
        `### ${name}`,
        codeBlock('typescript', declarations.map((node) => printed(node, true)).join('\n')),
      ]),
    ];
  });
  return page('TypeScript API', [
    'These are the supported names of each entry. Other names that a release exported keep working. They are marked `@deprecated` and are not listed here.',
    entries.map((entry) => `- ${linkTo(entry, code(entry))}`).join('\n'),
    ...sections,
  ]);
}
