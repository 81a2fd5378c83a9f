/** `npm run reference [PAGE...]`: writes the named pages of the reference, or all of them. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { PAGES, REFERENCE_FOLDER } from './pages.js';

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PAGES);
await mkdir(REFERENCE_FOLDER, { recursive: true });
for (const name of names) {
  const generate = PAGES[name];
  if (generate === undefined)
    throw new Error(`there is no page ${name}; the pages are ${Object.keys(PAGES).join(', ')}`);
  const path = join(REFERENCE_FOLDER, name);
  await writeFile(path, await generate());
  console.log(path);
}
