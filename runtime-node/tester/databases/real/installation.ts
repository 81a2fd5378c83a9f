/** Finds the server that the user has installed. No variable that names a running database is read, and nothing connects to one. */

import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readSync, statSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { Unavailable } from '../errors.js';

export interface Installation {
  readonly file: string;
  /** Such as `PostgreSQL 15.18`. */
  readonly version: string;
  readonly major: number;
  /** Changes when the server is reinstalled. */
  readonly identity: string;
}

export interface Product {
  /** The function that the user has called. */
  readonly maker: string;
  /** The possible file names of the server's executable. */
  readonly programs: readonly string[];
  /** The folders to search, in addition to the PATH. */
  folders(): readonly string[];
  /** Parses the output of `--version`. */
  versionOf(text: string): { readonly name: string; readonly number: string } | undefined;
  readonly leastMajor: number;
  readonly packages: { readonly debian: string; readonly conda: string };
}

export interface ServerChoice {
  readonly server?: string | undefined;
  readonly version?: number | undefined;
}

const ANSWER_LIMIT_MS = 20_000;

/** The output of a program, or else its error message. */
export function outputOf(file: string, ...words: readonly string[]): string {
  const { error, status, stdout, stderr } = spawnSync(file, words, {
    encoding: 'utf8',
    timeout: ANSWER_LIMIT_MS,
  });
  return error?.message ?? (status === 0 ? stdout : stderr).trim().split('\n')[0] ?? '';
}

/** @throws Error with the command that solves the problem. */
export function findInstallation(product: Product, { server, version }: ServerChoice): Installation {
  const { maker, programs, packages, leastMajor } = product;
  if (process.platform !== 'linux' || isMusl())
    throw new Unavailable(
      `${maker} needs Linux with glibc. Run the test in a container: \`npx wavetank init --only-docker\` creates one, and prints its command`,
    );
  const unfit = new Set<string>();
  for (const file of candidates(product, server)) {
    const stats = existsSync(file) ? statSync(file) : undefined;
    if (stats?.isFile() !== true) continue;
    const isBinary = beginsAsBinary(file);
    const answer = isBinary ? outputOf(file, '--version') : '';
    const found = product.versionOf(answer);
    const major = parseInt(found?.number ?? '');
    if (found === undefined)
      unfit.add(
        `${file} ${isBinary ? `answers --version with "${answer}"` : 'is a script, and not the server itself'}`,
      );
    else if (major < leastMajor || major !== (version ?? major))
      unfit.add(`${file} has version ${found.number}`);
    else
      return {
        file,
        version: `${found.name} ${found.number}`,
        major,
        identity: [file, found.number, stats.size, stats.mtimeMs].join(),
      };
  }
  const wanted = `${programs.join(' or ')} of version ${version ?? `${leastMajor} or later`}`;
  throw new Unavailable(
    [
      `${maker} finds no ${wanted} ${server === undefined ? 'on this computer' : `at ${resolve(server)}`}.`,
      ...[...unfit].map((text) => `${text}.`),
      `Install it with \`apt-get install ${packages.debian}\` or \`conda install -c conda-forge ${packages.conda}${version === undefined ? '' : `=${version}`}\`.`,
      'If it is installed, put its folder on the PATH, or name it in the option `server`',
    ].join(' '),
  );
}

function* candidates({ programs, folders }: Product, server: string | undefined): Iterable<string> {
  const within = (all: readonly string[]): readonly string[] =>
    all.flatMap((folder) => programs.map((name) => resolve(folder, name)));
  if (server !== undefined) return yield* [resolve(server), ...within([server, join(server, 'bin')])];
  yield* within((process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== ''));
  yield* within(folders());
}

function isMusl(): boolean {
  return (
    existsSync(`/lib/ld-musl-${process.arch === 'x64' ? 'x86_64' : 'aarch64'}.so.1`) &&
    !existsSync('/etc/ld.so.conf')
  );
}

/**
 * Whether the file is an ELF binary. With a wrapper script, our preloaded library would be loaded into the shell, and block the
 * start of the server.
 */
function beginsAsBinary(file: string): boolean {
  const start = Buffer.alloc(4);
  try {
    const descriptor = openSync(file, 'r');
    readSync(descriptor, start);
    closeSync(descriptor);
  } catch {
    // A program may be executable but not readable.
    return true;
  }
  return start.toString('latin1') === '\x7fELF';
}
