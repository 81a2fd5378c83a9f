import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { PAGES, REFERENCE_FOLDER, SOURCES } from './pages.js';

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

  it.each(Object.keys(PAGES).filter((name) => name.startsWith('typescript/')))(
    'has one comment above each declaration in %s',
    (name) => {
      expect(readFileSync(join(REFERENCE_FOLDER, name), 'utf8').match(/\*\/\n *\/\*\*.*/g)).toBeNull();
    },
  );

  it('has no page without a generator', () => {
    const files = readdirSync(REFERENCE_FOLDER, { recursive: true, encoding: 'utf8' });

    expect(files.filter((file) => file.includes('.')).sort()).toEqual(Object.keys(PAGES).sort());
  });
});
