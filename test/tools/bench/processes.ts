/** The cost of running ordinary programs in the simulator. */

import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { defineProcesses, program, type Program } from '../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../runtime-node/adapter/support/own-task.js';
import type { Fault } from '../../../sim/scenario/fault.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { runSystem, type Report } from '../../../sim/system/run.js';
import type { Section } from './table.js';

const EXCHANGES = 5_000;
const STARTS = 100;
const ROUNDS = 5;

const TCP_SERVER = `import net from 'node:net'; net.createServer((socket) => socket.pipe(socket)).listen(80);`;
const HTTP_SERVER = `import http from 'node:http'; http.createServer((_, response) => response.end('hello')).listen(80);`;
const FASTIFY = `import fastify from 'fastify'; await fastify().get('/', async () => 'hello').listen({ port: 80, host: '0.0.0.0' });`;
const repeated = (before: string, exchange: string, after = ''): string =>
  `${before}; for (let i = 0; i < ${EXCHANGES}; i += 1) await ${exchange}; ${after}`;
const TCP_CLIENT = repeated(
  `import net from 'node:net'; const socket = net.connect(80, 'server')`,
  `new Promise((resolve) => socket.once('data', resolve).write('hello'))`,
  'socket.end()',
);
const HTTP_CLIENT = repeated(
  `import http from 'node:http'`,
  `new Promise((resolve) => http.get('http://server/', (answer) => answer.resume().on('end', resolve)))`,
);
const FETCH_CLIENT = repeated('', `(await fetch('http://server/')).text()`);

/** The least CPU time of some runs, in seconds. After an `await`, a run takes the worker thread. */
async function measure(
  processes: Record<string, Program>,
  faults: readonly Fault[],
  isInThread = false,
): Promise<[Report, number]> {
  const system = chooseProfile(defineProcesses({ name: 'bench', processes }), 'calm');
  const storm = system.storm(1);
  const scenario = { ...storm, faults, network: { ...storm.network, minDelayUs: 200, maxDelayUs: 500 } };
  const timed = (): [Report, number] => {
    const before = process.cpuUsage();
    const report = runSystem(system, scenario);
    const { user, system: kernel } = process.cpuUsage(before);
    if (report.failure !== undefined) throw new Error(report.failure.detail);
    return [report, (user + kernel) / 1e6];
  };
  let best = await inOwnTask(timed);
  for (let round = 1; round < (isInThread ? 3 : ROUNDS); round += 1) {
    const next = isInThread ? await Promise.resolve().then(timed) : await inOwnTask(timed);
    if (round === 1 || next[1] < best[1]) best = next;
  }
  return best;
}

/** The CPU seconds of the same exchanges without the simulator, over loopback. */
async function measureReal(): Promise<number> {
  const server = http.createServer((_, response) => response.end('hello')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  let best = Infinity;
  for (let round = 0; round < ROUNDS; round += 1) {
    const before = process.cpuUsage();
    for (let i = 0; i < EXCHANGES; i += 1)
      await new Promise((resolve) => http.get(url, (answer) => answer.resume().on('end', resolve)));
    const { user, system } = process.cpuUsage(before);
    best = Math.min(best, (user + system) / 1e6);
  }
  server.close();
  return best;
}

export async function benchProcesses(): Promise<Section> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  const load = (text: string): Promise<Program> => {
    writeFileSync(join(folder, 'program.js'), text);
    return program(join(folder, 'program.js'));
  };
  const rows: (string | number)[][] = [];
  try {
    for (const [name, server, client, isInThread] of [
      ['TCP echo', TCP_SERVER, TCP_CLIENT, false],
      ['http.get and node:http', HTTP_SERVER, HTTP_CLIENT, false],
      ['fetch and node:http', HTTP_SERVER, FETCH_CLIENT, false],
      ['fetch and fastify', FASTIFY, FETCH_CLIENT, false],
      ['fetch and node:http, in the worker thread', HTTP_SERVER, FETCH_CLIENT, true],
    ] as const) {
      const [{ events }, seconds] = await measure(
        { server: await load(server), client: await load(client) },
        [],
        isInThread,
      );
      rows.push([name, Math.round(events / seconds), ((1e3 * seconds) / EXCHANGES).toFixed(3)]);
    }
    rows.push([
      'http.get and node:http, without the simulator',
      '',
      ((1e3 * (await measureReal())) / EXCHANGES).toFixed(3),
    ]);
    const crashes = Array.from({ length: STARTS - 1 }, (_, i): Fault => ({
      type: 'Crash',
      atMs: 10 * i + 5,
      untilMs: 10 * i + 6,
      target: { node: 1 },
    }));
    for (const [name, text] of [
      ['an empty program', ''],
      ['a node:http server', HTTP_SERVER],
      ['a fastify server', FASTIFY],
    ] as const) {
      const [, seconds] = await measure({ server: await load(text) }, crashes);
      rows.push([`start of ${name}`, '', ((1e3 * seconds) / STARTS).toFixed(3)]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return {
    title: 'Programs in the simulator',
    columns: ['', 'events a CPU second', 'CPU ms each'],
    rows,
    notes: [
      `The best of some runs with ${EXCHANGES} exchanges or ${STARTS} starts. An exchange is two events: the request and the answer.`,
    ],
  };
}
