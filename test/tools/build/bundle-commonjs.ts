/**
 * A step of `npm run build`: the entries that tests import, as CommonJS, for Jest in its default mode.
 *
 * Node and bundlers take the ES modules also for `require`, by the conditions `module-sync` and `module`. So no program has both copies.
 */

import { readFileSync, rmSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { transformSync } from 'rolldown/utils';

const ROOT = join(import.meta.dirname, '../../../..');
const TARGET = join(ROOT, 'dist/commonjs');

const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  readonly exports: Readonly<Record<string, { readonly require?: string; readonly default: string }>>;
};

/** Workers and programs are found beside the ES modules, so each module keeps its place. */
const keepPlaces: Plugin = {
  name: 'keep-places',
  transform(code, id) {
    const pathOf = (place: string): string =>
      `require('node:path').join(__dirname, ${JSON.stringify(relative(TARGET, place))})`;
    if (!code.includes('import.meta')) return null;
    const meta = `{ url: require('node:url').pathToFileURL(${pathOf(id)}).href, dirname: ${pathOf(dirname(id))} }`;
    return `const ownPlace = ${meta};\n${transformSync(id, code, { tsconfig: false, define: { 'import.meta': 'ownPlace' } }).code}`;
  },
};

rmSync(TARGET, { recursive: true, force: true });
await build({
  cwd: ROOT,
  input: Object.fromEntries(
    Object.values(exports).flatMap((entry) =>
      entry.require === undefined ? [] : [[basename(entry.require, '.cjs'), entry.default]],
    ),
  ),
  platform: 'node',
  external: /^[@a-z](?!:)/i,
  plugins: [keepPlaces],
  output: {
    dir: TARGET,
    format: 'cjs',
    strict: true,
    entryFileNames: '[name].cjs',
    chunkFileNames: 'part-[name].cjs',
    dynamicImportInCjs: false,
    comments: { legal: true, annotation: false, jsdoc: false },
    // This second copy must be small. The names of functions stay, so stack traces are readable.
    minify: { compress: false, mangle: { keepNames: true }, codegen: { removeWhitespace: true } },
    // In Jest's context each access to a global is a call into Node.
    intro:
      'var { Array, DataView, Int32Array, JSON, Map, Math, Number, Object, Reflect, Set, String, Symbol, Uint8Array } = globalThis;',
    topLevelVar: true,
  },
});
