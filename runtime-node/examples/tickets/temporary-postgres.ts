/** Starts your installed Postgres for the tests, unless DATABASE_URL names a database. It listens only in its own private folder. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

const NOBODY = 65_534;

/** Vitest calls this before all tests, and its result after them. */
export async function setup(): Promise<(() => Promise<void>) | undefined> {
  if ((process.env['DATABASE_URL'] ?? '') !== '') return undefined;
  const programs = findPostgres();
  const folder = mkdtempSync(join(tmpdir(), 'tickets-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  // Postgres does not run as root.
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) chownSync(folder, NOBODY, NOBODY);
  const options = { cwd: folder, env: {}, ...(isRoot && { uid: NOBODY, gid: NOBODY }) };

  execFileSync(join(programs, 'initdb'), ['-D.', '-Upostgres', '-Atrust', '-EUTF8', '--no-sync'], options);
  const server = spawn(join(programs, 'postgres'), ['-D.', '-h', '', '-k', folder], options);
  process.prependListener('exit', () => server.kill('SIGQUIT'));
  await new Promise<void>((resolve, reject) => {
    let log = '';
    server.stderr.on('data', (data: Buffer) => {
      log = (log + data.toString()).slice(-2_000);
      if (log.includes('ready to accept connections')) resolve();
    });
    server.on('error', reject).on('close', () => reject(new Error(`Postgres does not start:\n${log}`)));
  });
  process.env['DATABASE_URL'] = `postgres://postgres@${encodeURIComponent(folder)}:5432/postgres`;

  return async () => {
    if (server.kill('SIGINT')) await once(server, 'exit');
  };
}

/** Debian and Red Hat keep the server outside the PATH. */
function findPostgres(): string {
  const versionsIn = (parent: string): readonly string[] =>
    existsSync(parent)
      ? readdirSync(parent)
          .map((name) => join(parent, name, 'bin'))
          .reverse()
      : [];
  const found = [
    ...(process.env['PATH'] ?? '').split(delimiter),
    ...versionsIn('/usr/lib/postgresql'),
    ...versionsIn('/usr'),
  ].find((folder) => existsSync(join(folder, 'initdb')));
  if (found !== undefined) return found;
  throw new Error(
    'The tests found no `initdb`. Install Postgres, as with `apt-get install postgresql`, or set DATABASE_URL.',
  );
}
