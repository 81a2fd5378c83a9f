import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();
const target = { node: 1 };
const POWER_CUT: Fault = { type: 'Crash', atMs: 900, untilMs: 1000, target };

/** Random calls on a few paths, with the result or the error code of each. */
const RANDOM_CALLS = `
import fs from 'node:fs';
let seed = 1;
const below = (n) => (seed = (seed * 48271) % 2147483647) % n;
const path = () => ['a', 'b', 'd', 'd/a', 'e', 'e/a'][below(6)];
const text = () => String(below(10)).repeat([1, 3, 5000][below(3)]);
const opened = (flags, use) => { const fd = fs.openSync(path(), flags); try { return use(fd); } finally { fs.closeSync(fd); } };
const short = (data) => data.toString('latin1').replace(/(.)\\1{3,}/gs, (run, letter) => letter + '*' + run.length);
const calls = [
  () => fs.writeFileSync(path(), text(), { flag: ['w', 'wx', 'a'][below(3)] }),
  () => fs.promises.appendFile(path(), text()),
  () => short(fs.readFileSync(path())),
  () => opened('r+', (fd) => fs.writeSync(fd, text(), below(9000))),
  () => opened('r', (fd) => { const part = Buffer.alloc(9); return [fs.readSync(fd, part, 1, 8, below(6000)), short(part)]; }),
  () => fs.truncateSync(path(), below(9000)),
  () => fs.promises.rename(path(), path()).catch(() => 'refused'),
  () => fs.unlinkSync(path()),
  () => fs.mkdirSync(['d', 'e'][below(2)]),
  () => fs.rmdirSync(path()),
  () => fs.readdirSync(path()).sort(),
  () => opened('r', fs.fsyncSync),
];
const contents = () => fs.readdirSync('.', { recursive: true }).sort()
  .map((name) => [name, fs.statSync(name).isFile() && short(fs.readFileSync(name))]);
async function run() {
  const results = [];
  for (let i = 0; i < 600; i += 1) {
    try { results.push((await calls[below(calls.length)]()) ?? null); } catch (error) { results.push(error.code); }
  }
  return results;
}`;

describe('the simulated fs', () => {
  it('answers random calls as the real one does, and has the same files after a sync and a power cut', async () => {
    const file = join(folder.path, 'calls.mjs');
    writeFileSync(file, `${RANDOM_CALLS} console.log(JSON.stringify([await run(), contents()]));`);
    const cwd = mkdtempSync(join(folder.path, 'real-'));
    const real: unknown = JSON.parse(execFileSync(process.execPath, [file], { encoding: 'utf8', cwd }));
    const a = await folder.program(`${RANDOM_CALLS}
      process.chdir('/tmp');
      if (contents().length > 0) note({ value: contents() });
      else {
        note({ value: await run() });
        for (const [name] of contents()) fs.fsyncSync(fs.openSync(name));
      }`);

    expect(await valuesOf({ a }, [{ ...POWER_CUT, atMs: 19_000, untilMs: 19_001 }])).toEqual(real);
  });

  it('reads lines, takes iterables, refuses other data and keeps times as the real one does', async () => {
    const calls = `import fs from 'node:fs/promises'; import { Readable } from 'node:stream';
      const results = [];
      await fs.writeFile('file', Readable.from(['one\\n', Buffer.from('two\\n')]));
      await fs.appendFile('file', ['three']);
      results.push(await fs.writeFile('other', { a: 1 }).catch(({ code }) => code));
      const handle = await fs.open('file', 'r+');
      await handle.utimes(1, 5);
      for await (const line of handle.readLines()) results.push(line);
      results.push((await fs.stat('file')).mtimeMs);
      const closed = await fs.open('file');
      await new Promise((resolve) => closed.createReadStream().resume().on('close', resolve));
      await closed.close();`;
    const file = join(folder.path, 'lines.mjs');
    writeFileSync(file, `${calls} console.log(JSON.stringify(results));`);
    const cwd = mkdtempSync(join(folder.path, 'real-'));
    const real: unknown = JSON.parse(execFileSync(process.execPath, [file], { encoding: 'utf8', cwd }));

    expect(await valuesOf({ a: await folder.program(`${calls} note({ value: results });`) })).toEqual([real]);
  });

  it('has streams, handles and the first files of the program', async () => {
    const a = await folder.program(
      `import fs from 'node:fs'; import { pipeline } from 'node:stream/promises';
      await pipeline(fs.createReadStream('etc/config'), fs.createWriteStream('copy', { flush: true }));
      await using handle = await fs.promises.open('copy', 'a+');
      await handle.write('!');
      const { bytesRead, buffer } = await handle.read({ position: 0 });
      note({ value: buffer.toString('utf8', 0, bytesRead) });`,
      { files: { '/etc/config': 'hello' } },
    );

    expect(await valuesOf({ a }, [POWER_CUT])).toEqual(['hello!', 'hello!']);
  });

  const WRITER = `import fs from 'node:fs'; process.chdir('/tmp');
    if (fs.existsSync('first')) note({ value: fs.readdirSync('.').map((name) => name + ':' + fs.readFileSync(name)) });
    else {
      fs.writeFileSync('new', 'not synced');
      fs.renameSync('new', 'renamed');
      await fs.promises.writeFile('first', 'synced', { flush: true });
      fs.appendFileSync('first', ' and more');
      fs.writeFileSync('second', 'not synced');
      await sleep(100_000);
    }`;

  it('loses unsynced data in a power cut, and keeps it when the process is killed', async () => {
    const a = await folder.program(WRITER);

    expect(await valuesOf({ a }, [POWER_CUT])).toEqual([['first:synced', 'renamed:']]);
    expect(await valuesOf({ a }, [{ ...POWER_CUT, type: 'Signal', signal: 'SIGKILL' }])).toEqual([
      ['first:synced and more', 'renamed:not synced', 'second:not synced'],
    ]);
  });

  it('holds back what a program does after fsyncSync, but not what it did before', async () => {
    const a = await folder.program(`import fs from 'node:fs';
      await sleep(100);
      setTimeout(() => note({ value: 'timer' }), 5);
      note({ value: 'before' });
      fs.writeFileSync('file', 'x', { flush: true });
      note({ value: 'after' });`);

    const { facts } = await runWith({ a }, [{ type: 'StuckDisk', atMs: 50, untilMs: 3000, target }]);

    expect(facts.map(({ value, atMs }) => [value, Math.floor(atMs / 1000)])).toEqual([
      ['before', 0],
      ['after', 3],
      ['timer', 3],
    ]);
  });

  it('reports a full disk to fsync, and writes the data with the next one', async () => {
    const a = await folder.program(`import fs from 'node:fs/promises';
      const handle = await fs.open('file', 'a+');
      const found = await handle.readFile('utf8');
      if (found !== '') note({ value: found });
      else {
        await handle.write('data');
        await sleep(100);
        note({ value: await handle.sync().catch((error) => error.code) });
        await sleep(400);
        await handle.sync();
      }`);

    expect(await valuesOf({ a }, [{ type: 'FullDisk', atMs: 50, untilMs: 300, target }, POWER_CUT])).toEqual([
      'ENOSPC',
      'data',
    ]);
  });

  it('stops the host when fsyncSync fails', async () => {
    const a = await folder.program(`import fs from 'node:fs';
      note({ value: 'start' });
      await sleep(100);
      fs.writeFileSync('file', 'x', { flush: true });
      note({ value: 'synced' });`);

    expect(await valuesOf({ a }, [{ type: 'FailSync', atMs: 50, target }])).toEqual([
      'start',
      'start',
      'synced',
    ]);
  });
});
