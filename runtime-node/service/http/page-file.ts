/** The built page: one HTML file, with a tag that says where its data come from. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { StartRefused } from '../../adapter/support/start-refused.js';

export const PAGE_FILE: string = fileURLToPath(new URL('../../page/index.html', import.meta.url));
const SOURCE_TAG = /(<meta name="wavetank-source" content=")"/;
const REMEDY = 'Run `npm run build`, or install the package again.';

/** @throws StartRefused when the file is missing or is not the page. */
export function readPage(source: string, file: string = PAGE_FILE): string {
  let html: string;
  try {
    html = readFileSync(file, 'utf8');
  } catch (error) {
    throw new StartRefused(
      `the page ${file} cannot be read (${(error as NodeJS.ErrnoException).code}). ${REMEDY}`,
    );
  }
  if (!SOURCE_TAG.test(html))
    throw new StartRefused(`the page ${file} has no tag "wavetank-source". ${REMEDY}`);
  const escaped = source.replace(/[&"<>]/g, (character) => `&#${character.charCodeAt(0)};`);
  return html.replace(SOURCE_TAG, (_, start: string) => `${start}${escaped}"`);
}
