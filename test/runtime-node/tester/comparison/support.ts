/** Small services, and their comparison without any seed. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  defineProcesses,
  httpClients,
  type HttpClientsOptions,
  type Program,
} from '../../../../runtime-node/processes/index.js';
import type { Finding } from '../../../../runtime-node/service/sweep/failure-files.js';
import type { SweepOptions } from '../../../../runtime-node/service/sweep/options.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { keyOf } from '../../../../sim/system/accept.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import type { Folder } from '../programs/support.js';

/** `serve(routes)` takes functions by method and path. They return the body, or throw a status. `FIXED` is true in the variant `fixed`. */
export const SERVE = `import http from 'node:http';
  const FIXED = process.env.FIXED === '1';
  const serve = (routes) => http.createServer(async (request, response) => {
    request.resume();
    try {
      response.setHeader('content-type', 'application/json').end(JSON.stringify((await routes[request.method + ' ' + request.url](request.headers)) ?? {}));
    } catch (error) {
      response.writeHead(typeof error === 'number' ? error : routes[request.method + ' ' + request.url] ? 500 : 404).end();
    }
  }).listen(80);`;

/** `ask(...words)` sends a command to the host `cache`. */
export const ASK = `import net from 'node:net';
  const ask = (...words) => new Promise((done, fail) => {
    const socket = net.connect(6379, 'cache').on('error', fail).on('data', (data) => (socket.end(), done(String(data).split('\\r\\n')[1])));
    socket.write('*' + words.length + '\\r\\n' + words.map((word) => '$' + String(word).length + '\\r\\n' + word + '\\r\\n').join(''));
  });`;

/** `q(sql, ...values)` and `tx(work)` use the host `db`. */
export const POOL = `import pg from 'pg';
  const pool = new pg.Pool({ host: 'db', user: 'postgres' }).on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
  const on = (client) => async (sql, ...values) => (await client.query(sql, values)).rows;
  const q = on(pool);
  async function tx(work) {
    const client = await pool.connect();
    try {
      await client.query('begin');
      const result = await work(on(client));
      await client.query('commit');
      client.release();
      return result;
    } catch (error) {
      client.release(true);
      throw error;
    }
  }`;

let files = 0;

export interface Service {
  readonly code: string;
  readonly hosts: Readonly<Record<string, Program>>;
  /** Lines of a file of requests. */
  readonly lines?: readonly object[];
  readonly clients?: Partial<HttpClientsOptions>;
  readonly accept?: Readonly<Record<string, string>>;
}

export async function systemOf(
  folder: Folder,
  { code, hosts, lines, clients, accept }: Service,
): Promise<AnySystem> {
  const recorded = join(folder.path, `requests-${(files += 1)}.jsonl`);
  writeFileSync(
    recorded,
    [{ wavetank: 'requests', version: 1 }, ...(lines ?? [])].map((line) => JSON.stringify(line)).join('\n'),
  );
  return defineProcesses({
    name: 'compared',
    processes: {
      ...hosts,
      server: await folder.program(`${SERVE} ${code}`),
      // Otherwise a race could end the sweep in its first run, before the comparison.
      clients: httpClients({
        url: 'http://server',
        serverErrors: 'allow',
        ...(lines && { recorded }),
        ...clients,
      }),
    },
    variants: { fixed: { about: 'has no bug', env: { FIXED: '1' } } },
    ...(accept && { accept }),
  }) as unknown as AnySystem;
}

export async function compare(system: AnySystem, options: Partial<SweepOptions> = {}) {
  const findings: Finding[] = [];
  const report = await runSweep(system, {
    from: 1,
    seeds: 0,
    quiet: true,
    onFinding: (finding) => findings.push(finding),
    ...options,
  });
  return { report, findings, keys: report.failures.map(keyOf) };
}
