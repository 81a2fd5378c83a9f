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

it('a referenced tsconfig stands in for one that does not include the file', async () => {
  const files = {
    'main.ts': 'class A { id = 7; } class B extends A { id!: number; } say(String(new B().id));',
    'tsconfig.json': '{ "files": [], "references": [{ "path": "absent" }, { "path": "app.json" }] }',
    'app.json': '{ "compilerOptions": { "target": "es2021" } }',
  };

  expect(await said(files)).toEqual(['7']);
});
