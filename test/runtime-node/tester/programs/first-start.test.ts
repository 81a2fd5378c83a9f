import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { localFilesOf } from '../../../../runtime-node/service/modules/local-imports.js';
import { translate } from '../../../../runtime-node/tester/programs/loader/translate.js';
import {
  TranslationCache,
  TRANSLATOR_FILES,
} from '../../../../runtime-node/tester/programs/loader/translation-cache.js';
import { long } from '../../../support/tiers.js';
import { programIn, writeProject } from './projects.js';
import { ROOT, runWith } from './support.js';

const built = (file: string): string => JSON.stringify(join(ROOT, 'dist/runtime-node/tester/programs', file));
const textOf = (n: number): string =>
  `import { a } from './a.js'; export const b = ${n}; while (a) a.x = 1; /* ${'x'.repeat(300)} */`;
const entriesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
const newFolder = (): string => join(writeProject({}), 'cache');

describe('the cache of translations', () => {
  it('gives what the translator gives, and writes an entry once', () => {
    const folder = newFolder();
    const inodes = () => entriesIn(folder).map((entry) => statSync(entry).ino);
    new TranslationCache(folder, 'one').translate(textOf(1), 'module', false);
    const before = inodes();

    const again = new TranslationCache(folder, 'one').translate(textOf(1), 'module', false);

    expect(again).toEqual(translate(textOf(1), 'module'));
    expect(before).toHaveLength(1);
    expect(inodes()).toEqual(before);
  });

  it('has another entry for another text, format, mode or translator', () => {
    const folder = newFolder();
    const cache = new TranslationCache(folder, 'one');

    for (const text of [textOf(1), `${textOf(1)}//\ud800`, `${textOf(1)}//\ud801`])
      cache.translate(text, 'module', false);
    cache.translate(textOf(1), 'either', false);
    cache.translate(textOf(1), 'module', true);
    new TranslationCache(folder, 'two').translate(textOf(1), 'module', false);

    expect(entriesIn(folder)).toHaveLength(6);
  });

  it('knows all files of the translator', () => {
    const files = localFilesOf(join(ROOT, 'dist/runtime-node/tester/programs/loader/translate.js'));

    expect(files.map(({ path }) => basename(path, '.js')).toSorted()).toEqual(TRANSLATOR_FILES);
  });

  it('replaces an entry with any damage', () => {
    const folder = newFolder();
    const cache = new TranslationCache(folder, 'one');
    cache.translate(textOf(2), 'module', false);
    const [other = ''] = entriesIn(folder);
    cache.translate(textOf(1), 'module', false);
    const entry = entriesIn(folder).find((each) => each !== other) ?? '';
    const whole = readFileSync(entry);
    const damaged = [0, 19, 20, 100, 300, whole.length - 1].flatMap((at) => [
      whole.subarray(0, at),
      whole.map((byte, place) => (place === at ? byte ^ 1 : byte)),
    ]);

    for (const bytes of [...damaged, readFileSync(other)]) {
      writeFileSync(entry, bytes);
      expect(cache.translate(textOf(1), 'module', false)).toEqual(translate(textOf(1), 'module'));
      expect(readFileSync(entry)).toEqual(whole);
    }
  });

  it('works without a folder that it can write to', () => {
    const cache = new TranslationCache(join(writeProject({}), 'package.json/cache'), 'one');

    expect(cache.translate(textOf(1), 'module', false)).toEqual(translate(textOf(1), 'module'));
  });

  it('stays within its bound', () => {
    const folder = newFolder();
    const blocks = 48;

    for (let n = 0; n < 4 * blocks; n += 1)
      new TranslationCache(folder, 'one', blocks * 4_096).translate(textOf(n), 'module', false);
    const cache = new TranslationCache(folder, 'two', blocks * 4_096);
    for (let n = 0; n < 4 * blocks; n += 1) cache.translate(textOf(n), 'module', false);
    cache.translate(`/* ${'x'.repeat(20_000)} */`, 'module', false);

    expect(entriesIn(folder).length).toBeGreaterThan(blocks / 2);
    expect(entriesIn(folder).length).toBeLessThanOrEqual(blocks);
    expect(entriesIn(folder).filter((entry) => statSync(entry).size > 4_096)).toEqual([]);
  });

  long.it('serves threads that write and remove the same entries at once', () => {
    const folder = writeProject({
      'writers.mjs': `import { deepStrictEqual } from 'node:assert';
        import { isMainThread, Worker } from 'node:worker_threads';
        import { translate } from ${built('loader/translate.js')};
        import { TranslationCache } from ${built('loader/translation-cache.js')};
        if (isMainThread) for (const _ of [1, 2]) new Worker(new URL(import.meta.url));
        const cache = new TranslationCache('cache', 'one', 32 * 4096);
        for (let n = 0; n < 500; n += 1) {
          const text = 'a.b = ' + (n % 50) + ' '.repeat(300);
          deepStrictEqual(cache.translate(text, 'commonjs', false), translate(text, 'commonjs'));
        }`,
    });

    const { status, stderr } = spawnSync(process.execPath, ['writers.mjs'], {
      cwd: folder,
      encoding: 'utf8',
    });

    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });
});

