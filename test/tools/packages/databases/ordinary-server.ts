/** Starts an installed server in the usual way, on loopback and in a temporary folder. The simulator plays no part. */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { DatabaseCase } from './systems.js';

export const LOOPBACK = '127.0.0.1';
const NOBODY = 65_534;
const READY = /ready to accept connections/i;

export class OrdinaryServer {
  readonly #cwd = mkdtempSync(join(tmpdir(), 'wavetank-ordinary-'));
  /** Postgres does not run as root. */
  readonly #user = process.geteuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
  #child: ChildProcess | undefined;

  constructor(
    readonly kind: DatabaseCase['server'],
    readonly port: number,
    readonly settings: Readonly<Record<string, string | number>> = {},
  ) {
    if (this.#user.uid !== undefined) chownSync(this.#cwd, NOBODY, NOBODY);
  }

  async start(): Promise<void> {
    const [file, words] = this.kind === 'postgres' ? this.#postgres() : this.#valkey();
    const child = (this.#child = spawn(file, words, { cwd: this.#cwd, ...this.#user }));
    await new Promise<void>((resolve, reject) => {
      let log = '';
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (data: Buffer) => {
          log = (log + data.toString()).slice(-2_000);
          if (READY.test(log)) resolve();
        });
      child.on('error', reject).on('exit', () => reject(new Error(`${file} does not start:\n${log}`)));
    });
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGINT') === true) await once(this.#child, 'exit');
  }

  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.#cwd, { recursive: true, force: true });
  }

  #postgres(): [string, string[]] {
    const find = (name: string): string =>
      onPath(name) ?? join(execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim(), name);
    if (this.#child === undefined)
      execFileSync(find('initdb'), ['-D.', '-Upostgres', '-Atrust', '--no-locale', '--no-sync'], {
        cwd: this.#cwd,
        ...this.#user,
      });
    const settings = {
      ...this.settings,
      listen_addresses: LOOPBACK,
      port: this.port,
      unix_socket_directories: '',
    };
    return [
      find('postgres'),
      ['-D.', ...Object.entries(settings).map(([name, value]) => `--${name}=${value}`)],
    ];
  }

  #valkey(): [string, string[]] {
    const words = `--bind ${LOOPBACK} --port ${this.port} --appendonly yes --appendfsync always`;
    return [onPath('valkey-server') ?? 'redis-server', words.split(' ')];
  }
}

export async function freePort(): Promise<number> {
  const probe = createServer().listen(0, LOOPBACK);
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  return port;
}

function onPath(name: string): string | undefined {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(existsSync);
}
