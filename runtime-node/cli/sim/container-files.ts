/**
 * The Dockerfile and the compose file that run the tests of a project on Linux. Compose holds the mounts and volumes, so one command works
 * in every shell. The project is mounted and not copied: the image is built once, and the files of a failure appear in the project.
 */

import { existsSync, readdirSync } from 'node:fs';
import { basename, join, posix, relative, resolve } from 'node:path';
import { manifestIn } from '../../service/modules/manifest.js';
import { TESTED_NODES } from '../../tester/programs/node-internals/tested-versions.js';
import type { PackageManager, ToolName } from '../../service/modules/package-manager.js';

const DOCKERFILE = 'wavetank.Dockerfile';
const COMPOSE = 'wavetank.compose.yaml';
export const CONTAINER_FILES: readonly string[] = [DOCKERFILE, COMPOSE];
/** The command line that runs the tests in the container. Another command may be appended. */
export const IN_CONTAINER = `docker compose -f ${COMPOSE} run --rm --build test`;

/** The image version used if the running Node's major version is not a tested one. */
const USUAL_MAJOR = 24;
/** The last major version of Node whose Docker image includes Corepack. */
const LAST_WITH_COREPACK = 24;
const WORKSPACE_DEPTH = 3;

const TOOLS: Readonly<Record<ToolName, { readonly env: readonly string[]; readonly install: string }>> = {
  npm: { env: [], install: 'if [ -f package-lock.json ]; then npm ci; else npm install; fi' },
  // pnpm's store would otherwise be inside the project.
  pnpm: { env: [], install: 'pnpm install --store-dir /cache/pnpm' },
  yarn: {
    env: ['YARN_GLOBAL_FOLDER=/cache/yarn-global', 'YARN_INSTALL_STATE_PATH=/cache/yarn-state.gz'],
    install: 'yarn install',
  },
  bun: { env: ['BUN_INSTALL_CACHE_DIR=/cache/bun'], install: 'bun install' },
};

/** The files by name. @param command the default command. Its words have no spaces. */
export function containerFiles(
  folder: string,
  tool: PackageManager,
  command: string,
  ownNode = process.versions.node,
): Readonly<Record<string, string>> {
  const versionOf = (major: number): string | undefined =>
    TESTED_NODES.findLast((each) => parseInt(each) === major);
  const node = versionOf(parseInt(ownNode)) ?? versionOf(USUAL_MAJOR) ?? '';
  return { [DOCKERFILE]: dockerfileText(node, tool), [COMPOSE]: composeText(folder, tool, command) };
}

/** Notes on the dependencies that the container cannot install. */
export function containerNotes(folder: string, { root }: PackageManager): readonly string[] {
  const { dependencies, devDependencies } = manifestIn(folder) ?? {};
  return Object.entries<unknown>({ ...(dependencies as object), ...(devDependencies as object) }).flatMap(
    ([name, spec]) => {
      const path = /^(?:file:|link:|(?=\.{0,2}\/))(.+)/.exec(String(spec))?.[1];
      return path !== undefined &&
        (/^(\/|~|\w:)/.test(path) || slashed(root, resolve(folder, path)).startsWith('../'))
        ? `the container cannot see ${name} at ${path}: install it from a tarball in the project`
        : [];
    },
  );
}

