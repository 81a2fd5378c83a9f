/** The links of Markdown pages. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface Link {
  /** The path of the file or folder to which it leads. */
  readonly target: string;
  readonly anchor: string | undefined;
}

/** The links to other files and to headings. Links to the web and text in code are left out. */
export function linksOf(page: string): readonly Link[] {
  const text = proseOf(page).replace(/(`+).*?\1/g, '');
  return [...text.matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)].map(([, path = '', anchor]) => ({
    target: path === '' ? page : join(dirname(page), path),
    anchor,
  }));
}

/** The links of a page whose file or heading does not exist. */
export function brokenLinksOf(page: string): readonly string[] {
  return linksOf(page)
    .filter(({ target, anchor }) => !existsSync(target) || (anchor && !anchorsOf(target).includes(anchor)))
    .map(({ target, anchor }) => `${page}: ${target}${anchor ? `#${anchor}` : ''}`);
}

/** The anchors of the headings, as GitHub makes them, and those of `<a id>`. A repeated heading gets a number. */
export function anchorsOf(page: string): readonly string[] {
  const counts = new Map<string, number>();
  const prose = proseOf(page);
  const ofHeadings = [...prose.matchAll(/^#+ (.*)/gm)].map(([, title = '']) => {
    const anchor = title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-');
    const count = counts.get(anchor) ?? 0;
    counts.set(anchor, count + 1);
    return count === 0 ? anchor : `${anchor}-${count}`;
  });
  return [...ofHeadings, ...(prose.match(/(?<=<a id=")[^"]+/g) ?? [])];
}

function proseOf(page: string): string {
  return readFileSync(page, 'utf8').replace(/^ *```[^]*?^ *```/gm, '');
}
