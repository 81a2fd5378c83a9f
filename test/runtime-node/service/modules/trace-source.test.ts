import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageFolder } from '../../../../runtime-node/adapter/support/package-folder.js';
import { systemFileOf } from '../../../../runtime-node/service/modules/trace-source.js';

const REFUSAL = /is not in the project of this folder.*name it with --system FILE/;
const before = process.cwd();
let root: string;

/** The working directory is the project `shop`. */
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank-trace-source-')));
  write('shop/package.json', '{ "name": "shop" }');
  write('shop/package-lock.json');
  process.chdir(join(root, 'shop'));
});
afterEach(() => {
  process.chdir(before);
  rmSync(root, { recursive: true });
});

function write(name: string, text = ''): string {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

function chosenBy(file: string, trace = 'run.jsonl'): string {
  return resolve(systemFileOf(trace, { scenario: { system: 'shop' }, source: { file, sha256: '' } }) ?? '');
}

it.each(['shop/system.ts', 'shop/.wavetank/stages/one.ts'])('a trace may choose %s', (name) => {
  const file = write(name);
  process.chdir(dirname(write('shop/src/main.ts')));

  expect(chosenBy(file)).toBe(file);
});

it("a trace may choose a file of Wavetank's own package", () => {
  const file = join(packageFolder(), 'runtime-node/examples/sharded-bank.ts');

  expect(chosenBy(file)).toBe(file);
});

it.each(['tool.js', 'shop-two/system.ts', 'shop/node_modules/tool/cli.js'])(
  'a trace may choose neither %s nor a link to it',
  (name) => {
    const file = write(name);
    symlinkSync(file, 'link.js');

    expect(() => chosenBy(file)).toThrow(REFUSAL);
    expect(() => chosenBy(`../${name}`)).toThrow(REFUSAL);
    expect(() => chosenBy('link.js')).toThrow(REFUSAL);
  },
);

it("a downloaded trace gets the project's file, and not one that came with it", () => {
  write('downloads/system.ts');
  const trace = write('downloads/failures/1.jsonl');
  expect(() => chosenBy('../system.ts', trace)).toThrow(REFUSAL);

  const own = write('shop/system.ts');

  expect(chosenBy('../system.ts', trace)).toBe(own);
});
