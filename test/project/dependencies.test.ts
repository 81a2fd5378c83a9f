/** The dependencies that an install of the package brings. The limit of its size is in `package.long.test.ts`. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const read = (file: string): string => readFileSync(file, 'utf8');
const { dependencies } = JSON.parse(read('package.json'));
const { packages } = JSON.parse(read('package-lock.json')) as {
  packages: Record<string, { dev?: true; engines?: { node?: string } }>;
};

const IMPORT =
  /^(?:import|(?:import|export|\}) (?:[^'"\n]* )?from) ['"]([@a-z][^'":]*)['"];$|(?:\bimport|[ (](?:__)?require|meta\.url\))\(['"]([@a-z][^'":]*)['"]\)/gm;
/** These have the texts of a user's files, or are bundled into the page. */
const NOT_LOADED = /(cli\/sim|tester\/init)\/.*files\.js|page\/browser\//;

const BUILT = ['core', 'sim', 'runtime-node', 'commonjs'].flatMap((part) =>
  readdirSync(join('dist', part), { recursive: true, encoding: 'utf8' }).map((name) =>
    join('dist', part, name),
  ),
);

function isPacked(file: string): boolean {
  const list = join(dirname(file), '.npmignore');
  return !existsSync(list) || !read(list).includes(`${file.slice(dirname(file).length)}\n`);
}

function librariesIn(files: RegExp): string[] {
  const texts = BUILT.filter((file) => files.test(file) && !NOT_LOADED.test(file) && isPacked(file)).map(
    read,
  );
  const names = texts.flatMap((text) =>
    [...text.replaceAll(/^\s*(\/?\*|\/\/).*/gm, '').matchAll(IMPORT)].map(
      ([, named, called]) => /^(@[^/]+\/)?[^/]+/.exec(named ?? called ?? '')?.[0] ?? '',
    ),
  );
  return [...new Set(names)].filter((name) => !isBuiltin(name) && name !== 'wavetank').sort();
}

it('the dependencies are the libraries that the packed code imports', () => {
  // Fastify needs it. Its later versions need Node 22, and an install ignores our lock file.
  const heldBack = 'light-my-request';

  expect([...librariesIn(/\.c?js$/), heldBack].sort()).toEqual(Object.keys(dependencies));
});

it('the packed types name no library that is bundled', () => {
  const named = librariesIn(/\.d\.ts$/);

  expect(named).toContain('immer');
  expect(named.filter((name) => !(name in dependencies))).toEqual([]);
});

it('an install has at most 110 packages', () => {
  // npm installs one of the binaries of esbuild.
  const installed = Object.entries(packages).filter(([path, { dev }]) => !dev && existsSync(join(path, '.')));

  expect(installed.length).toBeGreaterThan(Object.keys(dependencies).length);
  expect(installed.length).toBeLessThanOrEqual(110);
});

it('each bundled library has its licence in the package, and runs on Node 20', () => {
  const licenses = read('dist/runtime-node/adapter/libraries/LICENSES.txt');
  const bundles = BUILT.filter((file) => /libraries\/[^/]+\.js$/.test(file));
  const named = bundles.flatMap((file) => [...read(file).matchAll(/^\/\/ (.*node_modules\/(.+))/gm)]);
  const bundled = new Map(named.map(([, path = '', name]) => [path, name]));

  expect([...bundled.values()]).toContain('@aws-sdk/credential-provider-sso');
  // Only `sim` has this one.
  expect(licenses).toContain(' seedrandom ');
  for (const [path, name] of bundled) {
    expect(licenses).toContain(` ${name} `);
    expect(packages[path]?.engines?.node ?? '0', path).toMatch(/^\D*(\d|1\d|20)\b/);
  }
});
