/** The modules that production code loads: the small packages, and the entries of `wavetank` that they stand for. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RELEASE } from '../../core/machine/release.js';
import { ROOT, smallProject } from './small-project.js';

const NAMES = {
  'wavetank-facts': ['note', 'reach', 'record'],
  'wavetank-client': [
    ...['EffectError', 'WavetankError', 'changeMembers', 'createClient', 'createMachineClient'],
    'createReplicatedClient',
    ...['defineEffect', 'defineEntity', 'defineWorkflow', 'isWavetankError', 'listMembers', 'transferLeader'],
  ],
  'wavetank-client/browser': ['createBrowserClient'],
};

it.each([
  ['ES modules', 'main.mjs', 'await import'],
  ['CommonJS', 'main.cjs', 'require'],
])('the small packages load as %s in a project that has nothing else', (_format, file, load) => {
  const project = smallProject();
  const fields = Object.keys(NAMES).map((name) => `'${name}': Object.keys(${load}('${name}')).sort()`);
  project.write({ [file]: `console.log(JSON.stringify({ ${fields.join()} }));` });

  const { output } = project.node('--no-experimental-require-module', file);

  expect(output).toBe(`${JSON.stringify(NAMES)}\n`);
});

it('the package of the client has no dependencies, and the licences of the libraries in it', () => {
  const read = (file: string): string => readFileSync(join(ROOT, 'dist/packages/client', file), 'utf8');

  expect(Object.keys(JSON.parse(read('package.json'))).join()).not.toMatch(/dependencies/i);
  expect(read('LICENSE')).toMatch(/code of immer [\d.]+:.*Michel Weststrate.*code of protobufjs [\d.]+:/s);
});

it('a file that defines an entity with `wavetank/client` loads neither the simulator nor the node', () => {
  const project = smallProject('wavetank');
  project.write({
    'hooks.mjs': `import { writeSync } from 'node:fs';
      export const load = (url, context, next) => (writeSync(1, url + '\\n'), next(url, context));`,
    'main.mjs': `(await import('node:module')).register('./hooks.mjs', import.meta.url);
      const { defineEntity } = await import('wavetank/client');
      defineEntity({ name: 'nothing', initial: {}, receive() {} });`,
  });

  const { status, output } = project.node('main.mjs');

  expect(status, output).toBe(0);
  expect(output).toContain('dist/core/client.bundle.js');
  expect(output).not.toMatch(/dist\/sim\/|node\.bundle|fast-check/);
});

it('`wavetank` knows the errors and the default codec of `wavetank-client`', () => {
  const project = smallProject('wavetank');
  project.write({
    'main.mjs': `import * as small from 'wavetank-client';
      import * as full from 'wavetank/client';
      import { isDefaultCodec } from './node_modules/wavetank/dist/core/data/codec.js';
      const details = { operation: 'Get a', code: 'closed', reason: 'it is closed' };
      class Own extends small.WavetankError {}
      const { codec } = small.defineEntity({ name: 'nothing', initial: {}, receive() {} });
      console.log(JSON.stringify({
        known: [small.isWavetankError(new full.WavetankError(details)), new Own(details) instanceof full.WavetankError, isDefaultCodec(codec)],
        unknown: [small.isWavetankError(new Error()), new full.WavetankError(details) instanceof Own, isDefaultCodec({ ...codec })],
      }));`,
  });

  expect(JSON.parse(project.node('main.mjs').output)).toEqual({
    known: [true, true, true],
    unknown: [false, false, false],
  });
});

it('a workflow of another version of `wavetank-client` is refused', () => {
  const project = smallProject('wavetank');
  const read = (file: string): string => readFileSync(join(ROOT, 'dist/packages/client', file), 'utf8');
  project.write({
    'older.mjs': read('esm/index.js').replace(`"${RELEASE}"`, '"0.0.7"'),
    'main.mjs': `import { defineWorkflow } from './older.mjs';
      import { problemWithEntities } from './node_modules/wavetank/dist/core/machine/entity.js';
      console.log(problemWithEntities([{ ...defineWorkflow({ name: 'order', *run() {} }) }]));`,
  });

  expect(JSON.parse(read('package.json')).version).toBe(RELEASE);
  expect(project.node('main.mjs').output).toContain(
    `"order" was defined with version 0.0.7 of Wavetank, but this is version ${RELEASE}`,
  );
});
