/** Uses a workflow with invariants, the stand-ins for outside services, a file of requests, and the faults of deployments. */

import { writeFileSync } from 'node:fs';
import { defineWorkflow } from 'wavetank';
import {
  defineProcesses,
  httpClients,
  httpService,
  mailServer,
  program,
  recordedEnv,
  recordedService,
  type HttpServiceOptions,
  type Mail,
  type ServiceAnswer,
  type ServiceRequest,
  type Watcher,
} from 'wavetank/processes';
import type { ServiceFaultKind } from 'wavetank/sim';
import { check } from 'wavetank/test';

export const wait = defineWorkflow<number, void>({
  name: 'wait',
  run: (flow, ms) => flow.sleep(ms),
  invariants: { 'the time is known': (_run, { now }) => now >= 0 || `it is ${now}` },
});

writeFileSync(
  'requests.jsonl',
  `{"wavetank":"requests","version":1,"env":{"CURRENCY":"EUR"}}
   {"outside":"prices","route":"GET /price","body":"12"}
   {"path":"/"}`,
);
writeFileSync(
  'shop.cjs',
  `const text = async (url, method) => {
     const answer = await fetch(url, { method });
     if (!answer.ok) throw new Error(url);
     return answer.text();
   };
   require('http').createServer((_, response) =>
     Promise.all([text('https://pay.example/charges', 'POST'), process.env.CURRENCY, text('http://prices/price')])
       .then((parts) => response.end(parts.join(' ')), () => response.writeHead(502).end())).listen(80);`,
);
const faults: ServiceFaultKind[] = ['error', 'late answer', 'lost answer'];
const charge: ServiceAnswer = { status: 201, body: 'ch_1', delayMs: 5 };
const payments: HttpServiceOptions = { faults, answers: { 'POST /charges': charge } };
const seen = new Set<unknown>();
const watcher: Watcher = {
  requestReceived: ({ method, path }: ServiceRequest) => void (method === 'POST' && seen.add(path)),
  exchanged: ({ ok, body }) => void (ok && seen.add(body)),
};
export const mailWatcher: Watcher = {
  mailReceived: ({ subject }: Mail) => `no mail is sent: ${subject}`,
};
const system = defineProcesses({
  name: 'released',
  keepGoing: true,
  processes: {
    server: await program('shop.cjs', {
      env: recordedEnv('requests.jsonl'),
      faults: ['deploy', 'child kill'],
      graceMs: 1_000,
    }),
    'pay.example': httpService(payments),
    prices: recordedService('requests.jsonl', 'prices'),
    smtp: mailServer({ faults: ['error'] }),
    clients: httpClients({ url: 'http://server', clients: 1, requests: { buy: { path: '/' } } }),
  },
  watch: () => watcher,
});
await check(system, { seeds: 1 });
console.log([...seen].join(' '));
