/** The application whose runs are half way during an upgrade, and the outside service that it charges. */

import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** The steps at which an `order` stops between its two charges, each with its final result. */
export const STOPS = {
  effect: 'held',
  call: 1,
  sleep: 'slept',
  receive: 'go',
  all: ['first', 'held', ['go', 'last']],
  signal: ['held', 'early'],
  stuck: 'mended',
} as const;
export type Stop = keyof typeof STOPS;

/**
 * Each node takes the definitions from its own version. The code that comes with the upgrade has two fixes: it hosts `ledger`, so
 * that the calls to it end, and `stuck` no longer throws.
 */
export function sourceOf(serviceUrl: string): string {
  return `
const { defineEntity, defineEffect, defineWorkflow } = await import(process.argv[1].replace(/runtime-node.(?!.*runtime-node).*/, 'core/index.js'));
const isMended = !process.argv[1].includes('previous-release');
const HOUR = 3600000;
export const pay = defineEffect({
  name: 'pay', timeoutMs: HOUR, ...(isMended && { idempotencyKey: 'perCall' }), fake: { initial: {}, receive: () => '' },
  run: async (input, { key, signal }) =>
    (await fetch(${JSON.stringify(serviceUrl)}, { method: 'POST', body: JSON.stringify({ ...input, key }), signal })).json(),
});
const ledger = defineEntity({ name: 'ledger', initial: { count: 0 }, receive: (state, _, { reply }) => reply((state.count += 1)) });
export const hosted = isMended ? ledger : undefined;
function* charge(flow, step) { return (yield* flow.call(pay, { run: flow.id, step })).value; }
const STOPS = {
  effect: (flow) => charge(flow, 'held'),
  *call(flow) { return (yield* flow.call(ledger.of(flow.id), 1)).value; },
  *sleep(flow, ms) { yield* flow.sleep(ms); return 'slept'; },
  receive: (flow) => flow.receive(HOUR),
  all: (flow) => flow.all([charge(flow, 'first'), charge(flow, 'held'), (function* () { return [yield* flow.receive(HOUR), yield* charge(flow, 'last')]; })()]),
  *signal(flow) { return [yield* charge(flow, 'held'), yield* flow.receive(HOUR)]; },
  *stuck() { if (!isMended) throw new Error('a mistake'); return 'mended'; },
};
export const order = defineWorkflow({
  name: 'order',
  *run(flow, { stop, sleepMs }) {
    yield* charge(flow, 'before');
    const value = yield* STOPS[stop](flow, sleepMs);
    yield* charge(flow, 'after');
    return value;
  },
});
export const relay = defineWorkflow({
  name: 'relay',
  *run(flow) {
    const charged = [];
    for (let step; (step = yield* flow.receive(HOUR)) !== 'end'; ) charged.push(yield* charge(flow, step));
    return charged;
  },
});`;
}

export interface Service {
  readonly url: string;
  /** For each step that the run has asked for, how often it was charged. A key is charged only the first time. */
  keysOf(run: string): Record<string, number>;
  /** From now on it also answers the step `held` of this run. */
  release(run: string): void;
  close(): void;
}

/** It answers a charge with the name of its step, but never the step `unanswered`. */
export async function startService(): Promise<Service> {
  const keys = new Map<string, Record<string, Set<string>>>();
  const seen = new Set<string>();
  const released = new Set<string>();
  const releases = new EventEmitter().setMaxListeners(0);
  const server = createServer((request, response) => {
    json(request).then(
      async (body) => {
        const { run, step, key } = body as Record<'run' | 'step' | 'key', string>;
        const steps = keys.get(run) ?? {};
        const own = steps[step] ?? new Set();
        keys.set(run, { ...steps, [step]: seen.has(key) ? own : own.add(key) });
        seen.add(key);
        if (step === 'unanswered') return;
        if (step === 'held' && !released.has(run)) await once(releases, run);
        response.end(JSON.stringify(step));
      },
      () => response.destroy(),
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    keysOf: (run) =>
      Object.fromEntries(Object.entries(keys.get(run) ?? {}).map(([step, { size }]) => [step, size])),
    release(run) {
      released.add(run);
      releases.emit(run);
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
