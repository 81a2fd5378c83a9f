/** Each case has a process of its own, because it may stop that process. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';

const WATCHDOG = pathToFileURL(resolve('dist/runtime-node/adapter/host/watchdog.js')).href;

/** The body begins when the watchdog's thread runs, which the first call of `onSlow` shows. */
async function resultOf(body: string): Promise<unknown> {
  const source = `
    import { spawn } from 'node:child_process';
    const watch = (await import('${WATCHDOG}')).startWatchdog();
    const cell = new Int32Array(new SharedArrayBuffer(4));
    let calls = 0;
    while (calls === 0) watch(() => Atomics.wait(cell, 0, 0, 200), 600_000, () => (calls += 1));
    console.log(JSON.stringify((() => { ${body} })()));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', source]);
  const [out, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  expect(errors).toBe('');
  return JSON.parse(out);
}

it('stops a loop, a regular expression that backtracks and a blocked call, and works afterwards', async () => {
  const result = await resultOf(`
    const endless = [() => { for (;;); }, () => /(a+)+b/.test('a'.repeat(60)), () => Atomics.wait(cell, 0, 0)];
    let thrown;
    try { watch(() => JSON.parse('{'), 600_000, () => {}); } catch (error) { thrown = error.name; }
    return [...endless.map((work) => watch(work, 50, () => {})), watch(() => {}, 600_000, () => {}), thrown];`);

  expect(result).toEqual([false, false, false, true, 'SyntaxError']);
});

it('calls back again and again while the work runs', async () => {
  // V8 would read a plain variable only once.
  const body =
    'return watch(() => { while (Atomics.load(cell, 0) < 2); }, 60_000, () => Atomics.add(cell, 0, 1));';

  expect(await resultOf(body)).toBe(true);
});

it('does not count a pause of the process', async () => {
  // The shell goes on until this process has ended, so its signal cannot come before the stop.
  const result = await resultOf(`
    spawn('sh', ['-c', 'while sleep 4.5 && kill -CONT ' + process.pid + '; do :; done'], { stdio: 'ignore' }).unref();
    return watch(() => { process.kill(process.pid, 'SIGSTOP'); Atomics.wait(cell, 0, 0, 200); }, 1_000, () => {});`);

  expect(result).toBe(true);
});
