/** The project's folder below the simulated disk. */

import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { check, defineProcesses, type ProgramOptions } from '../../../../runtime-node/processes/index.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { ROOT, useFolder, valuesOf, type Folder } from './support.js';

const POWER_CUT: Fault = { type: 'Crash', atMs: 900, untilMs: 1000, target: { node: 1 } };
const HEAD = `import fs from 'node:fs';
  const read = (path) => { try { return fs.readFileSync(path, 'utf8'); } catch ({ code }) { return code; } };`;

function useProject(): Folder {
  const made = useFolder();
  for (const name of ['data/a', 'data/b', 'data/deep/c', '.env.local', 'config/.env.local']) {
    mkdirSync(dirname(join(made.path, name)), { recursive: true });
    writeFileSync(join(made.path, name), name, { mode: 0o600 });
  }
  symlinkSync(join(made.path, 'data/b'), join(made.path, 'link'));
  return made;
}

const [folder, copy] = [useProject(), useProject()];

async function valueOf(expression: string, options: ProgramOptions = {}, where = folder): Promise<unknown> {
  return (await valuesOf({ a: await where.program(`${HEAD} note({ value: ${expression} });`, options) }))[0];
}

describe('the files of the project', () => {
  it('can be read, and no other real ones', async () => {
    const paths = [
      'data/a',
      '/app/link',
      join(folder.path, 'data/a'),
      join(copy.path, 'data/a'),
      'node_modules/../README.md',
      `${ROOT}/node_modules/ws/../../README.md`,
    ];

    expect(await valueOf(`${JSON.stringify(paths)}.map(read)`)).toEqual([
      'data/a',
      'data/b',
      'data/a',
      'ENOENT',
      'ENOENT',
      'ENOENT',
    ]);
    expect(await valueOf(`JSON.parse(read('${ROOT}/node_modules/ws/package.json')).name`)).toBe('ws');
  });

  it('look the same in every checkout', async () => {
    const facts = `JSON.stringify([fs.readlinkSync('link'), ['data', 'data/a', 'link', 'node_modules'].map((path) => [fs.lstatSync(path), fs.realpathSync(path)])])`;

    expect(await valueOf(facts)).toEqual(await valueOf(facts, {}, copy));
  });

  it('are hidden by exclude, also in listings and behind links', async () => {
    const seen = await valueOf(`[fs.readdirSync('data'), read('link'), read('data/deep/c')]`, {
      exclude: ['data/b', '**/deep'],
    });

    expect(seen).toEqual([['a'], 'ENOENT', 'ENOENT']);
  });

  it('lie below the option files, whose paths count from the root too', async () => {
    const files = { '/x': '1', y: '2', [join(folder.path, 'data/a')]: '3', z: '4', '/z': '5' };

    expect(
      await valueOf(`['x', '/x', 'y', '/y', 'data/a', 'z', '/z', 'data/b'].map(read).join()`, { files }),
    ).toBe('1,1,2,2,3,4,5,data/b');
  });

  it.each([
    [false, 'data/a,data/b,data/deep/c,ENOENT'],
    [true, 'data/a!,ENOENT,ENOENT,data/deep/c'],
  ])('change only on the simulated disk, and durably only after a sync (%s)', async (flush, after) => {
    const a = await folder.program(`${HEAD}
      note({ value: ['data/a', 'data/b', 'data/deep/c', 'moved/c'].map(read).join() });
      if (!fs.existsSync('moved')) { fs.unlinkSync('data/b'); fs.renameSync('data/deep', 'moved'); fs.appendFileSync('data/a', '!', { flush: ${flush} }); }`);

    expect((await valuesOf({ a }, [POWER_CUT]))[1]).toBe(after);
    expect(await valuesOf({ a })).toEqual(['data/a,data/b,data/deep/c,ENOENT']);
    expect(readdirSync(join(folder.path, 'data'))).toEqual(['a', 'b', 'deep']);
    expect(readFileSync(join(folder.path, 'data/a'), 'utf8')).toBe('data/a');
  });

  it.each([
    ['config/.env.local', {}, true],
    ['config/.env.local', { exclude: ['config/.env.local'] }, false],
    ['config/.env.local', { files: { 'config/.env.local': 'A=1' } }, false],
    ['.env.local', {}, false],
  ])(
    'give a warning only for a real .env whose values are not hidden (%s, %j)',
    async (file, options, warns) => {
      const a = await folder.program(`${HEAD} read('${file}'); throw new Error('tell');`, options);

      const story = await check(defineProcesses({ name: 'env', processes: { a } }), {
        seeds: 1,
        shrinkRuns: 1,
      }).then(() => '', String);

      expect(/real file \S*\.env\.local.*exclude/s.test(story)).toBe(warns);
    },
  );
});
