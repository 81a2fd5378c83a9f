/**
 * Records calls of a handler that takes a `Request` and gives a `Response`, as Hono's `app.request` makes them. No built-in module sees such
 * a call. So a new `Request` for this computer begins it, and the last `Response` that is made in its asynchronous context is the answer.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { Bytes, HANDLER, type Journal, type OpenRequest } from './journal.js';

interface Call {
  readonly request: OpenRequest;
  isAnswered: boolean;
  /** Its body is a stream that nobody has read to its end. Axios makes such a request to test the platform. */
  isUnread: boolean;
  base64: string;
}

const LOCAL = /^(?:localhost|127\.[\d.]+|\[::1\]|[^.]+|.*\.(?:localhost|local|test))$/;

const calls = new AsyncLocalStorage<Call>();
const callsByRequest = new WeakMap<object, Call>();
const { setImmediate } = globalThis;

export function watchHandlers(journal: Journal): void {
  const { fetch } = globalThis;
  globalThis.fetch = (input, init) => {
    const call = typeof input === 'object' ? callsByRequest.get(input) : undefined;
    if (call !== undefined) call.request.isDropped = true;
    return fetch(input, init);
  };
  wrapGlobal(
    'Request',
    (original: typeof Request) =>
      new Proxy(original, {
        construct(target, args: unknown[], newTarget): object {
          if (args[0] instanceof original) return Reflect.construct(target, args, newTarget) as Request;
          const stream = tapBody(args[1]);
          const made = Reflect.construct(
            target,
            stream ? args.with(1, stream.init) : args,
            newTarget,
          ) as Request;
          // A subclass, such as `NextRequest`, may have a getter for `url` that works only after its own constructor.
          const url = Reflect.get(original.prototype, 'url', made);
          journal.guarded(() => begin(journal, made, url, stream?.bytes));
          return made;
        },
      }),
  );
  wrapGlobal('Response', (original: typeof Response) => {
    const json = original.json.bind(original);
    original.json = (data, init) => {
      const made = json(data, init);
      journal.guarded(() => answer(journal, made, JSON.stringify(data)));
      return made;
    };
    return new Proxy(original, {
      construct(target, args: unknown[], newTarget): object {
        const made = Reflect.construct(target, args, newTarget) as Response;
        journal.guarded(() => answer(journal, made, args[0]));
        return made;
      },
    });
  });
}

/** Wraps a global class lazily. Node loads such classes at their first use, and most processes of a test run never use them. */
function wrapGlobal<Class>(name: string, wrap: (original: Class) => Class): void {
  const before = Object.getOwnPropertyDescriptor(globalThis, name);
  if (before === undefined) return;
  const set = (value: unknown): void =>
    void Object.defineProperty(globalThis, name, { value, writable: true, configurable: true });
  let wrapped: Class | undefined;
  const get = (): Class => {
    wrapped ??= wrap((before.get?.call(globalThis) ?? before.value) as Class);
    set(wrapped);
    return wrapped;
  };
  Object.defineProperty(globalThis, name, { get, set, configurable: true });
}

/** Copies a body that is a stream while its user reads it. A clone of the request would lock the stream, so that `cancel` fails. */
function tapBody(given: unknown): { readonly init: object; readonly bytes: Promise<Bytes> } | undefined {
  const init = Object(given) as Readonly<Record<string | symbol, unknown>>;
  const source = init['body'];
  if (!(source instanceof ReadableStream) || source.locked) return undefined;
  const copy = new Bytes();
  let reader: ReadableStreamDefaultReader<unknown> | undefined;
  let finish: (bytes: Bytes) => void;
  const bytes = new Promise<Bytes>((resolve) => (finish = resolve));
  const body = new ReadableStream(
    {
      async pull(controller): Promise<void> {
        reader ??= source.getReader();
        const { done, value } = await reader.read();
        copy.add(value);
        if (!done) return controller.enqueue(value);
        controller.close();
        finish(copy);
      },
      cancel: (reason): Promise<void> => (reader ?? source).cancel(reason),
    },
    { highWaterMark: 0 },
  );
  // The options may have getters, and may be a request themselves.
  return { init: new Proxy({}, { get: (_, key): unknown => (key === 'body' ? body : init[key]) }), bytes };
}

function begin(journal: Journal, made: Request, url: string, streamed: Promise<Bytes> | undefined): void {
  const { host, hostname, pathname, search } = new URL(url);
  // A server's adapter and an HTTP client also create `Request` objects. Those are not direct calls of a handler.
  if (!LOCAL.test(hostname) || journal.open.some(({ app }) => app !== HANDLER)) return;
  const head = {
    method: made.method,
    path: pathname + search,
    headers: { host, ...Object.fromEntries(made.headers) },
  };
  const call: Call = {
    request: journal.begin(head, HANDLER, () => call.isAnswered),
    isAnswered: false,
    isUnread: streamed !== undefined,
    base64: '',
  };
  calls.enterWith(call);
  callsByRequest.set(made, call);
  const body =
    streamed ??
    made
      .clone()
      .arrayBuffer()
      .then((all) => new Bytes().add(new Uint8Array(all)));
  body.then(
    (bytes) => {
      call.isUnread = false;
      journal.body(call.request, bytes);
    },
    () => undefined,
  );
}

function answer(journal: Journal, made: Response, body: unknown): void {
  const call = calls.getStore();
  if (call === undefined || call.request.isDropped === true) return;
  // An empty 200 response does not count as the answer yet: middleware may create one early to hold headers. The earlier body is
  // kept if middleware only wraps its stream in a new response.
  call.isAnswered ||= (body ?? null) !== null || made.status !== 200;
  call.base64 = new Bytes().add(body).base64() || call.base64;
  const tell = (): void => {
    if (call.isUnread) return;
    const headers = Object.fromEntries(
      [...made.headers].map(([name, value]) => [
        name,
        name === 'set-cookie' ? made.headers.getSetCookie() : [value],
      ]),
    );
    journal.answer(call.request, { status: made.status, headers, base64: call.base64 });
  };
  tell();
  // Record the answer again later, because middleware can still add headers. The call above covers a process that exits first.
  setImmediate(() => journal.guarded(tell));
}
