/** Faults and reports depend on what a statement does, and not on its form or on the values in it. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineProcesses, httpClients, postgres, redis } from '../../runtime-node/processes/index.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { runSystem } from '../../sim/index.js';
import { reportFailure } from '../../sim/story/report.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES } from './databases.js';

const folder = useFolder();
const POOL = `import pg from 'pg'; import { createServer } from 'node:http';
  const pool = new pg.Pool({ host: 'db', user: 'postgres', keepAlive: true, keepAliveInitialDelayMillis: 5000 });
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));`;

it('a payment that is repeated after an error fails the same seeds as INSERT, inside WITH and inside a function', async () => {
  const db = await postgres({
    server: POSTGRES.newest,
    schema: `create table payments (ref text);
      create function pay(text) returns text language sql as 'insert into payments values ($1) returning ref'`,
    never: { twice: 'select ref from payments group by ref having count(*) > 1' },
  });
  const server = await folder.program(`${POOL}
    createServer(({ url }, response) => {
      const pay = () => pool.query(process.env.SQL, [url]);
      pay().catch(pay).then(() => response.end(), () => response.writeHead(503).end());
    }).listen(80);`);
  const clients = httpClients({
    url: 'http://server',
    requests: { pay: ({ unique }) => ({ method: 'POST', path: `/${unique}` }) },
  });
  const system = defineProcesses({ name: 'payment', processes: { db, server, clients } });
  const failingSeeds = (SQL: string) =>
    inOwnTask(() =>
      [1, 2, 3, 4].filter((seed) => {
        const scenario = { ...chooseProfile(system, 'sessions').storm(seed), settings: { SQL } };
        return runSystem(system, scenario).failure?.property === 'never twice';
      }),
    );

  const plain = await failingSeeds('insert into payments values ($1) returning ref');

  expect(plain).not.toEqual([]);
  expect(
    await failingSeeds('with p as (insert into payments values ($1) returning ref) select ref from p'),
  ).toEqual(plain);
  expect(await failingSeeds('select pay($1)')).toEqual(plain);
});

/** Texts that look like the words of a report, of SQL, of Redis or of HTTP. */
const MISLEADING = [
  'ROLLBACK',
  'ERROR while saving',
  'the session ends at noon',
  ' => ERROR 40P01 x',
  ' … waits for the log',
  "it's for update",
  'nil',
  'a PX 1 NX',
  '; EXPIRE',
  '\nHTTP/1.1 101 Switching',
  '\ncontent-type: text/event-stream',
];

/** Each handler counts with a race, and carries `text` along. */
const HANDLERS = {
  'a column': `const { rowCount } = await pool.query('select note, $2 from t where id = $1', [url, text]); await sleep(100);
    await pool.query('insert into t (id, note) values ($1, $2) returning note', [url, text]);
    response.end(url + rowCount);`,
  'a value of Redis': `await ask('set', 'note' + url, text); const count = await ask('llen', url); await sleep(100);
    await ask('rpush', url, text); await ask('get', 'note' + url);
    response.end(url + count.trim());`,
  'a body of HTTP': `const count = await ask('llen', url); await sleep(100); await ask('rpush', url, 'x');
    response.end(url + count.trim() + ' ' + text);`,
};

it.each(Object.entries(HANDLERS))(
  'the text of %s changes neither the rows nor the remarks of a report',
  async (name, handler) => {
    const db =
      name === 'a column'
        ? await postgres({ server: POSTGRES.newest, schema: 'create table t (id text, note text)' })
        : await redis();
    const server = await folder.program(`${POOL} import { connect } from 'node:net';
    const ask = (...words) => new Promise((resolve) => {
      const socket = connect(6379, 'db').once('data', (data) => (socket.end(), resolve(String(data))));
      socket.write('*' + words.length + '\\r\\n' + words.map((word) => '$' + Buffer.byteLength(word) + '\\r\\n' + word + '\\r\\n').join(''));
    });
    const text = process.env.TEXT;
    createServer(async ({ url }, response) => { ${handler} }).listen(80);`);
    const client = await folder.program(`await sleep(500);
    const post = async (path) => (await (await fetch('http://server' + path, { method: 'POST', body: process.env.TEXT })).text()).split(' ')[0];
    for (let n = 0; n < 4; n += 1) await post('/other');
    const [a, b] = await Promise.all([post('/a'), sleep(30).then(() => post('/a'))]);
    if (a === b) note({ twice: a });`);
    const system = defineProcesses({
      name: 'texts',
      processes: { db, server, client },
      watch: () => ({ note: ({ twice }) => `once: ${String(twice)}` }),
    });
    const reportWith = (TEXT: string) => {
      const {
        rows = [],
        hint,
        leftOut,
      } = reportFailure(system, { ...chooseProfile(system, 'calm').storm(1), settings: { TEXT } }) ?? {};
      return {
        hint,
        leftOut,
        rows: rows.map(({ parts, ...row }) => ({ ...row, verb: parts[0]?.split(' ')[0] })),
      };
    };
    const texts = fc
      .array(fc.constantFrom(...MISLEADING), { minLength: 2, maxLength: 4 })
      .map((some) => some.join(' '));

    await inOwnTask(() => {
      const plain = reportWith('hello');

      expect(plain.rows.map(({ mark }) => mark).join()).toContain('does not see the write');
      fc.assert(
        fc.property(texts, (text) => void expect(reportWith(text)).toEqual(plain)),
        {
          seed: 1,
          numRuns: MISLEADING.length + 4,
          examples: MISLEADING.map((text) => [text]),
          endOnFailure: true,
        },
      );
    });
  },
);
