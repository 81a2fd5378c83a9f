/** Uses a workflow, an effect, both forms of `check`, and programs with every kind of fault, a watcher and a stub for a child process. */

import { writeFileSync } from 'node:fs';
import { defineEffect, defineWorkflow, startEmbedded } from 'wavetank';
import {
  check as checkPrograms,
  defineProcesses,
  httpClients,
  program,
  redis,
  type HostFaultKind,
  type HttpExchange,
  type Program,
  type ProgramOptions,
  type Watcher,
} from 'wavetank/processes';
import { check } from 'wavetank/test';

const double = defineEffect({
  name: 'double',
  timeoutMs: 60_000,
  idempotencyKey: 'perCall',
  run: async (number: number) => 2 * number,
  fake: { initial: {}, receive: (_state: object, number: number) => 2 * number },
});
const order = defineWorkflow<number, number, 'go'>({
  name: 'order',
  *run(flow, number) {
    yield* flow.receive(600_000);
    const result = yield* flow.uncancellable(flow.call(double, number));
    return result.ok ? result.value : 0;
  },
});
const node = await startEmbedded({ entities: [order, double] });
const run = node.workflow(order, 'a');
await run.start(21);
await run.signal('go');
const seen = new Set<unknown>([await run.result()]);
await node.close();

writeFileSync(
  'server.cjs',
  `const version = require('child_process').execSync('git describe');
   require('http').createServer((_, response) => response.end(version)).listen(80);`,
);
const faults: HostFaultKind[] = ['network', 'pause', 'slow reader', 'kill', 'power cut', 'disk', 'clock'];
const options: ProgramOptions = { faults, stubs: { 'child_process.execSync': () => 'v1' } };
const server: Program = await program('server.cjs', options);
const watcher: Watcher = {
  exchanged: ({ ok, body }: HttpExchange) => void (ok && seen.add(body)),
  logLine: () => undefined,
  ended: () => undefined,
  faultsEnded: () => undefined,
  unfinished: () => undefined,
  atEnd: () => undefined,
};
const system = defineProcesses({
  name: 'released',
  processes: {
    server: { ...server, with: server.with }.with({ env: { A: 'b' } }),
    cache: await redis(),
    clients: httpClients({ url: 'http://server', clients: 1, requests: { version: { path: '/' } } }),
  },
  watch: () => watcher,
});
await checkPrograms(system, { seeds: 1 });
await check(system, { seeds: 1 });
console.log([...seen].join(' '));
