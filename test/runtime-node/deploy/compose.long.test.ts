/** The containers of the compose file as real processes. Volumes become folders, and names and ports become ports of loopback. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it, onTestFinished } from 'vitest';

import { freePorts } from '../../support/free-ports.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';
import { documentsOf, ROOT, type Parsed } from './files.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const PORTS = ['2070', '2075', '2080', '2085', '2090', '2095'];
const run = promisify(execFile);
const [{ services, volumes }] = documentsOf('compose.yaml');

it('the setup makes what the nodes, their health checks and a client need, and keeps it at the next start', async () => {
  const folder = await temporaryFolder();
  const ports = await freePorts(PORTS.length);
  for (const volume of Object.keys(volumes)) mkdirSync(join(folder, volume));
  function processOf(service: Parsed) {
    const mounts: string[][] = service.volumes.map((mount: string) => mount.split(':'));
    const local = (text: string): string =>
      mounts
        .reduce(
          (so, [volume = '', path = '']) =>
            so.replace(new RegExp(`(^|=)${path}`), `$1${join(folder, volume)}`),
          text,
        )
        .replaceAll(
          /(?:0\.0\.0\.0|127\.0\.0\.1|node-\d):(\d+)/g,
          (_, port) => `127.0.0.1:${ports[PORTS.indexOf(port)]}`,
        )
        .replaceAll('$$', '$');
    const own = Object.entries<string>(service.environment).map(([name, value]) => [name, local(value)]);
    return { local, env: { ...process.env, ...Object.fromEntries(own) } };
  }
  const { setup, ...nodes } = services;
  const { local, env } = processOf(setup);
  const [shell, flag, script] = setup.command.map(local);
  const inSetup = (lines: string) =>
    run(shell, [flag, `wavetank() { "${process.execPath}" "${MAIN}" "$@"; }\n${lines}`], {
      cwd: local(setup.working_dir),
      env,
    });
  const secrets = () =>
    ['admin.token', 'certs/ca.crt'].map((file) => readFileSync(join(folder, 'authority', file), 'utf8'));

  await inSetup(script);
  const first = secrets();
  await inSetup(script);
  const checks = Object.values<Parsed>(nodes).map((node) => {
    const own = processOf(node);
    const child = spawn(process.execPath, [MAIN, ...node.command.map(own.local)], {
      env: own.env,
      stdio: 'ignore',
    });
    onTestFinished(async () => void (child.kill('SIGKILL') && (await once(child, 'exit'))));
    return () => run(process.execPath, node.healthcheck.test.slice(2).map(own.local), { env: own.env });
  });

  for (const check of checks) await expect.poll(check, { interval: 500 }).toBeDefined();
  const set = local('wavetank set greeting hello --endpoints https://127.0.0.1:2070 --ca certs/ca.crt');
  expect((await inSetup(`${set} --token-file admin.token`)).stdout).toContain('set "greeting"');
  await expect(inSetup(set)).rejects.toThrow('not authenticated');
  expect(secrets()).toEqual(first);
  expect(readdirSync(join(folder, 'certs-2')).sort()).toEqual(['ca.crt', 'node-2.crt', 'node-2.key']);
});
