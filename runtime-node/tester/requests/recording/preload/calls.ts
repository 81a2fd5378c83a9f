/**
 * Records the requests that a thread sends, with the answers of mocks. A mock server answers through a socket. A library that intercepts
 * `http.request` still gives its answer as an event of a `ClientRequest`. One that replaces `fetch` is wrapped when a request begins.
 */

import dns from 'node:dns';
import { ClientRequest, type IncomingMessage } from 'node:http';
import { WritableStream } from 'node:stream/web';
import { FIRST_FREE_PORT, LOCAL_HOST, type CallEvent } from '../events.js';
import { Bytes, type Journal } from './journal.js';
import { after } from './servers.js';

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Call = Omit<CallEvent, 'answer'>;

/** A test may read only the start of an endless answer. Its connection stays open until the recorder stops reading too. */
const MAX_READ_MS = 1_000;

const wrapped = new WeakSet<object>();

export function watchCalls(journal: Journal): void {
  const { lookup } = dns;
  Reflect.set(
    dns,
    'lookup',
    new Proxy(lookup, {
      apply(target, self, args: unknown[]): unknown {
        journal.write({ type: 'lookup', host: String(args[0]) });
        return Reflect.apply(target, self, args);
      },
    }),
  );
  const emit = Reflect.get(ClientRequest.prototype, 'emit') as Method;
  Reflect.set(ClientRequest.prototype, 'emit', function (this: ClientRequest, ...args: unknown[]) {
    const [event, response] = args;
    if (event === 'response' || event === 'error')
      journal.guarded(() =>
        followClient(journal, this, event === 'error' ? undefined : (response as IncomingMessage)),
      );
    return emit.apply(this, args);
  });
  (journal.onRequest = (globals) => journal.guarded(() => wrapFetch(journal, globals)))(globalThis);
}

/** Such a call is a test's request to the service, or a background job's request to a mock. */
function mayBeOfTest({ url, isInside }: Call): boolean {
  return !isInside && LOCAL_HOST.test(new URL(url).hostname);
}

/** Records a call, and returns it if its answer may be needed too. */
function beginCall(journal: Journal, method: string, url: string): Call | undefined {
  if (!/^https?:/.test(url) || !URL.canParse(url)) return undefined;
  const { open } = journal;
  const cause = open.find((each) => each === journal.cause.getStore()) ?? open.at(-1);
  const call: Call = {
    type: 'call',
    method: method.toUpperCase(),
    url,
    isInside: open.length > 0,
    cause: cause?.id,
  };
  journal.write(call);
  if (!mayBeOfTest(call)) return call;
  // The simulated service finds a mock only at a fixed port, or through a variable.
  const { port } = new URL(url);
  const { variables } = journal.scope();
  if (
    Number(port) >= FIRST_FREE_PORT &&
    !Object.values(variables).some((value) => String(value).includes(`:${port}`))
  )
    return undefined;
  journal.writeVariables(variables);
  return call;
}

function followClient(journal: Journal, request: ClientRequest, response: IncomingMessage | undefined): void {
  // A library that fakes a request may leave out the protocol.
  const { method = 'GET', protocol = 'http:', path, host } = request as Partial<ClientRequest>;
  const call = beginCall(journal, method, `${protocol}//${String(request.getHeader('host') ?? host)}${path}`);
  if (call === undefined || response === undefined) return;
  const headers = Object.fromEntries(
    Object.entries(response.headers).map(([name, value = []]) => [name, [value].flat()]),
  );
  const body = new Bytes();
  after(journal, response, 'push', (data, encoding) => {
    if (data !== null) body.add(data, encoding);
    else
      journal.write({
        ...call,
        answer: { status: response.statusCode ?? 200, headers, base64: body.base64() },
      });
  });
}

/** Wraps the global `fetch` to record its calls. The wrapper is a proxy, so that a mock function keeps its properties. */
function wrapFetch(journal: Journal, globals: object): void {
  const given: unknown = Reflect.get(globals, 'fetch');
  if (typeof given !== 'function' || wrapped.has(given)) return;
  const proxy = new Proxy(given, {
    apply(target, self, args: Parameters<typeof fetch>): unknown {
      const answer: unknown = Reflect.apply(target, self, args);
      journal.guarded(() => followFetch(journal, args, answer));
      return answer;
    },
  });
  wrapped.add(proxy);
  Reflect.set(globals, 'fetch', proxy);
}

function followFetch(journal: Journal, [input, init]: Parameters<typeof fetch>, answer: unknown): void {
  const { url = String(input as string | URL), method = 'GET' } = Object(input) as Partial<Request>;
  const sent = beginCall(journal, init?.method ?? method, url);
  if (sent === undefined) return;
  async function follow(call: Call): Promise<void> {
    const response = (await answer) as Response;
    const type = response.headers.get('content-type') ?? '';
    // An event stream is not cloned, because reading the clone would keep its connection open.
    if (type.includes('event-stream')) return;
    const body = new Bytes();
    const copy = response.clone();
    if (mayBeOfTest(call))
      await copy.body?.pipeTo(new WritableStream({ write: (data): void => void body.add(data) }), {
        signal: AbortSignal.timeout(MAX_READ_MS),
      });
    else body.add(new Uint8Array(await copy.arrayBuffer()));
    const headers = { 'content-type': [type], location: [response.headers.get('location') ?? ''] };
    journal.write({ ...call, answer: { status: response.status, headers, base64: body.base64() } });
  }
  // The call stays without an answer if that cannot be read, as when a mock returns something other than a `Response`.
  follow(sent).catch(() => undefined);
}
