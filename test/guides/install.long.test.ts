/** The files of the page on installing, with the commands that run them. Commands that need a registry are left out. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT, smallProject } from '../project/small-project.js';
import { blocksOf, fileOf } from './blocks.js';

const PAGE = readFileSync(join(ROOT, 'runtime-node/docs/install.md'), 'utf8');

it('has a system beside its production code that passes', () => {
  const project = smallProject('wavetank', 'fast-check');
  for (const block of blocksOf(PAGE)) {
    const file = fileOf(block);
    if (file !== undefined) project.write({ [file]: block.text });
  }
  const rest = /^npx wavetank (sim .*)/m.exec(PAGE)?.[1] ?? '';

  expect(project.node(join(ROOT, 'dist/runtime-node/cli/main.js'), ...rest.split(' '))).toEqual({
    status: 0,
    output: expect.stringMatching(/valid: 20 seeds/),
  });
});

it('names the tarballs of this version', () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };

  expect(new Set(PAGE.match(/[\d.]+(?=\.tgz)/g))).toEqual(new Set([version]));
});
