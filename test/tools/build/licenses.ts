/** The licences of the libraries in a bundle. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const BETWEEN_LICENSES = '\n---\n\n';

const PACKAGE = /.*node_modules\/(?:@[^/]+\/)?[^/]+/;
const LEGAL = /^(licen[cs]e|notice|copyright)/i;

interface Library {
  readonly title: string;
  readonly license: string;
  /** Empty if the package has it neither in a file nor in its README. */
  readonly text: string;
}

/**
 * One text for each licence, which begins with the libraries that have it.
 *
 * @param modules the paths of the bundled files.
 * @throws Error if a library's licence has no text.
 */
export function licensesOf(modules: readonly string[]): readonly string[] {
  const libraries = packagesOf(modules).map(libraryIn);
  const titles = new Map<string, readonly string[]>();
  for (const library of libraries) {
    const text = library.text === '' ? textOfSibling(library, libraries) : library.text;
    titles.set(text, [...(titles.get(text) ?? []), library.title]);
  }
  return [...titles].map(([text, all]) => `This package contains code of ${all.join(', ')}:\n\n${text}`);
}

/** The folders of the packages that have these files. */
export function packagesOf(modules: readonly string[]): readonly string[] {
  return [...new Set(modules.flatMap((id) => PACKAGE.exec(id.replaceAll('\\', '/'))?.[0] ?? []))].sort();
}

function libraryIn(folder: string): Library {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const { name, version, license } = JSON.parse(read('package.json')) as Readonly<
    Record<'name' | 'version' | 'license', string>
  >;
  const files = readdirSync(folder).filter((file) => LEGAL.test(file));
  const inReadme = (): string =>
    existsSync(join(folder, 'README.md'))
      ? (/(?<=^(?:#+ licen[cs]e|licen[cs]e.*\n-+)\n+)[^#]*Copyright[^#]*/im.exec(read('README.md'))?.[0] ??
        '')
      : '';
  return { title: `${name} ${version}`, license, text: files.sort().map(read).join('\n') || inReadme() };
}

/** Some packages of the AWS SDK only name their licence. Others of the same scope have its text. */
function textOfSibling({ title, license }: Library, libraries: readonly Library[]): string {
  const scope = /^@[^/]+\//.exec(title)?.[0];
  const sibling = libraries.find(
    (other) =>
      scope !== undefined && other.title.startsWith(scope) && other.license === license && other.text !== '',
  );
  if (sibling === undefined) throw new Error(`${title} has no licence file, so it cannot be bundled`);
  return sibling.text;
}
