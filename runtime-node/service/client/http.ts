/**
 * One HTTP exchange. Its result separates two kinds of failure: a request that was never sent can be retried anywhere, while one
 * whose answer was lost may have taken effect.
 */

import { openConnections, type Connections, type Outcome } from './http-connections.js';

export {
  openConnections,
  type ConnectionOptions,
  type Connections,
  type TlsOptions,
} from './http-connections.js';

export type Exchange =
  /** `isClosing`: the node closes the connection, as it does when it is about to stop. */
  | { readonly type: 'Answered'; readonly status: number; readonly body: string; readonly isClosing?: true }
  | Exclude<Outcome, { readonly type: 'Answered' }>;

export interface ExchangeOptions {
  readonly method: 'GET' | 'POST';
  readonly url: URL;
  /** JSON text. */
  readonly body?: string;
  /** Extra headers. Their names and values must not contain line breaks. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** The pool to use. Without one, the exchange opens its own connection. */
  readonly connections?: Connections;
}

export function exchange(options: ExchangeOptions): Promise<Exchange> {
  return within(options, (done) => beginExchange(options, done));
}

/** Like `exchange`, without a timeout. @returns a function that aborts it, and calls `done` at once with the given reason. */
export function beginExchange(
  options: Omit<ExchangeOptions, keyof Timeouts>,
  done: (got: Exchange) => void,
): (reason: string) => void {
  const connections = options.connections ?? openConnections();
  return connections.ask(options.url, requestOf(options, connections.headers), (outcome) => {
    if (options.connections === undefined) connections.destroy();
    if (outcome.type !== 'Answered') return done(outcome);
    const { status, body, keepsMs } = outcome.answer;
    done(
      keepsMs === 0
        ? { type: 'Answered', status, body, isClosing: true }
        : { type: 'Answered', status, body },
    );
  });
}

interface Timeouts {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs an operation with a timeout and an abort signal. @param begin starts the operation, and calls `done` once, asynchronously.
 * It returns an abort function, which calls `done` at once with the given reason.
 */
function within<Result>(
  { timeoutMs, signal }: Timeouts,
  begin: (done: (result: Result) => void) => (reason: string) => void,
): Promise<Result> {
  return new Promise((resolve) => {
    const cancelled = (): void => giveUp('cancelled by the caller');
    const giveUp = begin((result) => {
      clearTimeout(timeout);
      signal?.removeEventListener('abort', cancelled);
      resolve(result);
    });
    const timeout = setTimeout(
      () => giveUp(`no answer within ${Math.round(timeoutMs)} ms`),
      Math.min(timeoutMs, 2 ** 31 - 1),
    );
    signal?.addEventListener('abort', cancelled, { once: true });
  });
}

export function requestOf(
  { method, url, body, headers }: Omit<ExchangeOptions, 'timeoutMs'>,
  common: Connections['headers'],
): string {
  const { pathname, search, host, username, password } = url;
  const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  const credentials =
    username === '' || 'authorization' in common
      ? ''
      : `authorization: Basic ${Buffer.from(login).toString('base64')}\r\n`;
  let head = `${method} ${pathname}${search} HTTP/1.1\r\nhost: ${host}\r\n${credentials}`;
  for (const name in common) head += `${name}: ${common[name]}\r\n`;
  for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
  if (body === undefined) return `${head}\r\n`;
  return `${head}content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n` + body;
}
