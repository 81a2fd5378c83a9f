/** Runs inside a simulated service. It keeps the mocks of each recorded request in that request's asynchronous context. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { ClientRequest, Server, type IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import type { StubResult } from '../../requests/format.js';
import { ANSWERS_HEADER, STUBS_HEADER } from '../outside/mock-headers.js';

type Method = (...args: unknown[]) => unknown;
type Brought = Readonly<Record<'answers' | 'stubs', string | undefined>>;

const brought = new AsyncLocalStorage<Brought | undefined>();
const lastWriters = new WeakMap<Socket, Brought | undefined>();

function around<Owner extends object>(
  owner: Owner,
  name: string,
  wrap: (call: () => unknown, self: Owner, args: unknown[]) => unknown,
): void {
  const methods = owner as Record<string, Method>;
  const original = methods[name] as Method;
  methods[name] = function (this: Owner, ...args) {
    return wrap(() => original.apply(this, args), this, args);
  };
}

function takeHeader({ headers, rawHeaders }: IncomingMessage, name: string): string | undefined {
  Reflect.deleteProperty(headers, name);
  return rawHeaders.includes(name) ? rawHeaders.splice(rawHeaders.indexOf(name), 2)[1] : undefined;
}

around(Server.prototype, 'emit', (call, _, [event, first]) => {
  if (event !== 'request') return call();
  const request = first as IncomingMessage;
  // Node builds this field at its first use, and would count the headers that are taken.
  void request.headersDistinct;
  const own = { answers: takeHeader(request, ANSWERS_HEADER), stubs: takeHeader(request, STUBS_HEADER) };
  around(request, 'emit', (emit) => brought.run(own, emit));
  return brought.run(own, call);
});

// A driver with callbacks would run them in the context of the request that has opened its connection.
around(Socket.prototype, 'write', (call, socket) => {
  lastWriters.set(socket, brought.getStore());
  return call();
});
around(Socket.prototype, 'push', (call, socket) => brought.run(lastWriters.get(socket), call));

/** Passes the key of a request's answers on to these hosts. */
export function markCallsTo(hosts: readonly string[]): void {
  function keyFor(url: string): string | undefined {
    if (!URL.canParse(url)) return undefined;
    const { hostname, port } = new URL(url);
    const host = /^(?:localhost|127\.|\[::1\])/.test(hostname) ? `localhost-${port || 80}` : hostname;
    return hosts.includes(host) ? brought.getStore()?.answers : undefined;
  }
  around(ClientRequest.prototype, '_implicitHeader', (call, request) => {
    const key = keyFor(`http://${String(request.getHeader('host'))}`);
    if (key !== undefined) request.setHeader(ANSWERS_HEADER, key);
    return call();
  });
  around(globalThis, 'fetch', (call, _, args) => {
    const [input, init] = args as [Partial<Request>, RequestInit?];
    const key = keyFor(input.url ?? String(input as URL));
    if (key !== undefined)
      args[1] = { ...init, headers: [...new Headers(init?.headers ?? input.headers), [ANSWERS_HEADER, key]] };
    return call();
  });
}

/** A function that does what the stub did for the present request. For any other request, the original runs. */
export function stubbed(name: string, original: unknown): unknown {
  if (typeof original !== 'function') return original;
  return new Proxy(original, {
    apply(target, self, args: unknown[]): unknown {
      const results = JSON.parse(brought.getStore()?.stubs ?? '{}', withDates) as Record<string, StubResult>;
      const { type, value } = results[name] ?? {};
      if (type === undefined) return Reflect.apply(target, self, args);
      if (type !== 'next') return type === 'resolves' ? Promise.resolve(value) : value;
      for (const [field, added] of Object.entries(value ?? {}))
        (args[0] as Record<string, unknown>)[field] ??= added;
      return (args.at(-1) as Method)();
    },
  });
}

function withDates(_: string, value: unknown): unknown {
  const { $date } = Object(value) as { readonly $date?: string };
  return $date === undefined ? value : new Date($date);
}
