/** Watches over HTTP: each stream has a connection of its own. */

import type { IncomingMessage } from 'node:http';

import { WatchCode, type WatchFrame } from '../../../core/watches/frames.js';
import { createEventReader } from './event-stream.js';
import {
  headersOf,
  nodeTlsOf,
  reasonOf,
  type ConnectionOptions,
} from '../../service/client/http-connections.js';
import { messageIn, parseObject, type Fields } from '../../service/client/json-body.js';
import { frameIn, holdAnswerIn, holdFields, watchFields } from './rest-watch.js';
import type { WatchPort } from './watch-port.js';
import { urlAt } from '../../service/client/base-url.js';

/** A node that has not begun its response within this time may be down, so the request fails. */
const ANSWER_MS = 3_000;
/** A stream counts as broken after this long without data. A healthy node sends something at least every six seconds. */
const SILENCE_MS = 10_000;

export function createHttpWatchPort(
  endpoints: readonly string[],
  closed: AbortSignal,
  options: ConnectionOptions = {},
): WatchPort {
  const headers = {
    'content-type': 'application/json',
    accept: 'text/event-stream, application/json',
    ...headersOf(options),
  };
  const trust = nodeTlsOf(options);

  async function post(
    path: string,
    body: Fields,
    node: number,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const url = urlAt(endpoints[node % endpoints.length] as string, path);
    // Imported on first use, because importing these modules would slow the start of all other CLI commands.
    const { request } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'));
    return new Promise((resolve, reject) => {
      const sent = request(
        url,
        { method: 'POST', headers, agent: false, signal, timeout: ANSWER_MS, ...trust },
        (response) => {
          sent.setTimeout(0);
          resolve(response.setEncoding('utf8'));
        },
      );
      sent.on('timeout', () => sent.destroy(new Error(`no answer within ${ANSWER_MS} ms`)));
      sent.on('error', (error: NodeJS.ErrnoException) =>
        reject(new Error(`${url.origin}: ${reasonOf(error) || error.code}`)),
      );
      sent.end(JSON.stringify(body));
    });
  }

  return {
    closed,
    async *frames(request, node, signal) {
      const response = await post('/v1/kv/watch', watchFields(request), node, signal);
      if (response.headers['content-type']?.startsWith('text/event-stream') !== true) {
        yield [{ type: 'Refused', ...refusalOf(response, await textOf(response)) }];
        return;
      }
      const read = createEventReader();
      for await (const piece of piecesOf(response)) yield read(piece).map(parseFrame);
    },
    async holds(request, node, signal) {
      const response = await post('/v1/kv/history-holds', holdFields(request), node, signal);
      const text = await textOf(response);
      const fields = parseObject(text);
      return typeof fields?.['type'] === 'number'
        ? holdAnswerIn(fields)
        : { ...refusalOf(response, text), holds: [] };
    },
  };
}

/** The silence timeout runs only while the caller waits for the next chunk. */
async function* piecesOf(response: IncomingMessage): AsyncGenerator<string> {
  let isWaiting = true;
  const silence = setTimeout(() => {
    if (isWaiting) response.destroy(new Error(`the node was silent for ${SILENCE_MS} ms`));
  }, SILENCE_MS).unref();
  try {
    for await (const piece of response) {
      isWaiting = false;
      yield piece as string;
      isWaiting = true;
      silence.refresh();
    }
  } finally {
    clearTimeout(silence);
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  let text = '';
  for await (const piece of piecesOf(response)) text += piece;
  return text;
}

function refusalOf(
  { statusCode = 0 }: IncomingMessage,
  text: string,
): { readonly code: number; readonly reason: string } {
  const isFinal = [400, 401, 403, 413].includes(statusCode);
  return {
    code: isFinal ? WatchCode.invalidInput : WatchCode.mustRetry,
    reason: messageIn(text, statusCode),
  };
}

function parseFrame(data: string): WatchFrame {
  const frame = frameIn(parseObject(data) ?? {});
  if (frame === undefined) throw new Error(`the node sent an invalid watch frame: ${data.slice(0, 80)}`);
  return frame;
}
