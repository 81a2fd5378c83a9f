import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { publicApi } from './api/public-names.js';
import { described } from './api/signatures.js';
import { PAGES, REFERENCE_FOLDER, SOURCES } from './pages.js';
import { pageOf } from './typescript/entries.js';

describe('the generated reference', () => {
  it.each(Object.entries(PAGES))('has a current %s', async (name, generate) => {
    const committed = readFileSync(join(REFERENCE_FOLDER, name), 'utf8');

    expect(committed, `${name} is out of date: run "npm run reference"`).toBe(await generate());
  });

  it.each(Object.entries(SOURCES))('has a current source file %s', async (path, generate) => {
    expect(readFileSync(path, 'utf8'), `${path} is out of date: run "npm run reference"`).toBe(
      await generate(),
    );
  });

  it('has one comment above each declaration', () => {
    const texts = publicApi().names.flatMap(({ declarations }) => declarations.map(described));

    expect(texts.join('\n').match(/\*\/\n *\/\*\*.*/g)).toBeNull();
  });

  it('has each public name on the page of its entry, as a heading, a row or a link', () => {
    const missing = publicApi().names.filter(({ entry, name }) => {
      const text = readFileSync(join(REFERENCE_FOLDER, pageOf(entry)), 'utf8');
      return !new RegExp(`^### ${name}\\b|^\\| \`${name}\` |\\[\`${name}\`\\]`, 'm').test(text);
    });

    expect(missing.map(({ entry, name }) => `${entry} ${name}`)).toEqual([]);
  });

  it('has no page without a generator', () => {
    const files = readdirSync(REFERENCE_FOLDER, { recursive: true, encoding: 'utf8' });

    expect(files.filter((file) => file.includes('.')).sort()).toEqual(Object.keys(PAGES).sort());
  });
});