describe('a polyfill', () => {
  const FILES = {
    'one.js': `module.exports = require('./two.json').value + require('pack');`,
    'two.json': '{ "value": 1 }',
    'empty.js': '',
    'broken.js': `module.exports = () => { throw new Error('broken'); };`,
    'node_modules/pack/index.js': 'for (const value of [1]) module.exports = value;',
  };

  it.each([
    `String.prototype.charCodeAt = require('./broken.js')`,
    `Buffer.from = require('./broken.js')`,
    `Uint32Array.prototype.set = require('./broken.js')`,
    `Object.defineProperty(Array.prototype, 'sort', { value: require('./broken.js') })`,
    `Object.defineProperty(String.prototype, Symbol.replace, { value: require('./broken.js') })`,
    `Uint32Array = require('./broken.js')`,
    `Object.prototype.allowReserved = Object.prototype.onToken = require('./broken.js')`,
  ])('that is broken does not disturb the loader: %s', async (patch) => {
    const a = await programIn({ 'main.cjs': `${patch}; say(require('./one.js'));`, ...FILES });

    expect(await runWith({ a })).toMatchObject({ failure: undefined, values: ['2'] });
  });

  it('is called as often in the first run as in the next', async () => {
    const a = await programIn({
      'main.cjs': `let calls = 0;
        const { apply } = Reflect;
        const owners = [Array.prototype, Map.prototype, Set.prototype, String.prototype, RegExp.prototype, Object, JSON];
        const methods = owners.flatMap((owner) => Reflect.ownKeys(owner).map((key) => [owner, key, Object.getOwnPropertyDescriptor(owner, key).value]));
        require('./empty.js');
        for (const [owner, key, real] of methods)
          if (typeof real === 'function' && key !== 'constructor') owner[key] = function (...args) { calls += 1; return apply(real, this, args); };
        say(require('./one.js'), calls);`,
      ...FILES,
    });

    const [first, second] = [await runWith({ a }), await runWith({ a })];

    expect(first.values).toEqual([expect.stringMatching(/^2 [1-9]/)]);
    expect(second).toMatchObject({ values: first.values, hash: first.hash });
  });
});

it('the modules that a program loads before `module` stay its own', async () => {
  const a = await programIn({
    'main.cjs': `require('module'); say(Object.isFrozen(Object.freeze(exports)));`,
  });

  expect((await runWith({ a })).values).toEqual(['true']);
});

long.it('the watchdog waits for loading, and then finds a module that hangs', () => {
  const folder = writeProject({
    'main.cjs': `require('./la' + 'te.js'); require('./hangs.js');`,
    'hangs.js': `eval('for (;;);');`,
    'run.mjs': `import fs from 'node:fs';
      import { syncBuiltinESMExports } from 'node:module';
      import { check, defineProcesses, program } from ${built('../../processes/index.js')};
      import { watchTurns } from ${built('run/watchdog.js')};
      const processes = { a: await program('main.cjs') };
      fs.readFileSync = ((read) => (path, ...rest) => {
        if (String(path).endsWith('late.js')) {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6_000);
          fs.writeSync(2, 'read at last\\n');
        }
        return read(path, ...rest);
      })(fs.readFileSync);
      syncBuiltinESMExports();
      watchTurns('', 4_000);
      await check(defineProcesses({ name: 'slow', processes }));`,
    'late.js': '',
  });

  const { signal, stderr } = spawnSync(process.execPath, ['run.mjs'], { cwd: folder, encoding: 'utf8' });

  expect(stderr).toMatch(/^read at last\nwavetank: one turn of a /);
  expect(signal).toBe('SIGKILL');
});
