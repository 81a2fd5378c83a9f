/** One request of `fetch` and its answer, on a connection that is kept for later ones. Node's `fetch` does not use `node:http` either. */

import { current } from './process.js';
import { ResponseParser } from './response-parser.js';
import { connect, type Socket } from './socket.js';

/** As in Node's own `fetch`. */
const TIMEOUT_MS = 300_000;
const IDLE_MS = 4_000;
const KEEP_ALIVE_MS = 60_000;
/** The connection is not read while so much of the body waits for the program. */
const MAX_UNREAD = 64 << 10;

interface Link {
  readonly socket: Socket;
  /** The idle connections to the same server. */
  readonly idle: Link[];
  exchange: Exchange | undefined;
}

const idleLinks = (): Map<string, Link[]> => new Map();

function coded(message: string, code: string): Error {
  return Object.assign(new Error(message), { code });
}

function linkTo({ origin, protocol, hostname, port }: URL): Link {
  const known = current().local(idleLinks);
  let idle = known.get(origin);
  if (idle === undefined) known.set(origin, (idle = []));
  const last = idle.pop();
  if (last !== undefined) return last;
  const socket = connect({
    host: hostname.replace(/^\[|\]$/g, ''),
    port: port || (protocol === 'https:' ? 443 : 80),
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  });
  const link: Link = { socket, idle, exchange: undefined };
  socket.on('data', (bytes: Buffer) =>
    link.exchange === undefined ? close(link) : link.exchange.receive(bytes),
  );
  socket.on('end', () => {
    link.exchange?.receive(undefined);
    close(link);
  });
  socket.on('error', (error) => close(link, error));
  socket.on('timeout', () =>
    close(
      link,
      link.exchange?.parser.head === undefined
        ? coded('Headers Timeout Error', 'UND_ERR_HEADERS_TIMEOUT')
        : coded('Body Timeout Error', 'UND_ERR_BODY_TIMEOUT'),
    ),
  );
  return link;
}

function close(link: Link, error?: Error): void {
  if (link.idle.includes(link)) link.idle.splice(link.idle.indexOf(link), 1);
  link.socket.destroy();
  link.exchange?.fail(error ?? coded('other side closed', 'UND_ERR_SOCKET'));
}

export class Exchange {
  readonly parser: ResponseParser;
  error: unknown;
  /** Called when there is more of the answer, or an error. */
  onChange: () => void;
  #unread = '';
  #link: Link | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #abort = (): void => this.fail(this.#signal?.reason);

  /** @param request all its bytes, one in each character. */
  constructor(
    url: URL,
    method: string,
    request: string,
    signal: AbortSignal | undefined,
    onChange: () => void,
  ) {
    this.parser = new ResponseParser(method);
    this.onChange = onChange;
    this.#signal = signal;
    this.#link = linkTo(url);
    this.#link.exchange = this;
    this.#link.socket.ref().setTimeout(TIMEOUT_MS).write(request, 'latin1');
    signal?.addEventListener('abort', this.#abort);
  }

  get isOver(): boolean {
    return this.#link === undefined;
  }

  /** Gives the part of the body that has arrived since the last call. */
  take(): string {
    const text = this.#unread;
    this.#unread = '';
    if (text.length >= MAX_UNREAD) this.#link?.socket.resume();
    return text;
  }

  /** @param bytes undefined at the end of the connection. */
  receive(bytes: Buffer | undefined): void {
    try {
      if (bytes === undefined) this.parser.end();
      else this.#unread += this.parser.push(bytes.toString('latin1'));
    } catch (error) {
      return this.fail(error);
    }
    if (this.parser.isComplete) this.#release(this.parser.keepsAlive);
    else if (this.#unread.length >= MAX_UNREAD) this.#link?.socket.pause();
    this.onChange();
  }

  fail(error: unknown): void {
    if (this.isOver) return;
    this.error = error;
    this.#release(false);
    this.onChange();
  }

  #release(isKept: boolean): void {
    const link = this.#link as Link;
    this.#link = link.exchange = undefined;
    this.#signal?.removeEventListener('abort', this.#abort);
    if (!isKept) return close(link);
    link.socket.unref().setTimeout(IDLE_MS);
    link.idle.push(link);
  }
}
