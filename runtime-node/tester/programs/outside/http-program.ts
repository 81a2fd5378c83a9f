/** The program on the host of an `httpService`. */

import { existsSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { parse as parseForm } from 'node:querystring';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServiceRequest } from '../../../../sim/tester/processes/outside-services.js';
import { textOfBody } from '../http/body-text.js';
import { ANSWERS_FILE, problemWithAnswer, type ServiceAnswer } from './answers.js';
import { ANSWERS_HEADER, OWN_ANSWERS_FILE } from './mock-headers.js';
import { matchRoute, parseRoute, type Route } from './routes.js';
import { createServing, MAX_BYTES, notify, ports } from './serving.js';

type Answerer = (request: ServiceRequest, state: object) => unknown;

const UNAVAILABLE: ServiceAnswer = { status: 503, body: { error: 'Service Unavailable' } };

const require = createRequire(import.meta.url);
const routes = (require(ANSWERS_FILE) as readonly (readonly [string, Answerer])[]).map(([key, answer]) => ({
  key,
  route: parseRoute(key) as Route,
  answer,
}));
const serve = createServing();
const state = {};
let count = 0;

/** Fails the run, because the stand-in cannot know what the real service would do. */
function fail(detail: string): void {
  notify({ type: 'Failed', property: 'every call is simulated', detail });
}

function receive(incoming: IncomingMessage, response: ServerResponse): void {
  const pieces: Buffer[] = [];
  let bytes = 0;
  incoming.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes <= MAX_BYTES) pieces.push(piece);
    else
      fail(
        `httpService takes a body of at most ${MAX_BYTES} bytes. Write a model of your own for larger ones.`,
      );
  });
  incoming.on('end', () => dispatch(incoming, Buffer.concat(pieces), response));
}

function dispatch(incoming: IncomingMessage, bytes: Buffer, response: ServerResponse): void {
  const { method = '', url = '' } = incoming;
  const [, path = '', search = ''] = /^([^?]*)\??(.*)$/s.exec(url) ?? [];
  const found = routes.find(({ route }) => matchRoute(route, method, path) !== undefined);
  if (found === undefined && existsSync(OWN_ANSWERS_FILE)) {
    const unrecorded = `${method} ${path}`;
    const text = `${unrecorded} was not recorded, and gets 503. Add it to \`answers\` of recordedService`;
    notify({ type: 'Warning', text, unrecorded });
    return send(response, UNAVAILABLE);
  }
  if (found === undefined)
    return fail(
      `httpService got ${method} ${path}, but its \`answers\` have only ${routes.map(({ key }) => key).join(', ')}. Add '${method} ${path}', or '*' for all other requests.`,
    );
  const { [ANSWERS_HEADER]: key, ...headers } = Object.fromEntries(
    Object.entries(incoming.headers).map(([name, value = '']) => [name, [value].flat().join(', ')]),
  );
  void serve({
    refuse: () => send(response, UNAVAILABLE),
    drop: () => incoming.socket.resetAndDestroy(),
    async carryOut() {
      const request: ServiceRequest = {
        route: found.key,
        number: (count += 1),
        method,
        path,
        params: matchRoute(found.route, method, path) ?? {},
        query: formOf(search),
        headers,
        body: bodyOf(bytes, headers),
      };
      notify({ type: 'ServiceRequestReceived', request: structuredClone(request) });
      const answer = recordedAnswer(key, request) ?? (await answerOf(found.answer, request));
      if (answer.delayMs !== undefined) await sleep(answer.delayMs);
      return () => send(response, answer);
    },
  });
}

/** The answer that the test of the causing request gave. */
function recordedAnswer(
  key: string | undefined,
  { method, path }: ServiceRequest,
): ServiceAnswer | undefined {
  if (key === undefined) return undefined;
  const all = require(OWN_ANSWERS_FILE) as Readonly<
    Record<string, readonly (ServiceAnswer & { readonly route: string })[]>
  >;
  return all[key]?.find(({ route }) => matchRoute(parseRoute(route) as Route, method, path) !== undefined);
}

async function answerOf(answerer: Answerer, request: ServiceRequest): Promise<ServiceAnswer> {
  let problem: string | undefined;
  try {
    const answer = await answerer(request, state);
    problem = problemWithAnswer(answer);
    // Copy the answer, because the state may change before a late answer is sent.
    if (problem === undefined) return JSON.parse(JSON.stringify(answer)) as ServiceAnswer;
  } catch (error) {
    const advice =
      error instanceof ReferenceError
        ? '. It cannot use variables or imports of the test, so write the value into it'
        : '';
    problem = `the function throws ${String(error)}${advice}`;
  }
  fail(`httpService: answers[${JSON.stringify(request.route)}]: ${problem}`);
  return { status: 500 };
}

function formOf(text: string): ServiceRequest['query'] {
  return { ...parseForm(text, '&', '=', { maxKeys: 0 }) } as ServiceRequest['query'];
}

/** Parses a JSON or form body. A body that does not match its `content-type` stays text. */
function bodyOf(bytes: Buffer, headers: Record<string, string>): unknown {
  const [text, type = ''] = [
    textOfBody(bytes, headers, 'a request to httpService', MAX_BYTES),
    headers['content-type'],
  ];
  try {
    if (/^[^;]*[/+]json\b/i.test(type)) return JSON.parse(text);
    return /^application\/x-www-form-urlencoded/i.test(type) ? formOf(text) : text;
  } catch {
    return text;
  }
}

function send(response: ServerResponse, { status = 200, headers = {}, body = '' }: ServiceAnswer): void {
  const isText = typeof body === 'string';
  response.statusCode = status;
  if (body !== '')
    response.setHeader('content-type', isText ? 'text/plain; charset=utf-8' : 'application/json');
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  response.end(isText ? body : JSON.stringify(body));
}

for (const port of ports()) createServer(receive).listen(port);
