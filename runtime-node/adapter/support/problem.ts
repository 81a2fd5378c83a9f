/** Error answers for requests that cannot be understood: a status, a short name for programs and a sentence for people. */

/** Thrown while a request is read; the API answers with its status. */
export class BadRequest extends Error {
  override readonly name = 'BadRequest';
  readonly status: number;

  constructor(message: string, status = 400) {
    super(message);
    this.status = status;
  }
}

/** A request that an overloaded node has not executed. */
export class Overloaded extends BadRequest {
  readonly retryAfterMs: number;

  constructor(
    { reason, retryAfterMs }: { readonly reason: string; readonly retryAfterMs: number },
    status: number,
  ) {
    super(reason, status);
    this.retryAfterMs = retryAfterMs;
  }
}

/** The short name of each HTTP status. */
export const ERROR_NAMES = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  408: 'RequestTimeout',
  409: 'Conflict',
  410: 'Gone',
  413: 'BodyTooLarge',
  415: 'UnsupportedMediaType',
  421: 'Misdirected',
  422: 'HandlerFailed',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'NotReady',
} as const;

export function problemJson(status: number, message: string, retryAfterMs?: number): string {
  return JSON.stringify({
    error: (ERROR_NAMES as Readonly<Record<number, string>>)[status] ?? 'Error',
    message,
    retryAfterMs,
  });
}
