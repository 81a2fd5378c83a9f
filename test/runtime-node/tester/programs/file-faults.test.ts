/** The faults and limits of single file calls. */

import { describe, expect, it } from 'vitest';
import { check, defineProcesses } from '../../../../runtime-node/processes/index.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { ofHosts } from '../../../../sim/scenario/wording.js';
import { useFolder, valuesOf } from './support.js';

const folder = useFolder();
const window = { atMs: 50, untilMs: 250, target: { node: 1 } };
const HEAD = `import fs from 'node:fs';
  const tell = (call) => { try { note({ value: call() }); } catch ({ code }) { note({ value: code }); } };`;

const told = async (text: string, ...faults: Fault[]): Promise<readonly unknown[]> =>
  valuesOf({ a: await folder.program(HEAD + text) }, faults);

describe('a kill at a change of a file', () => {
  it.each([
    [1, ['']],
    [2, ['1']],
    [3, ['12']],
    [4, []],
  ])('kills inside the call with change %i, and nothing later has an effect', async (nth, left) => {
    const text = `if (fs.existsSync('a')) tell(() => fs.readFileSync('a', 'utf8'));
      else { await sleep(100); try { fs.writeFileSync('a', '1'); } finally { fs.appendFileSync('a', '2'); } await sleep(500); fs.unlinkSync('a'); }`;

    expect(await told(text, { type: 'KillAtFileChange', ...window, nth })).toEqual(left);
  });

  it('shrinks to one fault, in a story that names the file', async () => {
    const text = `JSON.parse(fs.readFileSync('state')); setInterval(() => fs.writeFileSync('state', '{}'), 500);`;
    const a = await folder.program(HEAD + text, { files: { state: '{}' }, faults: ['kill'] });

    await expect(check(defineProcesses({ name: 'save', processes: { a } }))).rejects.toThrow(
      /1 fault,.*SIGKILL waits.*empties state; at \S+:2\n.*the process ends: SIGKILL/s,
    );
  });
});

it.each([
  ['sets file to write', 'writes to a file'],
  ['sets file to attributes', 'changes the attributes of a file'],
  ['sets status to syncing', 'waits for a sync'],
  ['sets child to idle', 'has only idle children'],
  ['sets file to constructor', 'sets file to constructor'],
])('a fault at the step "%s" is told with "%s"', (kind, words) => {
  expect(ofHosts(['a']).step(kind)).toBe(words);
});

describe('a full disk', () => {
  it('shortens a write, fails the next, and lets data be overwritten and synced', async () => {
    const text = `const fd = fs.openSync('a', 'w'); await sleep(100);
      for (const at of [0, 3, 1]) tell(() => fs.writeSync(fd, 'abcde', at));
      fs.fsyncSync(fd); tell(() => fs.statfsSync('.').bavail); await sleep(200); tell(() => fs.writeSync(fd, 'abcde'));`;

    expect(await told(text, { type: 'FullDisk', ...window, freeBytes: 3 })).toEqual([3, 'ENOSPC', 2, 0, 5]);
  });

  it('fails a program that does not catch the error', async () => {
    const text = `await sleep(100); fs.writeFileSync('a', 'x');`;

    await expect(told(text, { type: 'FullDisk', ...window })).rejects.toThrow(/uncaught exception.*ENOSPC/);
  });
});

describe('a program', () => {
  it('has the rights of the owner of a file', async () => {
    const text = `fs.mkdirSync('d'); fs.writeFileSync('d/a', 'x', { mode: 0o400 }); tell(() => fs.appendFileSync('d/a', 'y'));
      for (const mode of [0o500, 0o600]) { fs.chmodSync('d', mode); tell(() => fs.unlinkSync('d/a')); tell(() => fs.readFileSync('d/a', 'utf8')); }`;

    expect(await told(text)).toEqual(['EACCES', 'EACCES', 'x', 'EACCES', 'EACCES']);
  });

  it('has bounds on the size of a file, its descriptors and the events of a watcher', async () => {
    const text = `const fd = fs.openSync('/a', 'w'); tell(() => fs.writeSync(fd, 'x', 2 ** 28)); tell(() => { for (;;) fs.openSync('/'); });
      let events = 0; fs.watch('/a', () => (events += 1));
      for (let i = 0; i < 9000; i += 1) { fs.ftruncateSync(fd); fs.fchmodSync(fd, 0o600); }
      await sleep(1000); tell(() => events);`;

    expect(await told(text)).toEqual(['ENOSPC', 'EMFILE', 16_384]);
  });
});
