/** The REST route of any request of the client. */

import type { AnswerTo, ClientRequest } from './port.js';
import type { Fields } from '../../service/client/json-body.js';
import { sessionRoute } from './rest-session.js';
import { operationRoute, type AnyRoute } from './rest.js';

export interface Route<A extends ClientRequest> {
  readonly path: string;
  /** Undefined for a GET request. */
  readonly body: Fields | undefined;
  readonly read: (fields: Fields) => AnswerTo<A>;
}

export function routeOf<A extends ClientRequest>(ask: A): Route<A> {
  // The cast is safe, because each type of request has the reader for its own answer. The compiler cannot infer that for a
  // generic `A`.
  return anyRoute(ask) as unknown as Route<A>;
}

function anyRoute(ask: ClientRequest): AnyRoute {
  switch (ask.type) {
    case 'Begin':
    case 'InSession':
    case 'LockInTransaction':
    case 'UnlockInTransaction':
    case 'Commit':
    case 'Rollback':
    case 'RunScript':
      return sessionRoute(ask);
    default:
      return operationRoute(ask);
  }
}
