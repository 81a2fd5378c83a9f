/** The modules and globals that use the network. They are Node's own code over simulated handles: see `node-internals/net/node-code.ts`. */

import { ownExports, sharedExports, UNDICI } from '../node-internals/net/node-code.js';
import { current, currentIfAny } from './process.js';
import type { Module, Modules } from './refusing.js';

type Call = (...args: unknown[]) => unknown;

const MODULES = `net tls http https http2 dgram dns _http_agent _http_client _http_common _http_incoming _http_outgoing _http_server _tls_common _tls_wrap`;

export const NETWORK_MODULES: Modules = {
  ...Object.fromEntries(MODULES.split(' ').map((name) => [name, () => ownExports(name)])),
  'dns/promises': () => ownExports('dns')['promises'],
};

/** The exports of undici. As in Node, the first use gives the process its global dispatcher. */
function undici(): Module {
  const exports = sharedExports(UNDICI);
  (exports['getGlobalDispatcher'] as Call | undefined)?.();
  return exports;
}

function fetch(input: unknown, ...[init]: unknown[]): unknown {
  return (current().local(undici)['fetch'] as Call)(input, init);
}

/**
 * The global classes from undici. A real Node hides some of them depending on its flags, but a simulated program always gets
 * `WebSocket` and `EventSource`.
 */
const CLASSES = [
  ...'FormData Headers Request Response WebSocket EventSource'.split(' '),
  ...['CloseEvent', 'ErrorEvent'].filter((name) => name in globalThis),
  ...(parseInt(process.versions.node) >= 22 ? ['MessageEvent'] : []),
];

export const NETWORK_GLOBALS: PropertyDescriptorMap = {
  fetch: { value: fetch, writable: true, enumerable: true },
  ...Object.fromEntries(CLASSES.map((name) => [name, { get: () => currentIfAny()?.local(undici)[name] }])),
};
