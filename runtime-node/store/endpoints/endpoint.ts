/** A row of the table of endpoints, and the functions that build its handlers for REST and gRPC from one reader. */

import type { Operation } from '../../../core/operations/command.js';
import { parseObject } from '../../service/client/json-body.js';
import { WANTS_JSON } from '../../service/http/errors.js';
import type { Json } from '../../service/http/json-pieces.js';
import { sendJson } from '../../service/http/send.js';
import type { Protection, Route, RouteTable } from '../../service/security/routes.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { PROMPT_REFUSAL } from '../../adapter/support/prompt-refusal.js';
import type { WriteAnswer } from '../grpc/messages/data.js';
import { readMessage, type Message } from '../grpc/messages/reader.js';
import type { JsonCall, RestContext } from '../rest/context.js';
import { readBody } from '../rest/fields.js';
import { fieldCheckOf } from '../rest/unknown-fields.js';
import { gateOf, type ApiBackend, type MaybeRefused } from '../service/backend.js';
import { wantedBy, type IsWanted } from '../../service/http/is-wanted.js';
import { ask, askThen, type Answered } from '../service/calls/operation.js';
import type { RequestReader } from '../service/request-reader.js';
import { jsonOf } from '../../service/http/admin-body.js';
import type { ParsedRequest } from '../service/requests/request.js';

export interface Endpoint extends Route<RestContext>, GrpcMethod {
  /** The path of the equivalent gRPC method. */
  readonly grpc?: `/${string}/${string}`;
  /** If the request can be sent on a gRPC batch stream: its `Type` number and its field name in that stream's messages. */
  readonly batch?: readonly [type: number, field: string];
  /** The answer on a batch stream when the call fails; by default one `mustRetry`. */
  readonly onFailure?: 'retryEachRow' | 'errored';
  /** Present if the request is a single operation on one key, lock, sequence or hold. A worker thread may then parse and answer it. */
  readonly point?: Point;
  /** Executes the request from JSON. Present if the request can be sent together with others in `POST /v1/calls`. */
  readonly json?: JsonCall;
}

export interface GrpcMethod extends Protection {
  /** The operation that the method executes. The caller's permission for it is checked for each key or name in the request. */
  readonly operation?: Operation['type'];
  /** The handler of a unary method. Absent for a streaming method. */
  readonly call?: UnaryCall;
}

/** @param isWanted whether the caller still waits for the answer. */
export type UnaryCall = (backend: ApiBackend, request: Message, isWanted?: IsWanted) => Promise<Message>;

export interface Point {
  readonly operation: Operation['type'];
  readonly read: (request: RequestReader) => ParsedRequest;
  readonly write: WriteAnswer;
}

/** Reads a request and executes it. @throws BadRequest */
type Run<Done> = (backend: ApiBackend, request: RequestReader, isWanted?: IsWanted) => Promise<Done>;

const DATA: Protection = { access: 'data', adminKey: false };

/** Builds the endpoint for a single operation. This is the hot path, so the REST handler does not measure the elapsed time. */
export function point(
  operation: Operation['type'],
  read: Point['read'],
  json: (answered: Answered) => Json,
  message?: WriteAnswer,
): Endpoint {
  const run: Run<Answered> = (backend, request, isWanted) => ask(backend, read(request), isWanted);
  const rest = dataRoute(
    (backend, request, isWanted) =>
      new Promise((resolve, failed) =>
        askThen(backend, read(request), {
          answered: (done) => resolve(withAdvice(json(done), done)),
          failed,
          isWanted,
        }),
      ),
  );
  if (message === undefined) return { ...DATA, operation, ...rest };
  return {
    ...DATA,
    operation,
    ...rest,
    call: unaryCall(run, message),
    point: { operation, read, write: message },
  };
}

/**
 * Builds an endpoint for data that is not a single operation, such as a batch or a scan. @param runGrpc needed only if gRPC reads
 * the request differently.
 */
export function data<Done extends object>(
  run: Run<Done>,
  json: (done: Done, elapsedMs: number) => Json,
  message: (done: Done, elapsedMs: number) => Message,
  runGrpc: Run<Done> = run,
): Endpoint & { readonly call: UnaryCall } {
  const rest = dataRoute((backend, request, isWanted) => {
    const startedAt = performance.now();
    // A function that awaits the result would keep `request` in the heap, with its text and its parsed JSON.
    return started(run, backend, request, isWanted).then((done) =>
      withAdvice(json(done, Math.round(performance.now() - startedAt)), done),
    );
  });
  return { ...DATA, ...rest, call: unaryCall(runGrpc, message) };
}

/** Like `data`, for a request that gRPC does not have. */
export function restData<Done extends object>(run: Run<Done>, json: (done: Done) => Json): Endpoint {
  const rest = dataRoute((backend, request, isWanted) =>
    started(run, backend, request, isWanted).then((done) => withAdvice(json(done), done)),
  );
  return { ...DATA, ...rest };
}

/**
 * Adds the fields that tell a client how to go on. A refusal is short, and so is one text. An answer in pieces has a large value
 * and is final, so its client can do without them.
 */
