import { mkdirSync, realpathSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { sourceFor } from '../../../../runtime-node/service/modules/trace-source.js';
import { MAX_SOURCE_BYTES } from '../../../../runtime-node/tools/page/project-files.js';
import { createSourceReader, MAX_KEPT_FILES } from '../../../../runtime-node/tools/page/source-reader.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

/** Times of files, in seconds. */
const [WRITTEN, TRACED, EDITED] = [1_000, 2_000, 3_000];

/** A project with a trace, and a neighbour whose name begins like its own. */
async function project() {
  const folder = realpathSync(await temporaryFolder());
  const path = (name: string) => join(folder, 'shop', name);
  const write = (name: string, text: string, time = WRITTEN) => {
    mkdirSync(dirname(path(name)), { recursive: true });
    writeFileSync(path(name), text);
    utimesSync(path(name), time, time);
  };
  write('package.json', '{"name":"shop"}');
  write('package-lock.json', '{}');
  write('system.mjs', "import './node.mjs';");
  write('node.mjs', 'one\r\ntwo');
  write('app.ts', 'app');
  write('run.jsonl', '', TRACED);
  const trace = { file: path('run.jsonl'), source: sourceFor(path('run.jsonl'), path('system.mjs')).source };
  const viewed = { systemFile: path('system.mjs'), isNamedByUser: true, trace };
  return { path, write, viewed, open: () => createSourceReader(viewed) ?? expect.fail() };
}

describe('the viewer reads', () => {
  it('a source file of the project, by its path or its URL', async () => {
    const { path, open } = await project();

    for (const name of [path('node.mjs'), pathToFileURL(path('node.mjs')).href])
      expect(open().read(name)).toEqual({ name: expect.any(String) as string, lines: ['one', 'two'] });
  });

  it.each([
    '../secret.ts',
    '../shop-two/secret.ts',
    'node_modules/a/index.js',
    '.secret.js',
    '.config/secret.js',
    '.env',
    'secret.json',
  ])('neither %s nor a link to it', async (name) => {
    const { path, write, open } = await project();
    write(name, 'secret');
    symlinkSync(path(name), path('link.ts'));

    for (const file of [`${path('')}/${name}`, path('link.ts')])
      expect(open().read(file)).toMatchObject({
        lines: [],
        note: expect.stringContaining('no source file') as string,
      });
  });

  it('no folder, no large file and no damaged name', async () => {
    const { path, write, open } = await project();
    write('folder.js/a.js', '');
    write('large.js', 'x'.repeat(MAX_SOURCE_BYTES + 1));

    expect(open().read(path('folder.js')).note).toContain('no source file');
    expect(open().read(path('large.js')).note).toContain('more than 1 MiB');
    for (const name of ['file:///a%2Fb.js', path('a\0.js')]) expect(open().read(name).lines).toEqual([]);
  });

  it('nothing of another project that only the trace names', async () => {
    const { viewed } = await project();

    expect(createSourceReader({ ...viewed, isNamedByUser: false })).toBeUndefined();
  });
});

describe('the viewer says that a file', () => {
  it('is missing', async () => {
    const { path, open } = await project();

    expect(open().read(path('gone.ts')).note).toMatch(/gone\.ts is missing/);
  });

  it.each([
    ['system.mjs', "import './node.mjs'; // new", 'has changed since run.jsonl'],
    ['node.mjs', 'new', 'has changed since run.jsonl'],
    ['app.ts', 'new', 'has been saved since run.jsonl'],
  ])('has changed since the trace: %s', async (name, text, note) => {
    const { path, write, open } = await project();
    expect(open().read(path(name)).note).toBeUndefined();

    write(name, text, EDITED);

    expect(open().read(path(name))).toMatchObject({
      lines: [text],
      note: expect.stringContaining(note) as string,
    });
  });

  it('has changed while it runs, and keeps the old text of a bounded number of files', async () => {
    const { path, write, open } = await project();
    const names = Array.from({ length: MAX_KEPT_FILES + 1 }, (_, i) => `${i}.js`);
    for (const name of names) write(name, 'old');
    const reader = open();
    for (const name of names) reader.read(path(name));

    write('0.js', 'new', EDITED);
    for (const name of ['1.js', `${MAX_KEPT_FILES}.js`]) rmSync(path(name));

    expect(reader.read(path('0.js'))).toMatchObject({
      lines: ['old'],
      note: expect.stringContaining('has changed') as string,
    });
    expect(reader.read(path('1.js'))).toMatchObject({
      lines: ['old'],
      note: expect.stringContaining('is missing') as string,
    });
    expect(reader.read(path(`${MAX_KEPT_FILES}.js`)).lines).toEqual([]);
  });
});
