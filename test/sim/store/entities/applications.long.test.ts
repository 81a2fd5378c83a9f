/** The shipped applications pass their default sweep, and it reports mistakes in them. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../../runtime-node/adapter/support/temporary-folder.js';

const SEEDS = 20;

async function sweep(application: string, edits: readonly (readonly [string, string])[], ...flags: string[]) {
  let source = readFileSync(`runtime-node/examples/applications/${application}.ts`, 'utf8');
  for (const [sound, planted] of edits) {
    expect(source.split(sound)).toHaveLength(2);
    source = source.replace(sound, planted);
  }
  const cwd = await temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'), { recursive: true });
  symlinkSync(resolve('.'), join(cwd, 'node_modules/wavetank'));
  for (const name of ['zod', 'fast-check'])
    symlinkSync(resolve('node_modules', name), join(cwd, 'node_modules', name));
  writeFileSync(join(cwd, 'package.json'), '{"type":"module"}');
  writeFileSync(join(cwd, 'service.ts'), source);
  const system = readFileSync(`runtime-node/examples/applications/${application}.system.ts`, 'utf8');
  writeFileSync(join(cwd, 'system.ts'), system.replace(`./${application}.js`, './service.js'));
  const run = (...words: string[]) =>
    spawnSync(process.execPath, [resolve('dist/runtime-node/cli/main.js'), ...words], {
      cwd,
      encoding: 'utf8',
    });
  const shrink = flags.includes('--shrink-seconds') ? [] : ['--shrink-seconds', '0'];
  return {
    run,
    ...run('sim', '--system', 'system.ts', '--seeds', `${SEEDS}`, '--jobs', '1', ...shrink, ...flags),
  };
}

it.each(['bank', 'orders', 'chat'])('%s has under 100 lines, and is valid', async (application) => {
  expect(
    readFileSync(`runtime-node/examples/applications/${application}.ts`, 'utf8').split('\n').length,
  ).toBeLessThan(100);
  expect((await sweep(application, [], '--seeds', '6')).stdout).toMatch(/^valid: 6 seeds(?![^]*warning)/m);
});

it('a failure without the cluster is shrunk and replays, with the line of the handler', async () => {
  const { stdout, run } = await sweep(
    'bank',
    [['state.closed = true;', '(state as any).bank.closed = true;']],
    '--profile',
    'no-cluster',
    '--shrink-seconds',
    '5',
  );
  const trace = /wavetank-failure-files\/\d+-small\.jsonl/.exec(stdout)?.[0] ?? '';

  expect(stdout).toMatch(/service\.ts:\d+/);
  expect(run('replay', trace).stdout).toContain('bit for bit');
});

it('a story without the cluster tells how the states change, and nothing of their records', async () => {
  const edit = ['!(message.result.ok && message.result.value)', '!message.result.ok'] as const;
  const { stdout } = await sweep('bank', [edit], '--profile', 'no-cluster', '--shrink-seconds', '0');

  expect(stdout).toMatch(/account "id-\d" .* balance: \d+ → \d+/);
  expect(stdout).not.toContain('__kahuna');
});

it('finds a change that breaks running workflows, unless the old code is kept', async () => {
  const older = (fields: string) =>
    [
      ['export const order = defineWorkflow({', `const older = defineWorkflow({`],
      [
        'export const parts = [order, stock, payments];\nexport const properties: EntitySystemOptions = {',
        `const order = defineWorkflow({ name: 'order', messages: older.messages, ${fields} *run({ sleep }) { yield* sleep(1); return 'sold out'; } });
         export const parts = [order, stock, payments];
         export const properties = { previous: [older],`,
      ],
      ['  *run({ id, call', '  run: first = function* ({ id, call'],
      ['const amount =', 'let first; const amount ='],
    ] as const;

  expect((await sweep('orders', older(''))).stdout).toContain(
    'the code has changed under a running workflow',
  );
  expect(
    (await sweep('orders', older('version: 2, previous: { 1: first },'), '--seeds', '4')).stdout,
  ).toMatch(/^valid/m);
});

it('warns of a state that only grows, and is not valid while a timer never fires', async () => {
  const grows = await sweep(
    'chat',
    [['KEPT_LINES = 200', 'KEPT_LINES = 1e9']],
    '--seeds',
    '10',
    '--profile',
    'no-cluster',
  );
  const late = await sweep('chat', [['30 * 86_400_000', '1e15']], '--seeds', '1');

  expect(grows.stdout).toContain('warning: the state of "room" only grows');
  expect(late.stdout).toMatch(/^unknown: [^]*not checked.*the timer expire of room/m);
});
