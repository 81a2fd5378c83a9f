import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { REFERENCE_FOLDER } from './pages.js';

it('the page of metrics has every metric that the source names', () => {
  const page = readFileSync(join(REFERENCE_FOLDER, 'metrics.md'), 'utf8');

  const names = readdirSync('runtime-node', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap(
      (file) => readFileSync(join('runtime-node', file), 'utf8').match(/(?<=')wavetank_\w+(?=')/g) ?? [],
    );

  expect(names.length).toBeGreaterThan(50);
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