function dockerfileText(node: string, { name, locks }: PackageManager): string {
  const hasCorepack = name === 'pnpm' || name === 'yarn';
  const env = [
    'XDG_CACHE_HOME=/cache',
    'npm_config_cache=/cache/npm',
    ...(hasCorepack ? ['COREPACK_ENABLE_DOWNLOAD_PROMPT=0', 'COREPACK_ENABLE_AUTO_PIN=0'] : []),
    ...TOOLS[name].env,
  ];
  const corepack =
    parseInt(node) > LAST_WITH_COREPACK ? 'npm install --global --force corepack' : 'corepack enable';
  // The Dockerfile does not use a here-document for this script, because that would keep the CR that Git adds to each line on
  // Windows.
  const script = [
    '#!/bin/sh',
    'set -e',
    `state() { { node -v; uname -m; cat package.json ${locks.join(' ')} 2>/dev/null; } | sha256sum; }`,
    '(',
    '  cd /app',
    '  [ "$(state)" != "$(cat node_modules/.wavetank-state 2>/dev/null)" ] || exit 0',
    '  find node_modules -mindepth 1 -delete',
    `  ${TOOLS[name].install}`,
    '  state > node_modules/.wavetank-state',
    ')',
    'exec "$@"',
  ];
  return [
    `# Linux for the tests with Wavetank, on amd64 and arm64. ${COMPOSE} builds and runs it.`,
    `FROM node:${node}-bookworm`,
    '',
    '# The servers that the simulator can run, and the compiler for its libraries. Add the extensions that your schema needs.',
    'RUN apt-get update \\',
    '  && apt-get install --yes --no-install-recommends postgresql redis-server gcc libc6-dev \\',
    '  && rm -rf /var/lib/apt/lists/*',
    ...(hasCorepack ? [`RUN ${corepack}`] : name === 'bun' ? ['RUN npm install --global bun'] : []),
    `ENV ${env.join(' \\\n  ')}`,
    '',
    '# Before each command, this installs the packages for Linux if they or Node have changed.',
    "RUN printf '%s\\n' \\",
    ...script.map((line) => `  '${line}' \\`),
    '  > /usr/local/bin/with-packages \\',
    '  && chmod 755 /usr/local/bin/with-packages',
    'ENTRYPOINT ["with-packages"]',
    '',
  ].join('\n');
}

function composeText(folder: string, { root, hasWorkspaces }: PackageManager, command: string): string {
  // JSON is valid YAML. Each "$" is doubled, because Compose would interpolate it.
  const text = (value: unknown): string => JSON.stringify(value).split('$').join('$$');
  const inApp = (place: string): string => posix.join('/app', slashed(root, place));
  const packages = [
    ...new Set([root, folder, ...(hasWorkspaces ? packagesBelow(root, WORKSPACE_DEPTH) : [])]),
  ];
  const volumes = packages.map(
    (place, number) => [`modules${number || ''}`, `${inApp(place)}/node_modules`] as const,
  );
  const name = basename(folder)
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-');
  return [
    '# Runs the tests with Wavetank on Linux. Another command can follow at the end:',
    `#   ${IN_CONTAINER}`,
    '# This removes the packages and caches of the container:',
    `#   docker compose -f ${COMPOSE} down --volumes`,
    `name: wavetank-${name}`,
    'services:',
    '  test:',
    '    build:',
    '      context: .',
    `      dockerfile: ${DOCKERFILE}`,
    `    command: [${command.split(' ').map(text).join(', ')}]`,
    `    working_dir: ${text(inApp(folder))}`,
    '    init: true',
    '    # The simulated databases keep their files there.',
    '    shm_size: 2gb',
    '    volumes:',
    `      - ${text(`${slashed(folder, root) || '.'}:/app`)}`,
    '      # Native addons are built for one system, so the container has packages of its own.',
    ...volumes.map((volume) => `      - ${text(volume.join(':'))}`),
    '      - "cache:/cache"',
    'volumes:',
    ...[...volumes.map(([volume]) => volume), 'cache'].map((volume) => `  ${volume}: {}`),
    '',
  ].join('\n');
}

function packagesBelow(folder: string, depth: number): readonly string[] {
  if (depth === 0) return [];
  return readdirSync(folder, { withFileTypes: true })
    .filter((each) => each.isDirectory() && !/^(\.|node_modules$|dist$)/.test(each.name))
    .map(({ name }) => join(folder, name))
    .toSorted()
    .flatMap((each) => [
      ...(existsSync(join(each, 'package.json')) ? [each] : []),
      ...packagesBelow(each, depth - 1),
    ]);
}

function slashed(from: string, to: string): string {
  return relative(from, to).replaceAll('\\', '/');
}
