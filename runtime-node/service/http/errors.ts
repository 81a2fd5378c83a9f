/** Error responses: for requests that cannot be read or routed, and for internal errors. */

import type { FastifyReply, FastifyRequest } from 'fastify';

import type { Log } from '../../adapter/support/log.js';
import { discardRest } from './body.js';
import { BadRequest, Overloaded, problemJson } from '../../adapter/support/problem.js';
import { sendJson } from './send.js';

export const WANTS_JSON = 'this route takes a JSON body: send the header content-type: application/json';

const SLOW_CLIENT = 408;

export function answerError(
  error: unknown,
  request: FastifyRequest,
  reply: FastifyReply,
  log: Log,
): FastifyReply {
  const { status, json } = problemOf(error, request, log);
  if (error instanceof Overloaded) reply.header('retry-after', Math.ceil(error.retryAfterMs / 1_000));
  if (!request.raw.complete && status !== SLOW_CLIENT) {
    reply.removeHeader('connection');
    discardRest(request.raw);
  }
  return sendJson(reply.code(status), json);
}

/** The answer for an error. An unexpected one is logged, and the client is told no details. */
export function problemOf(
  error: unknown,
  { method, url }: { readonly method: string; readonly url: string },
  log: Log,
): { readonly status: number; readonly json: string } {
  const { status, message } = understandError(error);
  if (error instanceof Overloaded) return { status, json: problemJson(status, message, error.retryAfterMs) };
  if (status < 500 || error instanceof BadRequest) return { status, json: problemJson(status, message) };
  const stack = error instanceof Error ? error.stack : String(error);
  log.error({ method, url, stack }, `a request failed unexpectedly: ${message}`);
  return { status, json: problemJson(status, 'an unexpected error; the log of this node says more') };
}

function understandError(error: unknown): { readonly status: number; readonly message: string } {
  if (error instanceof BadRequest) return { status: error.status, message: error.message };
  if (!(error instanceof Error)) return { status: 500, message: String(error) };
  // The client has left while its answer was sent.
  if ('code' in error && error.code === 'ERR_STREAM_PREMATURE_CLOSE')
    return { status: 400, message: error.message };
  const status = 'statusCode' in error && typeof error.statusCode === 'number' ? error.statusCode : 500;
  switch (status) {
    case 415:
      return { status, message: WANTS_JSON };
    default:
      return { status, message: error.message };
  }
}

/**
 * Answers 404 for an unknown path, and names the right method if only the method is wrong.
 *
 * @param methods maps each existing path to its HTTP method.
 * @param hint says what the caller of an unknown path has probably overlooked.
 */
export function answerNotFound(
  request: FastifyRequest,
  reply: FastifyReply,
  methods: Readonly<Record<string, string>>,
  hint?: string,
): FastifyReply {
  const path = request.url.replace(/\?.*$/, '');
  const method = methods[path === '/' ? path : path.replace(/\/$/, '')];
  if (method === undefined) {
    const missing = `there is no route ${path}`;
    return sendJson(reply.code(404), problemJson(404, hint === undefined ? missing : `${missing}: ${hint}`));
  }
  const message = `${path} takes ${method}, not ${request.method}`;
  return sendJson(reply.code(405).header('allow', method), problemJson(405, message));
}
