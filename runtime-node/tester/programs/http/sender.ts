/**
 * The program on the host of `httpClients`. It sends the requests that `driver.ts` gives it, and reports their answers to the
 * simulator.
 */

import http from 'node:http';
import { createRequire } from 'node:module';
import { probe } from '../../facts.js';
import { textOfBody } from './body-text.js';
import { inspect, type Commands } from './inspector.js';

/** One attempt to send a request. It is plain data, because traces store it. */
export interface Order {
  readonly client: number;
  /** The tab, from 2, for a request that runs alongside the client's ordinary one. */
  readonly tab?: number;
  readonly origin: string;
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The body, with one character for each byte. */
  readonly body: string;
  readonly timeoutMs: number;
  /** The request's name in the story of a failure. */
  readonly label?: string;
}

export interface Result extends Pick<Order, 'client' | 'tab'> {
  /** If false, the request had no effect. */
  readonly wasConnected: boolean;
  readonly error?: string;
  readonly status?: number | undefined;
  readonly headers?: http.IncomingHttpHeaders;
  readonly text?: string;
}

const MAX_BODY_BYTES = 4 << 20;
const DAY_MS = 86_400_000;

const agents = new Map<string, http.Agent>();

function send({ client, tab, origin, method, path, headers, body, timeoutMs }: Order): void {
  const { Agent, request } = origin.startsWith('https:')
    ? (createRequire(import.meta.url)('node:https') as typeof http)
    : http;
  const agent = agents.get(`${client} ${origin}`) ?? new Agent({ keepAlive: true });
  agents.set(`${client} ${origin}`, agent);
  let [wasConnected, isOver] = [false, false];
  const finish = (result: Partial<Result>): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    if (result.error !== undefined) console.log(`no answer to ${method} ${path}: ${result.error}`);
    probe({ client, ...(tab !== undefined && { tab }), wasConnected, ...result } satisfies Result);
  };
  const fail = ({ code, message }: NodeJS.ErrnoException): void => finish({ error: code ?? message });
  const sent = request(origin, { agent, method, path, headers }, (answer) => {
    const pieces: Buffer[] = [];
    let bytes = 0;
    answer
      .on('data', (piece: Buffer) => {
        if (bytes <= MAX_BODY_BYTES) pieces.push(piece);
        bytes += piece.length;
      })
      .on('error', fail)
      .on('end', () => {
        const text = textOfBody(
          Buffer.concat(pieces),
          answer.headers,
          `an answer of ${origin}`,
          MAX_BODY_BYTES,
        );
        finish({ status: answer.statusCode, headers: { ...answer.headers }, text });
      });
  });
  const timer = setTimeout(() => {
    finish({ error: 'timeout' });
    sent.destroy();
  }, timeoutMs);
  sent.on('error', fail).on('socket', (socket) => {
    if (socket.connecting) socket.once('connect', () => (wasConnected = true));
    else wasConnected = true;
  });
  sent.end(body, 'latin1');
}

process.on('message', (message) => {
  const given = message as Order | { readonly question: number; readonly inspection: Commands };
  if ('question' in given)
    inspect(given.inspection, (answer) => probe({ question: given.question, ...answer }));
  else send(given);
});
// This timer keeps the process alive, which the `message` listener alone does not.
setInterval(() => undefined, DAY_MS);
