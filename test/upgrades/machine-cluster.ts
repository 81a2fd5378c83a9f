/** Real processes that run a program of `test/project/release/machines`, each with the package of its own release. */

import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFailed, onTestFinished } from 'vitest';

import { createRealCluster, type RealCluster, type RealClusterOptions } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { ROOT } from '../tools/bug-bank/mutant.js';
import { CURRENT, run } from './program.js';
import { releaseFolder, releaseProgram, type ReleaseNumber } from './release.js';

export type Release = ReleaseNumber | 'current';

export interface MachineCluster extends RealCluster {
  /** The file for `--system`. */
  readonly file: string;
  /** Starts the nodes anew, after SIGTERM if they run, and waits until they take clients. */
  restart(nodes: readonly number[], release: Release): Promise<void>;
  /** Status 0 if the node does not answer. */
  call(
    node: number,
    path: string,
    body?: unknown,
    headers?: Record<string, string>,
  ): Promise<{ status: number; text: string }>;
  /** Repeats the request until it is answered. */
  ask(node: number, request: unknown): Promise<unknown>;
  upgrade(command: 'status' | 'finalize', ...nodes: number[]): ReturnType<typeof run>;
}

const RELEASES: readonly Release[] = [2, 3, 4, 5, 6, 7, 8, 9, 'current'];
const programOf = (release: Release): string => (release === 'current' ? CURRENT : releaseProgram(release));

export async function machineCluster(
  program: string,
  { founders = 3, args = [], ...options }: RealClusterOptions & { founders?: number; args?: string[] } = {},
): Promise<MachineCluster> {
  const file = await fileForAllReleases(program);
  const cluster = await createRealCluster(founders, founders + 1, ['--system', file, ...args], options);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));

  const call: MachineCluster['call'] = (node, path, body, headers) => {
    const post = {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    };
    return fetch(`${cluster.endpoints[node - 1]}${path}`, body === undefined ? {} : post)
      .then(async (response) => ({ status: response.status, text: await response.text() }))
      .catch(() => ({ status: 0, text: '' }));
  };
  return {
    ...cluster,
    file,
    call,
    async restart(nodes, release) {
      for (const node of nodes) {
        await cluster.stop(node);
        cluster.setProgram(node, programOf(release));
        cluster.start(node);
      }
      for (const node of nodes) await expect.poll(() => call(node, '/livez')).toMatchObject({ status: 200 });
    },
    async ask(node, request) {
      let answer = { status: 0, text: '' };
      await expect
        .poll(async () => (answer = await call(node, '/v1/ask', request)))
        .toMatchObject({ status: 200 });
      return JSON.parse(answer.text) as unknown;
    },
    upgrade: (command, ...nodes) =>
      run([
        'upgrade',
        command,
        '--timeout',
        '120000',
        '--endpoints',
        nodes.map((node) => cluster.endpoints[node - 1]).join(),
      ]),
  };
}

/** A module that exports the system, as defined by the package of whichever release loads it. The releases are inside our own `dist`, so they come first. */
async function fileForAllReleases(program: string): Promise<string> {
  const folder = await temporaryFolder();
  const urls = RELEASES.map((release) => {
    const project = join(folder, `${release}`);
    cpSync(join(ROOT, 'test/project/release/machines'), project, { recursive: true });
    mkdirSync(join(project, 'node_modules'));
    const installed = release === 'current' ? ROOT : releaseFolder(release);
    symlinkSync(installed, join(project, 'node_modules/wavetank'), 'junction');
    symlinkSync(join(ROOT, 'node_modules/fast-check'), join(project, 'node_modules/fast-check'), 'junction');
    return [join(installed, 'dist'), pathToFileURL(join(project, program)).href];
  });
  const file = join(folder, 'system.mjs');
  writeFileSync(
    file,
    `export const { system } = await import(${JSON.stringify(urls)}.find(([dist]) => process.argv[1].startsWith(dist))[1]);`,
  );
  return file;
}
