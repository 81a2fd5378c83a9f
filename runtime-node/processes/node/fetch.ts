/**
 * `fetch` over simulated sockets. Node's own has real sockets and timers. The `undici` package runs in a program too, but every start
 * of a process would evaluate a megabyte of code.
 */

import { brotliDecompressSync, gunzipSync, inflateSync } from 'node:zlib';
import { Exchange } from './exchange.js';
import { current } from './process.js';
import { headerOf, type Head } from './response-parser.js';

interface Asked {
  readonly url: URL;
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: Uint8Array | string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly redirect: string;
  readonly redirects: number;
}

/** It drops a byte order mark. */
const UTF8 = new TextDecoder();
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];
const OWN_HEADERS = ['accept', 'connection', 'content-length', 'host', 'transfer-encoding'];
const WITH_BODY = ['POST', 'PUT', 'PATCH'];
const WITHOUT_BODY = [204, 205, 304];
const DECODERS: Readonly<Record<string, (bytes: Buffer) => Buffer>> = {
  gzip: gunzipSync,
  deflate: inflateSync,
  br: brotliDecompressSync,
};

export async function fetch(input: string | URL | Request, init: RequestInit = {}): Promise<Response> {
  const { body = null } = init;
  const isSimple =
    !(input instanceof Request) && (body === null || typeof body === 'string' || body instanceof Uint8Array);
  const request = isSimple ? undefined : new Request(input, init);
  const given = request?.headers ?? init.headers;
  const headers = given === undefined ? {} : Object.fromEntries(new Headers(given));
  if (typeof body === 'string') headers['content-type'] ??= 'text/plain;charset=UTF-8';
  const method = (request?.method ?? init.method ?? 'GET').toUpperCase();
  if (!/^[A-Z_-]+$/.test(method)) throw new TypeError(`'${method}' is not a valid HTTP method.`);
  if (body !== null && (method === 'GET' || method === 'HEAD'))
    throw new TypeError('Request with GET/HEAD method cannot have body.');
  const bytes = request?.body ? new Uint8Array(await request.arrayBuffer()) : undefined;
  return send({
    url: new URL(request?.url ?? (input as string | URL)),
    method,
    headers,
    body: bytes === undefined ? ((body ?? undefined) as Asked['body']) : withSeededBoundary(bytes, headers),
    // The signal of a new Request follows its source only until the garbage collector runs.
    signal: init.signal ?? (input instanceof Request ? input.signal : undefined),
    redirect: request?.redirect ?? init.redirect ?? 'follow',
    redirects: 0,
  });
}

/** Node takes the boundary of `FormData` from real random numbers. This replaces it in the body and in `headers`. */
function withSeededBoundary(body: Uint8Array, headers: Record<string, string>): Uint8Array {
  const real = /^multipart\/form-data; boundary=(-+formdata-undici-\d+)$/.exec(
    headers['content-type'] ?? '',
  )?.[1];
  if (real === undefined) return body;
  const seeded = `----formdata-${Math.floor(current().random() * 2 ** 32)}`;
  headers['content-type'] = `multipart/form-data; boundary=${seeded}`;
  return Buffer.from(Buffer.from(body).toString('latin1').replaceAll(real, seeded), 'latin1');
}

function failed(cause: unknown): TypeError {
  return new TypeError('fetch failed', { cause });
}

function requestOf({ url, method, headers, body }: Asked): string {
  const data = body === undefined ? '' : Buffer.from(body).toString('latin1');
  let head = `${method} ${url.pathname}${url.search} HTTP/1.1\r\naccept: ${headers['accept'] ?? '*/*'}\r\n`;
  for (const [name, value] of Object.entries(headers))
    if (!OWN_HEADERS.includes(name)) head += `${name}: ${value}\r\n`;
  if (body !== undefined || WITH_BODY.includes(method)) head += `content-length: ${data.length}\r\n`;
  return `${head}Host: ${url.host}\r\nConnection: ${headers['connection'] ?? 'keep-alive'}\r\n\r\n${data}`;
}

function send(asked: Asked): Promise<Response> {
  const { url, method, signal } = asked;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    if (url.protocol !== 'http:' && url.protocol !== 'https:')
      throw failed(new Error(`unknown scheme ${url.protocol}`));
    const exchange = new Exchange(url, method, requestOf(asked), signal, () => {
      const { head } = exchange.parser;
      if (head === undefined) {
        if (exchange.isOver)
          reject(signal?.aborted === true ? (signal.reason as Error) : failed(exchange.error));
        return;
      }
      exchange.onChange = () => undefined;
      const location = REDIRECTS.includes(head.status) ? headerOf(head, 'location') : undefined;
      if (location === undefined || asked.redirect === 'manual')
        return resolve(new FetchedResponse(asked, head, exchange));
      exchange.fail(new Error('the body of a redirect is not read'));
      if (asked.redirect === 'error' || asked.redirects === MAX_REDIRECTS)
        return reject(failed(new Error('unexpected redirect')));
      resolve(follow(asked, location, head.status));
    });
  });
}

async function follow(asked: Asked, location: string, status: number): Promise<Response> {
  const url = new URL(location, asked.url);
  const becomesGet = status === 303 ? asked.method !== 'HEAD' : status <= 302 && asked.method === 'POST';
  if (url.origin !== asked.url.origin) delete asked.headers['authorization'];
  if (becomesGet) delete asked.headers['content-type'];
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
  | 'headers'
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
  readonly #head: Head;
  readonly #exchange: Exchange;
  #headers: Headers | undefined;
  #streamed: Response | undefined;
  #isUsed = false;

  constructor(asked: Asked, head: Head, exchange: Exchange) {
    super(null, { status: head.status, statusText: head.statusText });
    this.#asked = asked;
    this.#head = head;
    this.#exchange = exchange;
  }

  /** The next part of the body; empty at its end. */
  async #read(): Promise<string> {
    const exchange = this.#exchange;
    const { signal } = this.#asked;
    for (;;) {
      if (exchange.isOver && !exchange.parser.isComplete)
        throw signal?.aborted === true
          ? (signal.reason as Error)
          : new TypeError('terminated', { cause: exchange.error });
      const part = exchange.take();
      if (part !== '' || exchange.isOver) return part;
      await new Promise<void>((resolve) => (exchange.onChange = resolve));
    }
  }

  async #collect(): Promise<Buffer> {
    let text = '';
    do text += await this.#read();
    while (!this.#exchange.parser.isComplete);
    const bytes = Buffer.from(text + this.#exchange.take(), 'latin1');
    return (bytes.length > 0 && this.#decoder()?.(bytes)) || bytes;
  }

  #decoder(): ((bytes: Buffer) => Buffer) | undefined {
    return DECODERS[headerOf(this.#head, 'content-encoding') ?? ''];
  }

  #stream(): Response {
    if (this.#streamed !== undefined) return this.#streamed;
    const body = new ReadableStream(
      {
        pull: async (controller) => {
          const bytes =
            this.#decoder() === undefined ? Buffer.from(await this.#read(), 'latin1') : await this.#collect();
          if (bytes.length === 0) controller.close();
          else controller.enqueue(new Uint8Array(bytes));
        },
        cancel: (reason) => this.#exchange.fail(reason),
      },
      { highWaterMark: 0 },
    );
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

  get headers(): Headers {
    return (this.#headers ??= new Headers(this.#head.headers as [string, string][]));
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
    return UTF8.decode(await this.#take());
  }

  async json(): Promise<unknown> {
    return JSON.parse(UTF8.decode(await this.#take()));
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
