/** The earlier releases, unpacked into `dist/previous-release`. `pack-release.ts` makes the packed files. */

import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

import type { Release } from '../tools/upgrades/release.js';
import { ROOT } from '../tools/bug-bank/mutant.js';

/** The commit of each release, by the newest cluster version that it knows. */
export const RELEASE_COMMITS = {
  1: 'd69ba8f',
  2: '8f834b8c',
  3: 'd1c15009',
  4: '4477d979',
  5: '3f171621',
  6: '3321292d',
  7: '29f694c0',
  8: 'edcd616c',
  9: 'a8a5c4394',
} as const;
export type ReleaseNumber = keyof typeof RELEASE_COMMITS;
export const ALL_RELEASES = Object.keys(RELEASE_COMMITS).map(Number) as readonly ReleaseNumber[];
/** The only release whose nodes can run beside ours. */
export const NEWEST_RELEASE: ReleaseNumber = 9;

const BUILDS = join(ROOT, 'dist', 'previous-release');

export function packedRelease(release: ReleaseNumber): string {
  return join(ROOT, `test/upgrades/release-${RELEASE_COMMITS[release]}.json.br`);
}

/** The folder of the release's package. It uses our `node_modules`. */
export function releaseFolder(release: ReleaseNumber): string {
  const folder = join(BUILDS, RELEASE_COMMITS[release]);
  if (existsSync(folder)) return folder;
  mkdirSync(BUILDS, { recursive: true });
  const unfinished = mkdtempSync(join(BUILDS, 'unfinished-'));
  try {
    unpack(release, unfinished);
    renameSync(unfinished, folder);
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true });
    // Another test may have unpacked it meanwhile.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}

/** The release's command `wavetank`. */
export function releaseProgram(release: ReleaseNumber): string {
  return join(releaseFolder(release), 'dist/runtime-node/cli/main.js');
}

export async function importRelease<Module>(release: ReleaseNumber, file: string): Promise<Module> {
  return (await import(pathToFileURL(join(releaseFolder(release), 'dist', file)).href)) as Module;
}

/** From release 0.8.0 on, the entry of the core no longer exports these. */
const CODECS = ['messages/node-message', 'records/stored', 'operations/command'].map(
  (name) => `core/wire/${name}.js`,
);

export async function loadRelease(release: ReleaseNumber): Promise<Release> {
  const files =
    release === 1
      ? ['core/wire/snapshot-chunk.js']
      : ['core/wire/records/snapshot-chunk.js', `sim/${release === 2 ? '' : 'store/'}check/key-pages.js`];
  const modules = await Promise.all(
    ['core/index.js', ...files, ...(release >= 9 ? CODECS : [])].map((file) =>
      importRelease<object>(release, file),
    ),
  );
  return Object.assign({ newestVersion: release }, ...modules) as Release;
}

function unpack(release: ReleaseNumber, folder: string): void {
  const text = brotliDecompressSync(readFileSync(packedRelease(release))).toString();
  for (const [name, content] of Object.entries(JSON.parse(text) as Record<string, string>)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
}
