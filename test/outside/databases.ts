/** Helpers for the tests with real databases. */

import type { Program } from '../../runtime-node/processes/index.js';
import type { Fault } from '../../sim/scenario/fault.js';
import { runWith, type Folder } from '../runtime-node/tester/programs/support.js';
import { needPostgres, needProgram } from './programs.js';

/** The host `db` comes first in every system here. */
export const DB = { node: 1 };

export const POSTGRES = { '15': needPostgres('15'), newest: needPostgres('newest') };
export const VALKEYS = { Valkey: needProgram('valkey-server'), Redis: needProgram('redis-server') };

/** `ask(sql, client)` gives the first values of the last result, or the code of the error. `say` notes values. */
export const WITH_PG = `import pg from 'pg';
  const say = (...values) => note({ value: values.join(' ') });
  async function connect(options = {}) {
    const client = new pg.Client({ host: 'db', user: 'postgres', ...options }).on('error', () => {});
    await client.connect();
    return client;
  }
  async function ask(sql, client) {
    const own = client ?? (await connect());
    return own.query({ text: sql, rowMode: 'array' })
      .then((result) => [result].flat().at(-1).rows.join() || 'ok', (error) => error.code ?? error.message)
      .finally(() => client ?? own.end());
  }
  const until = (ms) => sleep(ms - performance.now());`;

/** `ask(words)` gives the bytes of the answer, with spaces for line ends. */
export const WITH_VALKEY = `import net from 'node:net';
  const say = (...values) => note({ value: values.join(' ') });
  const ask = (words, host = 'db') => new Promise((done) => {
    let text = '';
    const socket = net.connect(6379, host).on('data', (data) => (text += data)).on('error', ({ code }) => (text += code));
    socket.on('close', () => done(text.replaceAll('\\r\\n', ' ').replace(/\\+OK $/, '').trim())).write(words + '\\r\\nquit\\r\\n');
  });
  const until = (ms) => sleep(ms - performance.now());`;

/** Runs one program beside the database, on a quiet network. */
export async function runBeside(folder: Folder, db: Program, text: string, faults: readonly Fault[] = []) {
  return runWith({ db, a: await folder.program(text) }, faults);
}
