/**
 * Serves `POST /v1/calls`, which carries several calls in one HTTP request. Each call is checked, executed, counted and traced
 * like a request to its own route, and is answered as soon as it ends. All calls begin at once, so the node handles them in one
 * step.
 */

import type { FastifyRequest } from 'fastify';

import { AVOID_HEADER } from '../../adapter/support/avoid-header.js';
import { sendLines } from '../../service/http/answer-lines.js';
import { problemOf, WANTS_JSON } from '../../service/http/errors.js';
import { wantedBy } from '../../service/http/is-wanted.js';
import type { Json } from '../../service/http/json-pieces.js';
import { NO_LARGE_STRINGS } from '../../service/http/large-strings.js';
import { noCapacityJson } from '../../service/http/send.js';
import { MAX_JOINED_BYTES, MAX_JOINED_CALLS } from '../protocol/joined-calls.js';
import type { RouteTable } from '../../service/security/routes.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { limitsOf, type ApiBackend } from '../service/backend.js';
import { joinJson } from './answers/parts.js';
import type { JsonCall, RestContext, RestHandler } from './context.js';
import { parseBody, readInnerBody } from './fields.js';
import { fieldCheckOf, type CheckFields } from './unknown-fields.js';

interface Call {
  readonly path: string;
  readonly body: unknown;
  readonly traceparent: unknown;
}

/** @param rows the routes whose calls may be joined. */
export function joinedCallsRoute(rows: RouteTable<{ readonly json?: JsonCall }>): RestHandler {
  const routes = new Map<string, { readonly run: JsonCall; readonly check: CheckFields | undefined }>();
  for (const [name, { json }] of Object.entries(rows))
    if (json !== undefined && name.startsWith('POST '))
      routes.set(name.slice('POST '.length), { run: json, check: fieldCheckOf(name) });

  return (context) => (request, reply) => {
    const { backend, backendOf, bodies, sending, isClosing, log } = context;
    const calls = readCalls(request, context);
    const response = reply.hijack().raw;
    if (backend.isAvoided?.() === true) response.setHeader(AVOID_HEADER, '1');
    const lines = sendLines(response, calls.length, sending, isClosing);
    const isWanted = wantedBy(response);
    const backends = new Map<string, ApiBackend>();
    let running = calls.length;

    function execute({ path, body }: Call): Promise<Json> {
      const route = routes.get(path);
      if (route === undefined) throw new BadRequest(NO_SUCH_ROUTE, 404);
      let allowed = backends.get(path);
      if (allowed === undefined) backends.set(path, (allowed = backendOf(request, `POST ${path}`)));
      return route.run(allowed, readInnerBody(body, route.check), isWanted);
    }

    calls.forEach((call, index) => {
      const { path, traceparent } = call;
      const endSpan = routes.has(path)
        ? backend.tracing?.traceCall(path, traceparent === undefined ? request.headers : { traceparent })
        : undefined;
      const answer = (json: Json, status: number = 200): void => {
        if (!lines.add(lineOf(index, status, json)))
          return answer(noCapacityJson(limitsOf(backend).maxSendingBytes), 503);
        endSpan?.(status);
        running -= 1;
        if (running === 0) bodies.answered(request.raw);
      };
      const fail = (error: unknown): void => {
        const { status, json } = problemOf(error, { method: 'POST', url: path }, log);
        answer(json, status);
      };
      try {
        execute(call).then(answer, fail);
      } catch (error) {
        fail(error);
      }
    });
  };
}

const NO_SUCH_ROUTE =
  'path: it is no route for data that can be joined; send this call as a request of its own';

/** @throws BadRequest, before any call has begun. */
function readCalls({ body, raw }: FastifyRequest, { bodies }: RestContext): readonly Call[] {
  if (typeof body !== 'string') throw new BadRequest(WANTS_JSON, 415);
  if (Buffer.byteLength(body) > MAX_JOINED_BYTES || bodies.largeStringsOf(raw) !== NO_LARGE_STRINGS)
    throw new BadRequest(
      `joined calls may have ${MAX_JOINED_BYTES} bytes together: send large ones alone`,
      413,
    );
  const { calls } = parseBody(body);
  if (!Array.isArray(calls) || calls.length === 0)
    throw new BadRequest('calls: expected an array of at least one call');
  if (calls.length > MAX_JOINED_CALLS)
    throw new BadRequest(
      `calls: ${calls.length} are more than ${MAX_JOINED_CALLS}; send fewer at a time`,
      413,
    );
  return calls.map((call: Partial<Call> | null, index) => {
    if (typeof call?.path !== 'string')
      throw new BadRequest(`calls[${index}]: expected an object with a path`);
    return { path: call.path, body: call.body, traceparent: call.traceparent };
  });
}

function lineOf(call: number, status: number, body: Json): Json {
  const head = `{"call":${call},"status":${status},"body":`;
  return typeof body === 'string' ? `${head}${body}}\n` : joinJson(head, body, '}\n');
}
