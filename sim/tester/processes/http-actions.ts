/**
 * Turns the HTTP requests and answers of a recorded run into rows for the report. It also finds the request on whose behalf a
 * program did something.
 */

import { firstWhere } from '../../../core/collections/binary-search.js';
import {
  httpCalls,
  isCompressed,
  isWriting,
  type HttpAnswer,
  type HttpCall,
  type Message,
} from '../protocols/http.js';
import type { Action, Request } from './story/actions.js';
import { shapeOfHost } from '../../story/repeats.js';
import type { Timeline } from '../../trace/timeline.js';
import { apiAt, PART_OF_ANSWER, PART_OF_CALL, type Apis, type ApiWords } from './api-words.js';
import type { RecordedConnection } from './connections.js';
import type { HostRequest, Origin, Trigger } from './protocol.js';
import { actionAt, fateOf, IN_STEP, type RecordedRun } from './recorded-run.js';
import { withBody } from './words.js';

interface Order {
  readonly line: number;
  readonly request: Request;
  readonly action: Action;
}

export class HttpActions {
  readonly actions: Action[] = [];
  /**
   * The requests that the run told the built-in clients to send, by "CLIENT TAB". A tab is one of a client's concurrent sequences
   * of requests.
   */
  readonly #orders = new Map<string, Order[]>();
  /** For each connection id: the end offset of each HTTP request on it, and the client's request that caused it. */
  readonly #calls = new Map<number, { readonly end: number; cause?: Request | undefined }[]>();

  constructor(
    readonly run: RecordedRun,
    readonly apis: Apis,
  ) {}

  requestOf(origin: Origin | undefined, line: number): Request | undefined {
    const { trigger } = origin ?? {};
    if (trigger === undefined) return undefined;
    if ('client' in trigger) return this.#orderOf(trigger, line)?.request;
    const calls = this.#calls.get(trigger.connection) ?? [];
    return calls[firstWhere(calls, ({ end }) => end >= trigger.offset)]?.cause;
  }

  /**
   * Reads the `SendRequest` orders that the run gave to the built-in clients. An order gets a row even if its client never gets a
   * connection.
   */
  readOrders({ moments }: Timeline): void {
    for (const { line, events } of moments)
      for (const event of events) {
        const asked = event.type === 'RequestReceived' ? (event.request as HostRequest) : undefined;
        if (asked?.type !== 'SendRequest') continue;
        const { client, tab = 1, method, path, label, origin = '' } = asked.order;
        const who = `client ${client}`;
        const request = {
          label: label ?? '',
          isNamed: label !== undefined,
          client: who,
          server: /\/\/([^:/]+)/.exec(origin)?.[1] ?? '',
          ...namesOf(method, path),
        };
        const place = line.n + IN_STEP.output;
        const action = actionAt(
          this.run,
          'request',
          place,
          this.run.nameOf(line.node),
          who,
          `${method} ${path}`,
          { shapes: [`${method} ${path}`] },
        );
        action.cause = request;
        action.values = [method, path];
        this.actions.push(action);
        const orders = this.#orders.get(`${client} ${tab}`) ?? [];
        orders.push({ line: line.n, request, action });
        this.#orders.set(`${client} ${tab}`, orders);
      }
  }

