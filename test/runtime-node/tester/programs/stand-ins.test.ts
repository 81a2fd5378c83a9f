import { expect, it } from 'vitest';
import { failureOf, said } from './projects.js';

it('an addon for telemetry is empty', async () => {
  const files = {
    'main.cjs': "say(String(require('@sentry/profiling-node').start()));",
    'node_modules/@sentry/profiling-node/index.js': "module.exports = require('./profiler.node');",
    'node_modules/@sentry/profiling-node/profiler.node': '',
  };

  expect(await said(files)).toEqual(['undefined']);
});

it('the engine of an old Prisma is refused', async () => {
  const files = {
    'main.cjs': "require('@prisma/client/runtime/library.js');",
    'node_modules/@prisma/client/package.json': '{ "version": "5.11.0" }',
    'node_modules/@prisma/client/runtime/library.js':
      'process.dlopen({}, process.env.PRISMA_QUERY_ENGINE_LIBRARY);',
  };

  expect(JSON.stringify(await failureOf(files))).toMatch(/Prisma 5.11.0.*5.20 to 6.19/);
});

const ALIAS = { paths: { '@/*': ['./root/*'] } };

it.each([
  ['only the root has `paths`', ALIAS, {}, 'root'],
  ['only the root has `baseUrl`', { baseUrl: 'base' }, {}, 'base'],
  ['the reference has other aliases', ALIAS, { paths: { '~/*': ['./app/*'] } }, 'root'],
  ['the alias of the reference has no such file', ALIAS, { paths: { '@/*': ['./empty/*'] } }, 'root'],
  ['the `paths` of the reference are wrong', ALIAS, { paths: { '@/*': ['app/*'] } }, 'root'],
  ['both have the alias', ALIAS, { paths: { '@/*': ['./app/*'] } }, 'app'],
  [
    'the `paths` of the root are wrong',
    { paths: { '@/*': ['root/*'] } },
    { paths: { '@/*': ['./app/*'] } },
    'app',
  ],
])('an import is found through a tsconfig with references if %s', async (_, root, app, found) => {
  const files = {
    'main.ts': "import { name } from '@/name'; say(name);",
    'root/name.ts': "export const name = 'root';",
    'base/@/name.ts': "export const name = 'base';",
    'app/name.ts': "export const name = 'app';",
    'tsconfig.json': JSON.stringify({ files: [], references: [{ path: 'app.json' }], compilerOptions: root }),
    'app.json': JSON.stringify({ compilerOptions: app }),
  };

  expect(await said(files)).toEqual([found]);
});

it('a referenced tsconfig stands in for one that does not include the file', async () => {
  const files = {
    'main.ts': 'class A { id = 7; } class B extends A { id!: number; } say(String(new B().id));',
    'tsconfig.json': '{ "files": [], "references": [{ "path": "absent" }, { "path": "app.json" }] }',
    'app.json': '{ "compilerOptions": { "target": "es2021" } }',
  };

  expect(await said(files)).toEqual(['7']);
});
