/**
 * Describes the HTTP messages of a built-in service as its calls and their results. The service supplies the words, so the tester
 * knows nothing of its routes.
 */

import { httpCalls, isCompressed, type HttpCall } from '../protocols/http.js';
import type { Segment } from './protocol.js';

/** Bodies have one character for each byte. Each function returns undefined for what it does not know, which is then shown as HTTP. */
export interface ApiWords {
  readonly port: number;
  call(request: Pick<HttpCall, 'method' | 'path' | 'body'>): string | undefined;
  /** @param body a whole answer, or whole lines of a streamed one. */
  answer(body: string): string | undefined;
}

/** For each host, in the order of their numbers. */
export type Apis = readonly (ApiWords | undefined)[];

export const PART_OF_CALL = 'a part of a call';
export const PART_OF_ANSWER = 'a part of an answer';

const STATUS_START = 'HTTP/1.';
const ANY_REQUEST = 'GET / HTTP/1.1\r\n\r\n';
const MAX_UNREAD_BYTES = 1 << 20;

export function apiAt(apis: Apis, host: number, port: number): ApiWords | undefined {
  const api = apis[host - 1];
  return api?.port === port ? api : undefined;
}

export function serverPortOf({ toClient, fromPort, toPort }: Segment): number {
  return toClient ? fromPort : toPort;
}

/** Describes the data of a segment without the rest of its connection. Undefined for a message that the service does not know. */
export function describeApiData(api: ApiWords, { data, toClient }: Segment): string | undefined {
  if (!toClient) return /^[A-Z]+ \//.test(data) ? new CallReader(api).read(data) : PART_OF_CALL;
  if (data.startsWith(STATUS_START)) return new AnswerReader(api).read(data);
  if (data === '0\r\n\r\n') return 'the end of an answer';
  const lines = data.replace(/(^|\r\n)[\da-f]+\r\n|\r\n$/gi, '');
  return api.answer(lines) ?? PART_OF_ANSWER;
}

/** Reads the requests of a connection, piece by piece. */
export class CallReader {
  #unread = '';

  constructor(readonly api: ApiWords) {}

  read(data: string): string | undefined {
    const text = this.#unread + data;
    const calls = httpCalls(text, '');
    const whole = calls.filter(({ isCut }) => !isCut);
    this.#unread = text.length > MAX_UNREAD_BYTES ? '' : text.slice(whole.at(-1)?.end ?? 0);
    if (whole.length === 0) return PART_OF_CALL;
    const words = whole.map((call) => this.api.call(call));
    return words.includes(undefined) ? undefined : words.join(', ');
  }
}

/** Reads the answers of a connection, piece by piece. Of a streamed answer, it tells each line as soon as that is whole. */
export class AnswerReader {
  /** The present answer, as far as it has come. */
  #text = '';
  /** How much of its body was told. */
  #told = 0;

  constructor(readonly api: ApiWords) {}

  read(data: string): string | undefined {
    this.#text = this.#text.length > MAX_UNREAD_BYTES ? data : this.#text + data;
    const answer = httpCalls(ANY_REQUEST, this.#text)[0]?.answer;
    if (answer === undefined || !this.#text.includes('\r\n\r\n')) return PART_OF_ANSWER;
    const { head, body, isCut } = answer;
    const isEndless = !/^(content-length|transfer-encoding):/im.test(head);
    const isOver = !isCut && !isEndless;
    const news = body.slice(this.#told, isOver ? undefined : body.lastIndexOf('\n') + 1);
    const [hasBegun, isUnknown] = [this.#told > 0, answer.status !== 200 || isCompressed(answer)];
    if (isEndless) this.#text = `${head}\r\n\r\n${body.slice(news.length)}`;
    else [this.#text, this.#told] = isOver ? ['', 0] : [this.#text, this.#told + news.length];
    if (isUnknown) return undefined;
    if (news !== '') return this.api.answer(news);
    if (!isOver) return PART_OF_ANSWER;
    return hasBegun ? 'the end of an answer' : undefined;
  }
}