  /** Reads the requests in the order of sending, so that a request is known before those that it causes. */
  read(connections: readonly RecordedConnection[]): void {
    const all = connections.flatMap((connection) =>
      httpCalls(connection.toServer.data, connection.toClient.data).map((call) => ({
        connection,
        call,
        line: connection.toServer.sentIn(call.start),
      })),
    );
    const servers = new Set([...this.#orders.values()].flat().map(({ request }) => request.server));
    for (const { connection, call, line } of all.sort((a, b) => a.line - b.line))
      this.#readCall(connection, call, line, servers.size > 1);
  }

  /** Adds the row for an order that has ended without an answer. */
  readError(trigger: Trigger, error: string, place: number): void {
    const order = this.#orderOf(trigger, place);
    if (order === undefined) return;
    const { action, request } = order;
    const answer = actionAt(
      this.run,
      'answer',
      // A request can fail in the same step that began it. Never place the failure before the request.
      Math.max(place, action.entry.place),
      action.host,
      request.client,
      `gets no answer: ${error}`,
      { mayBeHeartbeat: true, shapes: [error] },
    );
    this.actions.push({
      ...answer,
      cause: request,
      answers: action,
      hasFailed: true,
      title: `no answer: ${error}`,
      message: error,
    });
  }

  #orderOf(trigger: Trigger | undefined, line: number): Order | undefined {
    const orders = trigger && 'client' in trigger ? this.#orders.get(`${trigger.client} ${trigger.tab}`) : [];
    return orders?.[firstWhere(orders, (order) => order.line > line) - 1];
  }

  #readCall(connection: RecordedConnection, call: HttpCall, line: number, namesServer: boolean): void {
    const { run } = this;
    const { toServer, toClient } = connection;
    const [client, server] = [run.nameOf(connection.client), run.nameOf(connection.server)];
    const written = toServer.writeAt(call.start)?.origin;
    // If a socket event made the write, its origin is unknown. But the first request on a connection has only waited for the
    // connect, so it has the origin of the code that opened the connection.
    const origin = written?.way !== 'event' ? written : call.start === 0 ? connection.opener : undefined;
    const order = this.#orderOf(origin?.trigger, line);
    const cause = this.requestOf(origin, line) ?? {
      label: '',
      isNamed: false,
      client,
      server,
      ...namesOf(call.method, call.path),
    };
    const calls = this.#calls.get(connection.id) ?? [];
    this.#calls.set(connection.id, calls);
    calls.push({ end: call.end, cause });

    const fate = fateOf(run, connection, call);
    const who = order?.request.client ?? client;
    const api = apiAt(this.apis, connection.server, connection.port);
    const named = call.isCut ? api && `${PART_OF_CALL} of ${call.path}` : api?.call(call);
    const whole = named ?? messageText(`${call.method} ${call.path}`, call);
    const text =
      order === undefined ? `sends ${whole} to ${server}` : namesServer ? `${whole} to ${server}` : whole;
    const made = actionAt(run, 'request', line + IN_STEP.output, client, who, text, {
      shapes: [`${call.method} ${call.path} ${shapeOfHost(connection.server)}`],
      mayBeHeartbeat: order === undefined && !isWriting(call.method),
    });
    const request = Object.assign(order?.action ?? made, {
      entry: { ...made.entry, ...fate.ofRequest },
      title: text,
      values: [call.method, call.path, named ?? call.body],
      hasBody: call.body !== '',
      cause,
      peer: server,
      lines: origin?.lines ?? [],
      isAwaited: fate.isAwaited,
    });
    if (order === undefined) this.actions.push(request);
    const { answer } = call;
    if (answer === undefined) return;
    const got = toClient.arrivedIn(answer.end - 1);
    const sent = toClient.sentIn(answer.end - 1);
    const result = api && named !== undefined ? resultText(api, answer) : undefined;
    const words = result ?? answerText(answer);
    const shapes = [`${answer.status >= 500} ${answer.reason} ${shapeOfHost(connection.server)}`];
    const row =
      got === Infinity
        ? actionAt(run, 'answer', sent + IN_STEP.output, server, server, `answers ${words}`)
        : actionAt(
            run,
            'answer',
            got,
            client,
            who,
            `gets ${words}${order === undefined ? ` from ${server}` : ''}`,
          );
    if (got !== Infinity && !answer.isCut && cause.client === who) cause.status = answer.status;
    const write = toClient.writeAt(answer.start)?.origin;
    this.actions.push({
      ...row,
      entry: { ...row.entry, ...fate.ofAnswer, traits: { shapes, mayBeHeartbeat: got !== Infinity } },
      title: words,
      values: [String(answer.status), result ?? answer.body],
      message: answer.status >= 500 ? answer.body : undefined,
      cause,
      answers: request,
      sentIn: sent,
      peer: server,
      lines: write?.way === 'call' ? write.lines : [],
      hasFailed: answer.status >= 500 || got === Infinity,
    });
  }
}

function resultText(api: ApiWords, answer: HttpAnswer): string | undefined {
  const { status, body, isCut } = answer;
  if (status !== 200 || isCompressed(answer)) return undefined;
  if (!isCut) return api.answer(body);
  const lines = api.answer(body.slice(0, body.lastIndexOf('\n') + 1));
  return lines === undefined ? PART_OF_ANSWER : `${lines} (only a part)`;
}

function answerText(answer: HttpAnswer): string {
  const { status, reason } = answer;
  const line = status === 0 ? PART_OF_ANSWER : `${status} ${status < 300 ? '' : reason}`.trimEnd();
  return messageText(line, answer, reason);
}

function messageText(line: string, message: Message, reason?: string): string {
  const { body, isCut } = message;
  const shown = isCompressed(message) ? `(${body.length} bytes, compressed)` : body;
  return `${withBody(line, shown, reason)}${isCut ? ' (only a part)' : ''}`;
}

function namesOf(method: string, path: string): Pick<Request, 'target' | 'route'> {
  const plain = path.replace(/\?.*/s, '');
  return { target: `${method} ${plain}`, route: `${method} ${plain.replace(/[^/]*\d[^/]*/g, ':id')}` };
}
