/**
 * Follows the guide to a secure cluster, from the certificates to a restore. Each computer is a folder and an address of loopback,
 * and `ssh` and `scp` work on those folders.
 */

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it, onTestFinished } from 'vitest';

import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { freePorts } from '../support/free-ports.js';
import { blocksOf, fileOf } from './blocks.js';

const ROOT = join(import.meta.dirname, '../..');
const IDS = [1, 2, 3];
const blocksIn = (page: string) => blocksOf(readFileSync(join(ROOT, 'runtime-node/docs', page), 'utf8'));
const [files = '', start = '', use = '', restore = '', read = '', list = '', again = '', requests = ''] =
  blocksIn('production.md').map(({ text }) => text);
const PROGRAMS = `
  npx() { shift; "$NODE" "$MAIN" "$@"; }
  ssh() { (cd "$HOMES/$1" && shift && "$@"); }
  scp() { cp "\${@:1:$#-1}" "$HOMES/$(echo "\${!#}" | tr : /)"; }
`;

async function openComputers(adapt: (script: string) => string = (script) => script) {
  const homes = await temporaryFolder();
  const [clients, peers] = await freePorts(2);
  const projectOf = (id: number): string => join(homes, `127.0.0.${id}`, 'project');
  for (const id of [0, ...IDS]) mkdirSync(projectOf(id), { recursive: true });
  const envOf = (id: number) => ({
    ...process.env,
    ID: `${id}`,
    HOME: join(projectOf(id), '..'),
    NODE: process.execPath,
    MAIN: join(ROOT, 'dist/runtime-node/cli/main.js'),
    HOMES: homes,
  });
  const argumentsOf = (script: string): string[] => [
    '-ec',
    PROGRAMS +
      adapt(script)
        .replaceAll('10.0.0.', '127.0.0.')
        .replaceAll(':2070', `:${clients}`)
        .replaceAll(':2075', `:${peers}`)
        .replaceAll('/mnt/backups', join(homes, 'backups'))
        // The node takes the place of the shell, so that it gets the signal.
        .replace('npx wavetank serve', 'exec "$NODE" "$MAIN" serve'),
  ];
  const variables = use.match(/^export .*\n/gm)?.join('') ?? '';
  const run = async (script: string): Promise<string> =>
    (await promisify(execFile)('bash', argumentsOf(variables + script), { cwd: projectOf(0), env: envOf(0) }))
      .stdout;
  let nodes: ChildProcess[] = [];
  async function stop(): Promise<void> {
    await Promise.all(nodes.flatMap((node) => (node.kill('SIGINT') ? once(node, 'exit') : [])));
  }
  onTestFinished(stop);

  async function runOnEach(script: string): Promise<void> {
    await stop();
    let log = '';
    nodes = IDS.map((id) => {
      const node = spawn('bash', argumentsOf(script), { cwd: projectOf(id), env: envOf(id) });
      node.stderr.on('data', (chunk) => (log += chunk));
      return node;
    });
    const probe =
      'for ID in 1 2 3; do curl -sf --cacert ~/cluster/certs/ca.crt https://10.0.0.$ID:2070/readyz; done; npx wavetank status';
    while ((await run(probe).catch(() => undefined)) === undefined) {
      if (nodes.some(({ exitCode }) => exitCode !== null)) throw new Error(log);
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
  await run(files);
  return { projectOf, run, runOnEach, stop };
}

it('the store has the values of its backup after each restore, and the projects get no files', async () => {
  const { projectOf, run, runOnEach, stop } = await openComputers();
  await runOnEach(start);
  await run(use);
  await run('npx wavetank set greeting later');

  await runOnEach(restore);

  expect((await run(read)).trim()).toBe('hello');
  await expect(run('unset WAVETANK_TOKEN_FILE; npx wavetank get greeting')).rejects.toThrow(
    'not authenticated',
  );

  const created = await run('npx wavetank set greeting again > /dev/null; npx wavetank backup create --json');
  const { backupId } = JSON.parse(created) as { readonly backupId: string };
  await stop();
  const refusal = await run(`ID=1\n${again}`).catch(({ stderr }: { stderr: string }) => stderr);
  expect(refusal).toContain(`SeveralClusters: the store has backups of the clusters`);
  const suggested = /`(?:npx )?(wavetank backup list .*?)`/.exec(refusal)?.[1];
  expect(await run(`npx ${suggested}`)).toContain(backupId);
  expect(await run(list)).toContain(backupId);

  await runOnEach(`BACKUP=${backupId}\n${again}`);

  expect((await run(read)).trim()).toBe('again');
  expect([0, ...IDS].flatMap((id) => readdirSync(projectOf(id)))).toEqual([]);
});

it('so has a replicated service', async () => {
  const { projectOf, run, runOnEach } = await openComputers((script) =>
    script.replace('wavetank serve', 'wavetank serve --system queue.ts'),
  );
  const queue = blocksIn('replicated.md').find((block) => fileOf(block) === 'queue.ts');
  for (const id of IDS) {
    writeFileSync(join(projectOf(id), 'queue.ts'), queue?.text ?? '');
    mkdirSync(join(projectOf(id), 'node_modules'));
    symlinkSync(ROOT, join(projectOf(id), 'node_modules/wavetank'));
    symlinkSync(join(ROOT, 'node_modules/fast-check'), join(projectOf(id), 'node_modules/fast-check'));
  }
  await runOnEach(start);
  await run(use.replace('npx wavetank set greeting hello', () => requests));
  await run(requests);

  await runOnEach(restore);

  expect(await run(requests)).toBe('{"type":"Done","value":2}'.repeat(2));
});
