/** The page of common errors quotes only messages that the product has. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { NOTHING } from '../../core/machine/refusals.js';

const ROOT = join(import.meta.dirname, '../..');
const ROWS = readFileSync(join(ROOT, 'runtime-node/docs/errors.md'), 'utf8')
  .split('\n')
  .filter((line) => /^\| (?!The message has|-)/.test(line));

/** The lines of the product's code without comments. A text that `+` continues on the next line counts as one line. */
const LINES = ['core', 'sim', 'runtime-node']
  .flatMap((part) =>
    readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' }).map((name) => join(part, name)),
  )
  .filter((file) => file.endsWith('.ts') && !file.startsWith('runtime-node/examples'))
  .flatMap((file) =>
    readFileSync(join(ROOT, file), 'utf8')
      .replaceAll(/['"`] \+\n\s*['"`]/g, '')
      .replaceAll(/\$\{NOTHING\.(\w+)\}/g, (_, name: keyof typeof NOTHING) => NOTHING[name])
      .replaceAll('\\', '')
      .split('\n'),
  )
  .filter((line) => !/^\s*(\/\/|\/?\*)/.test(line));

it('quotes only texts that are in the source', () => {
  const quoted = ROWS.map((row) => /^\| `([^`]+)`/.exec(row)?.[1] ?? row);

  const missing = quoted.filter((text) => {
    const parts = text.split('…');
    return !LINES.some((line) => parts.every((part) => line.includes(part)));
  });

  expect(quoted.length).toBeGreaterThan(20);
  expect(missing, 'correct these in runtime-node/docs/errors.md').toEqual([]);
});
