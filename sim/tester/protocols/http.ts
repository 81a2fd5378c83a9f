/** Reads the requests and answers of HTTP/1 from the bytes of a connection. */

import { assertProgress } from './progress.js';

export interface HttpCall extends Message {
  readonly method: string;
  readonly path: string;
  answer?: HttpAnswer;
}

export interface HttpAnswer extends Message {
  /** 0 if the first line is incomplete. */
  readonly status: number;
  readonly reason: string;
}

export interface Message {
  readonly start: number;
  readonly end: number;
  readonly head: string;
  readonly body: string;
  /** Whether the rest of the message was never sent. */
  readonly isCut: boolean;
}

const SWITCHING = 101;
const EVENT_STREAM = /^content-type: *text\/event-stream/im;
const METHODS = 'GET HEAD POST PUT PATCH DELETE OPTIONS QUERY'.split(' ');
const REQUEST = /^([A-Z]+) (\S+)/;
const REQUEST_LINE = /^([A-Z-]{3,20}) (\S+) HTTP\/1\.[01]\r\n/;
const STATUS = /^HTTP\/1\.[01] (\d{3}) ?([^\r]*)/;

/**
 * Whether a connection has only HTTP requests and responses. False after a switch of protocol and for an event stream, where each
 * piece needs its own row.
 */
export function isPlainHttp(toServer: string, toClient: string): boolean {
  return (
    METHODS.some((method) => `${method} `.startsWith(toServer.slice(0, method.length + 1))) &&
    /^[^\r\n]*( HTTP\/1\.[01]\r\n|\r?$)/.test(toServer) &&
    !httpCalls(toServer, toClient).some(
      ({ answer }) => answer?.status === SWITCHING || EVENT_STREAM.test(answer?.head ?? ''),
    )
  );
}

export function httpCalls(toServer: string, toClient: string): readonly HttpCall[] {
  const calls: HttpCall[] = [];
  for (let at = 0; at < toServer.length;) {
    const { start, end, head, body, isCut } = messageAt(toServer, at, () => 'none by default');
    assertProgress(toServer, at, end);
    const [, method = head.slice(0, 8), path = '…'] = REQUEST.exec(head) ?? [];
    calls.push({ start, end, method, path, head, body, isCut });
    at = end;
  }
  for (let [at, place] = [0, 0]; at < toClient.length && place < calls.length;) {
    const call = calls[place] as HttpCall;
    const { start, end, head, body, isCut } = messageAt(toClient, at, (text) =>
      call.method === 'HEAD' || /^\S+ (1\d\d|204|304)/.test(text) ? 'none' : 'until the end by default',
    );
    assertProgress(toClient, at, end);
    const { status = 0, reason = '' } = statusLineOf(head) ?? {};
    at = end;
    if (status >= 100 && status < 200 && status !== SWITCHING) continue;
    call.answer = { start, end, status, reason, head, body, isCut };
    place += 1;
  }
  return calls;
}

/** Undefined unless an answer begins with these bytes. */
export function statusLineOf(data: string): Pick<HttpAnswer, 'status' | 'reason'> | undefined {
  const [, code, reason = ''] = STATUS.exec(data) ?? [];
  return code === undefined ? undefined : { status: Number(code), reason };
}

/** Undefined unless these bytes begin with the whole first line of a request. */
export function requestLineOf(data: string): Pick<HttpCall, 'method' | 'path'> | undefined {
  const [, method, path = ''] = REQUEST_LINE.exec(data) ?? [];
  return method === undefined ? undefined : { method, path };
}

export function isWriting(method: string | undefined): boolean {
  return method === 'POST' || method === 'PUT' || method === 'PATCH' || method === 'DELETE';
}

export function isCompressed({ head }: Message): boolean {
  return /^content-encoding: *(?!identity)\w/im.test(head);
}

function messageAt(
  data: string,
  start: number,
  bodyOf: (head: string) => 'none' | 'none by default' | 'until the end by default',
): Message {
  const blank = data.indexOf('\r\n\r\n', start);
  if (blank < 0) return { start, end: data.length, head: data.slice(start), body: '', isCut: true };
  const head = data.slice(start, blank);
  const from = blank + 4;
  const rule = bodyOf(head);
  if (rule !== 'none' && /^transfer-encoding:.*chunked/im.test(head))
    return { start, head, ...chunksAt(data, from) };
  const given = /^content-length: *(\d+)/im.exec(head)?.[1];
  const length = rule === 'none' ? 0 : Number(given ?? (rule === 'none by default' ? 0 : data.length - from));
  const end = Math.min(data.length, from + length);
  return { start, end, head, body: data.slice(from, end), isCut: end < from + length };
}

function chunksAt(data: string, from: number): Pick<Message, 'end' | 'body' | 'isCut'> {
  let body = '';
  for (let at = from; ;) {
    const lineEnd = data.indexOf('\r\n', at);
    const size = lineEnd < 0 ? NaN : parseInt(data.slice(at, lineEnd), 16);
    const last = size === 0 ? data.indexOf('\r\n\r\n', lineEnd) : -1;
    if (last >= 0) return { end: last + 4, body, isCut: false };
    if (!(size > 0)) return { end: data.length, body, isCut: true };
    body += data.slice(lineEnd + 2, lineEnd + 2 + size);
    at = lineEnd + size + 4;
  }
}