function withAdvice(json: Json, { retryAfterMs, marks }: MaybeRefused & Pick<Answered, 'marks'>): Json {
  if (typeof json !== 'string') return json;
  if (retryAfterMs !== undefined) return `${json.slice(0, -1)},"retryAfterMs":${retryAfterMs}}`;
  return marks === undefined ? json : `${json.slice(0, -1)},${JSON.stringify(marks).slice(1)}`;
}

/** Turns an exception of `run` into a rejection. */
async function started<Done>(run: Run<Done>, ...given: Parameters<Run<Done>>): Promise<Done> {
  return run(...given);
}

export interface AdminHandlers<Backend> extends Pick<Endpoint, 'rest' | 'call'> {
  /** Executes the request directly. The embedded node uses this, because it has no HTTP. */
  readonly run: (backend: Backend, request: RequestReader) => object | Promise<object>;
}

/** The handlers of an administrative endpoint. Its answer is sent as JSON, with the HTTP status that `status` gives. */
export function admin<Answer extends object, Backend = ApiBackend>(
  source: 'query' | 'body',
  run: (backend: Backend, request: RequestReader) => Answer | Promise<Answer>,
  {
    status,
    message,
    dependsOnCaller = false,
  }: {
    readonly status?: (answer: Answer) => number;
    readonly message?: (answer: Answer) => Message;
    /** `run` gets the backend of the caller. */
    readonly dependsOnCaller?: boolean;
  } = {},
): AdminHandlers<Backend> {
  const execute = async (backend: ApiBackend, request: RequestReader): Promise<Answer> =>
    run(backend as Backend, request);
  return {
    run,
    rest:
      ({ backend, backendOf }) =>
      async (request, reply) => {
        const fields = readBody(source === 'body' ? jsonOf(request) : JSON.stringify(request.query));
        const answer = await execute(dependsOnCaller ? backendOf(request) : backend, fields);
        return sendJson(reply.code(status?.(answer) ?? 200), JSON.stringify(answer));
      },
    ...(message && { call: unaryCall(execute, message) }),
  };
}

function dataRoute(run: JsonCall): Pick<Endpoint, 'rest' | 'json'> {
  // The handler returns nothing: fastify awaits a returned reply, which costs a twentieth of the whole request.
  const rest: Endpoint['rest'] = ({ backendOf, bodies, send }, route) => {
    const check = fieldCheckOf(route);
    return (request, reply) => {
      const backend = backendOf(request);
      if (typeof request.body !== 'string') throw new BadRequest(WANTS_JSON, 415);
      const large = bodies.largeStringsOf(request.raw);
      const fields = readBody(request.body, large, check);
      let bytes = request.body.length;
      for (const one of large.values()) bytes += one.bytes.length;
      // Fastify keeps the request until the answer.
      request.body = undefined;
      const isWanted = wantedBy(reply.raw);
      const isPrompt = request.headers.prefer?.includes(PROMPT_REFUSAL) === true;
      (isPrompt ? run(backend, fields, isWanted) : patiently(run, backend, fields, isWanted, bytes)).then(
        (json) => send(reply, json),
        (error: unknown) => reply.send(error),
      );
    };
  };
  return { rest, json: run };
}

/** Makes the other routes check their fields too. Few requests use them, so their bodies are parsed twice. */
export function withCheckedFields(rows: RouteTable<Endpoint>): RouteTable<Endpoint> {
  const checked = Object.entries(rows).map(([route, row]): [string, Endpoint] => {
    const check = fieldCheckOf(route);
    if (check === undefined || row.json !== undefined) return [route, row];
    const rest: Endpoint['rest'] = (context) => {
      const handler = row.rest(context, route);
      return function (request, reply) {
        const { body, query } = request;
        // The handler refuses a body that is no JSON object.
        check(typeof body === 'string' ? (parseObject(body) ?? {}) : (query as object));
        return handler.call(this, request, reply);
      };
    };
    return [route, { ...row, rest }];
  });
  return Object.fromEntries(checked);
}

/** Runs the request of a caller that does not read `retryAfterMs`. In the handler, these closures would keep `request` until the answer. */
function patiently<Done>(
  run: Run<Done>,
  backend: ApiBackend,
  request: RequestReader,
  isWanted: IsWanted,
  bytes: number,
): Promise<Done> {
  return gateOf(backend).waiting.run({
    start: () => run(backend, request, isWanted),
    isWanted,
    bytes: () => bytes,
  });
}

/** The server moves `retryAfterMs` into the trailers, because Kahuna's messages have no such field. */
function unaryCall<Done extends object>(
  run: Run<Done>,
  message: (done: Done, elapsedMs: number) => Message,
): UnaryCall {
  return async (backend, request, isWanted) => {
    const startedAt = performance.now();
    const done = await run(backend, readMessage(request), isWanted);
    const answer = message(done, Math.round(performance.now() - startedAt));
    const { retryAfterMs }: MaybeRefused = done;
    return retryAfterMs === undefined ? answer : { ...answer, retryAfterMs };
  };
}
