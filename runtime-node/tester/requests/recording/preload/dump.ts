/**
 * Runs `pg_dump --schema-only` through a session of the tests. `pg_dump` connects to a Unix socket in the recorder's private folder,
 * and its queries are passed on. So it needs no password, works with PGlite, and sees tables that a test never commits.
 */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { fromBytes, message, MessageReader } from '../../../../../sim/tester/protocols/postgres-wire.js';
import type { DumpTool } from '../events.js';
import { readOnly, type Session } from './session.js';

const FLAGS = ['schema-only', 'no-tablespaces', 'no-publications', 'no-subscriptions', 'no-security-labels'];
/** The session has its transaction and its timeouts already. A lock would need a right that the tests' role may lack. */
const SKIPPED = /^(?:BEGIN|LOCK TABLE|SET (?:TRANSACTION|\w+_timeout))\b/;
const LIMITS = { timeout: 60_000, maxBuffer: 64 << 20 };
const READY = message('Z', 'T');
/** This version has renamed a column of the catalog that older versions of `pg_dump` read. */
const RENAMED_LOCALE_SINCE = 17;

/** @param major the version of the session's server. @throws Error with the message of `pg_dump`. */
export async function dumpSchema(
  session: Session,
  major: number,
  tool: DumpTool,
  folder: string,
): Promise<string> {
  const place = mkdtempSync(join(folder, 'd'));
  const prepared: string[] = [];
  let queue = Promise.resolve();

  function answer(sql: string): Promise<string> | string {
    if (SKIPPED.test(sql)) return message('C', 'SET\0') + READY;
    prepared.push(...(/(?<=^PREPARE )\w+/.exec(sql) ?? []));
    const isRenamed = tool.major < RENAMED_LOCALE_SINCE && major >= RENAMED_LOCALE_SINCE;
    return session.exchange(isRenamed ? sql.replace('colliculocale', 'colllocale AS $&') : sql);
  }

  function serve(socket: Socket): void {
    const reader = new MessageReader();
    socket.on('error', () => socket.destroy());
    socket.setEncoding('latin1').on('data', (data: string) => {
      reader.add(data);
      for (let next; (next = reader.next(reader.offset > 0)) !== undefined;) {
        const sql = fromBytes(next.body.slice(0, -1));
        // `pg_dump` refuses a newer server, so it is told its own version. It then writes SQL for the installed Postgres.
        if (next.type === '') socket.write(greeting(Math.min(major, tool.major)), 'latin1');
        else if (next.type === 'Q')
          queue = queue
            .then(async () => void socket.write(await answer(sql), 'latin1'))
            .catch(() => void socket.destroy());
      }
    });
  }

  const server = createServer(serve).listen(join(place, '.s.PGSQL.5432'));
  try {
    await once(server, 'listening');
    return await readOnly(session, () => run(tool.file, place).finally(() => queue));
  } finally {
    server.close();
    // A rollback does not remove prepared statements.
    for (const name of prepared) await readOnly(session, () => session.exchange(`deallocate ${name}`));
  }
}

function greeting(major: number): string {
  const parameters = {
    server_version: `${major}.0`,
    client_encoding: 'UTF8',
    standard_conforming_strings: 'on',
  };
  return [
    message('R', '\0\0\0\0'),
    ...Object.entries(parameters).map(([name, value]) => message('S', `${name}\0${value}\0`)),
    READY,
  ].join('');
}

function run(file: string, host: string): Promise<string> {
  const words = [...FLAGS, `host=${host}`, 'port=5432', 'username=wavetank'].map((flag) => `--${flag}`);
  return new Promise((resolve, reject) => {
    // It gets no variable, because `PGHOSTADDR` and others could lead it to another server.
    execFile(file, words, { ...LIMITS, env: {} }, (error, output, errors) =>
      error === null ? resolve(output) : reject(new Error(errors.split('\n')[0] || error.message)),
    );
  });
}
