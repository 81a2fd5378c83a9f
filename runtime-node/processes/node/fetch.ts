/**
 * `fetch` over the simulated HTTP client. Node's own has real sockets and timers. The `undici` package runs in a program too, but every start
 * of a process would evaluate a megabyte of code.
 */

import http from 'node:http';
import { Readable } from 'node:stream';
import { brotliDecompressSync, gunzipSync, inflateSync } from 'node:zlib';
import { HttpAgent, HttpsAgent } from './http-client.js';
import { current } from './process.js';

interface Asked {
  readonly url: URL;
  readonly method: string;
  readonly headers: Headers;
  readonly body: Uint8Array | string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly redirect: string;
  readonly redirects: number;
}

/** As in Node's own `fetch`. */
const TIMEOUT_MS = 300_000;
const AGENT = { keepAlive: true, keepAliveMsecs: 60_000, timeout: 4_000, scheduling: 'lifo' } as const;
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];
const WITHOUT_BODY = [204, 205, 304];
const DECODERS: Readonly<Record<string, (bytes: Buffer) => Buffer>> = {
  gzip: gunzipSync,
  deflate: inflateSync,
  br: brotliDecompressSync,
};

const agents = (): Readonly<Record<string, HttpAgent>> => ({
  'http:': new HttpAgent(AGENT),
  'https:': new HttpsAgent(AGENT),
});

export async function fetch(input: string | URL | Request, init: RequestInit = {}): Promise<Response> {
  const { body = null } = init;
  const isSimple =
    !(input instanceof Request) && (body === null || typeof body === 'string' || body instanceof Uint8Array);
  const request = isSimple ? undefined : new Request(input, init);
  const headers = new Headers(request?.headers ?? init.headers);
  if (typeof body === 'string' && !headers.has('content-type'))
    headers.set('content-type', 'text/plain;charset=UTF-8');
  const method = (request?.method ?? init.method ?? 'GET').toUpperCase();
  if (body !== null && (method === 'GET' || method === 'HEAD'))
    throw new TypeError('Request with GET/HEAD method cannot have body.');
  return send({
    url: new URL(request?.url ?? (input as string | URL)),
    method,
    headers,
    body: request?.body
      ? new Uint8Array(await request.arrayBuffer())
      : ((body ?? undefined) as Asked['body']),
    // The signal of a new Request follows its source only until the garbage collector runs.
    signal: init.signal ?? (input instanceof Request ? input.signal : undefined),
    redirect: request?.redirect ?? init.redirect ?? 'follow',
    redirects: 0,
  });
}

function failed(cause: unknown): TypeError {
  return new TypeError('fetch failed', { cause });
}

function send(asked: Asked): Promise<Response> {
  const { url, method, body, signal } = asked;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const agent = current().local(agents)[url.protocol];
    if (agent === undefined) throw failed(new Error(`unknown scheme ${url.protocol}`));
    const headers: Record<string, string | number> = { accept: '*/*', ...Object.fromEntries(asked.headers) };
    if (body !== undefined) headers['content-length'] = Buffer.byteLength(body);
    const { protocol, hostname, port, pathname, search } = url;
    const request = new http.ClientRequest({
      protocol,
      hostname,
      port,
      path: pathname + search,
      method,
      headers,
      agent,
      timeout: TIMEOUT_MS,
    });
    let answer: http.IncomingMessage | undefined;
    const stop = (reason: Error): void => void (answer ?? request).destroy(reason);
    const abort = (): void => {
      reject(signal?.reason as Error);
      stop(signal?.reason as Error);
    };
    signal?.addEventListener('abort', abort, { once: true });
    request.on('close', () => signal?.removeEventListener('abort', abort));
    request.on('timeout', () =>
      stop(Object.assign(new Error('Headers Timeout Error'), { code: 'UND_ERR_HEADERS_TIMEOUT' })),
    );
    request.on('error', (cause) => reject(failed(cause)));
    request.on('response', (message: http.IncomingMessage) => {
      answer = message.on('error', () => undefined);
      const { location } = message.headers;
      if (
        location === undefined ||
        asked.redirect === 'manual' ||
        !REDIRECTS.includes(message.statusCode ?? 0)
      )
        return resolve(new FetchedResponse(asked, message));
      message.resume();
      if (asked.redirect === 'error' || asked.redirects === MAX_REDIRECTS)
        return reject(failed(new Error('unexpected redirect')));
      resolve(follow(asked, location, message.statusCode ?? 0));
    });
    request.end(body);
  });
}

