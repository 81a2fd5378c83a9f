/** `--system` loads what `tsx` loads. Each case is a process, because hooks cannot be taken back. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { hasChanged, sourceFor } from '../../../runtime-node/service/modules/trace-source.js';

const LOADER = new URL('../../../dist/runtime-node/service/modules/load-module.js', import.meta.url).href;

function project(files: Record<string, string | Buffer>): string {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-load-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

function load(folder: string, file: string): string {
  const code = `import { importFile } from '${LOADER}';
    await importFile('${file}').then(({ all }) => console.log(all.join()), ({ message }) => console.log(message));`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    cwd: folder,
    encoding: 'utf8',
  });
  return (stderr + stdout).trim();
}

const exporting = (value: string): string => `export const value: string = '${value}';`;

it('takes the imports and the syntax of TypeScript, and the source before what was compiled from it', () => {
  const folder = project({
    'package.json': '{"imports":{"#own/*":"./own/*.js"}}',
    'tsconfig.json': '{ // comment\n"compilerOptions":{"paths":{"@app/*":["./app/*"]}}}',
    'bare.ts': `${exporting('bare')} export interface Shape {}`,
    'folder/index.ts': exporting('folder'),
    'app/path.ts': exporting('path'),
    'own/hash.ts': exporting('hash'),
    'rule.ts': exporting('source'),
    'rule.js': "export const value = 'compiled';",
    'wide.ts': Buffer.from(`\ufeff${exporting('é')}`, 'utf16le'),
    'data.json': '{"value":"json"}',
    'main.ts': `import { value as a, Shape } from './bare'; import { value as b } from './folder';
      import { value as c } from '@app/path'; import { value as d } from '#own/hash';
      import { value as e } from './rule.js'; import { value as f } from './wide.js'; import data from './data.json';
      enum Colour { red = 'enum' }
      export const all: (string | Shape)[] = [a, b, c, d, e, f, data.value, Colour.red];
      const noted = (): void => void all.push('decorator');
      @noted class Thing { constructor(readonly name: string) {} }
      { using thing = { [Symbol.dispose]: () => all.push(new Thing('using').name) }; }`,
  });

  expect(load(folder, 'main.ts')).toBe('bare,folder,path,hash,source,é,json,enum,decorator,using');
});

it('reads a tsconfig.json in UTF-16, and the file that it extends', () => {
  const wide = (json: object): Buffer => Buffer.from(`\ufeff${JSON.stringify(json)}`, 'utf16le');
  const folder = project({
    'tsconfig.json': wide({ extends: './base.json' }),
    'base.json': wide({ compilerOptions: { paths: { '@app/*': ['./app/*'] } } }),
    'app/path.ts': exporting('path'),
    'main.ts': "import { value } from '@app/path'; export const all = [value];",
  });

  expect(load(folder, 'main.ts')).toBe('path');
});

it('lets JavaScript import TypeScript, and takes no older JavaScript beside it', () => {
  const folder = project({
    'typed.ts': exporting('typed'),
    'rule.mts': exporting('source'),
    'rule.mjs': "export const value = 'stale';",
    'main.mjs':
      "import * as a from './typed.ts'; import * as b from './rule.mjs'; export const all = [a.value, b.value];",
    'main.mts': '',
  });
  for (const name of ['rule.mjs', 'main.mjs']) utimesSync(join(folder, name), 1e9, 1e9);

  expect(load(folder, 'main.mjs')).toMatch(/^warning: main.mjs is older than .*main.mts.*\ntyped,source$/);
});

it('takes a comment in another encoding, and names the line of an error in the source', () => {
  const folder = project({
    'main.mjs': "export * from './latin.ts';",
    'latin.ts': Buffer.from("export const all = ['tea']; // no café", 'latin1'),
    'throws.ts': "interface A {\n  a: 1;\n}\n\nthrow new Error('no');",
    'broken.ts': '\nconst a: = 1;',
  });

  expect(load(folder, 'main.mjs')).toBe('tea');
  expect(load(folder, 'throws.ts')).toMatch(/throws.ts:5/);
  expect(load(folder, 'broken.ts')).toMatch(/broken.ts:2\nconst a: = 1;/);
});

it('a trace notices a change in a file that is imported indirectly', () => {
  const folder = project({
    'main.ts': "import './a';",
    'a.ts': "export * from './b.js';",
    'b.ts': '',
    'c.ts': '',
  });
  const file = join(folder, 'main.ts');
  const origin = { scenario: { system: 'own' }, ...sourceFor(join(folder, 'trace.jsonl'), file) };

  writeFileSync(join(folder, 'c.ts'), '// not imported');
  const before = hasChanged(file, origin);
  writeFileSync(join(folder, 'b.ts'), '// changed');

  expect([before, hasChanged(file, origin)]).toEqual([false, true]);
});
