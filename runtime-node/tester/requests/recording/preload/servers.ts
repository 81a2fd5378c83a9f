/**
 * Records the responses that go through a `ServerResponse`. A real server gives each response a socket. So do the libraries that
 * inject a request without a network, such as that of Fastify.
 */

import { subscribe } from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import { ServerResponse, type IncomingMessage, type Server } from 'node:http';
import { Duplex, Readable } from 'node:stream';
import { Bytes, type Journal, type OpenRequest } from './journal.js';

type Method = (this: unknown, ...args: unknown[]) => unknown;

interface FastifyRequest {
  readonly raw: IncomingMessage;
  readonly routeOptions?: { readonly url?: string };
}

interface Fastify {
  addHook(name: 'onRequest', hook: (request: FastifyRequest, reply: unknown, done: () => void) => void): void;
}

/** The placeholder `app` of a request that is injected without a server, if its application cannot be identified. */
const INJECTED = {};

const requests = new WeakMap<IncomingMessage, OpenRequest>();
const routes = new WeakMap<IncomingMessage, string>();

/** An injector, such as Hapi's, may make its request just before its response, and not link the two. */
let newestStream: (Readable & { readonly method?: string }) | undefined;

const remember = (stream: Readable): void => void (newestStream = stream);

export function watchServers(journal: Journal): void {
  after(journal, EventEmitter, 'init', function () {
    if (this instanceof Readable && !(this instanceof Duplex)) remember(this);
  });
  const prototype = ServerResponse.prototype as ServerResponse;
  const assignSocket = Reflect.get(prototype, 'assignSocket') as Method;
  prototype.assignSocket = function (this: ServerResponse, socket) {
    assignSocket.call(this, socket);
    const server = Reflect.get(socket, 'server') as Server | undefined;
    // Identify the application by its request listener, because supertest creates a new server for each request.
    journal.guarded(() => follow(journal, this, server?.listeners('request')[0] ?? server ?? INJECTED));
  };
  subscribe('fastify.initialization', (message) => {
    const { fastify } = message as { fastify: Fastify };
    fastify.addHook('onRequest', ({ raw, routeOptions }, _reply, done) => {
      const request = requests.get(raw);
      if (request !== undefined) request.app = fastify;
      if (routeOptions?.url !== undefined) routes.set(raw, routeOptions.url);
      done();
    });
  });
}

function follow(journal: Journal, response: ServerResponse, app: object): void {
  const { req: linked } = response as Partial<ServerResponse>;
  const isUnlinked = linked?.url === undefined && newestStream?.method === linked?.method;
  const message = isUnlinked ? (newestStream as IncomingMessage | undefined) : linked;
  // Skip a response without a real request, such as one that a mocking library creates.
  if (typeof message?.method !== 'string' || !message.url || requests.has(message)) return;
  const { method, url: path } = message;
  const headers = Object.fromEntries(
    Object.entries(message.headers).map(([name, value]) => [name, [value].flat().join(', ')]),
  );
  journal.dropCalls(method, path);
  const request = journal.begin(
    { method, path, headers, port: response.socket?.localPort },
    app,
    () => response.headersSent || response.destroyed,
  );
  requests.set(message, request);
  // The events of the body would have the context of the socket.
  const emit = Reflect.get(message, 'emit') as Method;
  Reflect.set(message, 'emit', (...args: unknown[]) =>
    journal.cause.run(request, () => emit.apply(message, args)),
  );
  const [sent, answered] = [new Bytes(), new Bytes()];
  after(journal, message, 'push', (data, encoding) =>
    data === null ? journal.body(request, sent) : void sent.add(data, encoding),
  );
  let isEnding = false;
  // Ignore writes during `end`. An injected response passes the data of `end` to `write`, which would record it twice.
  after(journal, response, 'write', (data, encoding) => void (isEnding || answered.add(data, encoding)));
  const end = Reflect.get(response, 'end') as Method;
  Reflect.set(response, 'end', function (this: unknown, ...args: unknown[]) {
    if (isEnding) return end.apply(this, args);
    isEnding = true;
    const result = end.apply(this, args);
    journal.guarded(() =>
      journal.answer(request, {
        route: routes.get(message) ?? expressRoute(message, path),
        status: response.statusCode,
        headers: headersOf(response),
        base64: answered.add(args[0], args[1]).base64(),
      }),
    );
    return result;
  });
}

/** Calls `look` with the arguments after each call of a method. */
export function after(
  journal: Journal,
  owner: object,
  name: string,
  look: (this: unknown, ...args: unknown[]) => void,
): void {
  const original = Reflect.get(owner, name) as Method | undefined;
  if (original === undefined) return;
  Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
    const result = original.apply(this, args);
    journal.guarded(() => look.apply(this, args));
    return result;
  });
}

/** Parses the headers from the response's raw head, because `getHeaders` lacks the headers that were only passed to `writeHead`. */
function headersOf(response: ServerResponse): Record<string, string[]> {
  const headers = new Map<string, string[]>();
  for (const [, name = '', value = ''] of String(Reflect.get(response, '_header')).matchAll(
    /\r\n([^:\r]+): ([^\r]*)/g,
  ))
    headers.set(name.toLowerCase(), [...(headers.get(name.toLowerCase()) ?? []), value]);
  return Object.fromEntries(headers);
}

/**
 * The route pattern of an Express request. Express knows only the pattern within the innermost router. The path before it is
 * taken literally, so it must not contain an id.
 */
function expressRoute(message: IncomingMessage, path: string): string | undefined {
  const pattern = (Reflect.get(message, 'route') as { path?: unknown } | undefined)?.path;
  if (typeof pattern !== 'string' || /[*?{(]/.test(pattern)) return undefined;
  const segments = (text: string): string[] => text.split('/').filter((each) => each !== '');
  const [own, all] = [segments(pattern), segments(path.replace(/\?.*/s, ''))];
  const params = Object.entries({ ...(Reflect.get(message, 'params') as object | undefined) });
  const before = all.slice(0, all.length - own.length).map((segment) => {
    const name = params.find(([, value]) => value === segment)?.[0];
    return name === undefined ? segment.replace(/^(?:\d+|.{32,})$/, ':id') : `:${name}`;
  });
  return `/${[...before, ...own].join('/')}`;
}