async function follow(asked: Asked, location: string, status: number): Promise<Response> {
  const url = new URL(location, asked.url);
  const becomesGet = status === 303 ? asked.method !== 'HEAD' : status <= 302 && asked.method === 'POST';
  if (url.origin !== asked.url.origin) asked.headers.delete('authorization');
  return send({
    ...asked,
    url,
    redirects: asked.redirects + 1,
    ...(becomesGet && { method: 'GET', body: undefined }),
  });
}

/** The types of Node declare the methods of `Response` as fields, which a class cannot override. */
const BaseResponse = Response as new (body: null, init: ResponseInit) => Omit<Response, Overridden>;
type Overridden =
  | 'url'
  | 'redirected'
  | 'body'
  | 'bodyUsed'
  | 'text'
  | 'json'
  | 'arrayBuffer'
  | 'blob'
  | 'formData'
  | 'clone';

/** It makes a web stream only when the program asks for one. They are slow, and their number of promise jobs depends on the version of Node. */
class FetchedResponse extends BaseResponse {
  readonly #asked: Asked;
  readonly #message: http.IncomingMessage;
  #streamed: Response | undefined;
  #isUsed = false;

  constructor(asked: Asked, message: http.IncomingMessage) {
    super(null, { status: message.statusCode ?? 200, statusText: message.statusMessage ?? '' });
    const { rawHeaders } = message;
    for (let i = 0; i < rawHeaders.length; i += 2)
      this.headers.append(rawHeaders[i] ?? '', rawHeaders[i + 1] ?? '');
    this.#asked = asked;
    this.#message = message;
    // A small body that nobody reads must not keep the connection.
    current().post(
      () =>
        message.complete &&
        !this.#isUsed &&
        this.#streamed === undefined &&
        void this.#collect().catch(() => undefined),
    );
  }

  #collected: Promise<Buffer> | undefined;

  #collect(): Promise<Buffer> {
    const message = this.#message;
    const { signal } = this.#asked;
    return (this.#collected ??= new Promise<Buffer>((resolve, reject) => {
      const chunks: Buffer[] = [];
      const fail = (): void =>
        reject(
          signal?.aborted === true
            ? (signal.reason as Error)
            : new TypeError('terminated', { cause: message.errored }),
        );
      if (message.destroyed) return fail();
      message.on('data', (chunk: Buffer) => chunks.push(chunk));
      message.on('end', () => resolve(Buffer.concat(chunks)));
      message.on('close', () => message.readableEnded || fail());
    }).then((bytes) => (bytes.length > 0 && this.#decoder()?.(bytes)) || bytes));
  }

  #decoder(): ((bytes: Buffer) => Buffer) | undefined {
    return DECODERS[this.#message.headers['content-encoding'] ?? ''];
  }

  #stream(): Response {
    if (this.#streamed !== undefined) return this.#streamed;
    const isWhole = this.#collected !== undefined || this.#decoder() !== undefined;
    const body = isWhole
      ? new ReadableStream({
          pull: async (controller) => {
            controller.enqueue(new Uint8Array(await this.#collect()));
            controller.close();
          },
        })
      : (Readable.toWeb(this.#message) as ReadableStream);
    const { status, statusText, headers } = this;
    return (this.#streamed = new Response(WITHOUT_BODY.includes(status) ? null : body, {
      status,
      statusText,
      headers,
    }));
  }

  async #take(): Promise<Buffer> {
    if (this.#isUsed) throw new TypeError('Body is unusable: Body has already been read');
    this.#isUsed = true;
    return this.#streamed === undefined ? this.#collect() : Buffer.from(await this.#streamed.arrayBuffer());
  }

  get url(): string {
    return this.#asked.url.href;
  }

  get redirected(): boolean {
    return this.#asked.redirects > 0;
  }

  get body(): Response['body'] {
    return this.#stream().body;
  }

  get bodyUsed(): boolean {
    return this.#isUsed || this.#streamed?.bodyUsed === true;
  }

  async text(): Promise<string> {
    return (await this.#take()).toString();
  }

  async json(): Promise<unknown> {
    return JSON.parse((await this.#take()).toString());
  }

  async bytes(): Promise<Uint8Array> {
    return new Uint8Array(await this.#take());
  }

  async arrayBuffer(): Promise<ArrayBuffer> {
    return new Uint8Array(await this.#take()).buffer;
  }

  blob(): ReturnType<Response['blob']> {
    return this.#stream().blob();
  }

  formData(): ReturnType<Response['formData']> {
    return this.#stream().formData();
  }

  clone(): Response {
    return this.#stream().clone();
  }
}
