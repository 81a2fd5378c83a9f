/** From the outcome of a key/value operation to the JSON of its answer. */

import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import type { Json } from '../../../service/http/json-pieces.js';
import type { RouteHint } from '../../service/backend.js';
import type { Answered } from '../../service/calls/operation.js';
import type { SessionedAnswer } from '../../service/calls/session.js';
import { reasonJson, retryJson, routeJson, timeJson } from './json.js';
import { joinJson, valueJson } from './parts.js';

type Write = (answer: SessionedAnswer, route: RouteHint | undefined) => Json;

/** The answer to a set, an extend or a delete. */
export const writeJson = keyValueJson(
  ({ code, revision, lastModified, reason }, route) =>
    `{"servedFrom":null,"type":${code},"revision":${revision},` +
    `"lastModified":${timeJson(lastModified)},"route":${routeJson(route)}${reasonJson(reason)}}`,
);

/** The answer to a get. */
export const getJson = keyValueJson(({ code, revision, value, expires, lastModified, reason }, route) =>
  joinJson(
    `{"servedFrom":null,"type":${code},"value":`,
    valueJson(value),
    `,"revision":${revision},"expires":${timeJson(expires)},"lastModified":${timeJson(lastModified)},` +
      `"route":${routeJson(route)}${reasonJson(reason)}}`,
  ),
);

/** The answer to an exists. */
export const existsJson = keyValueJson(
  ({ code, revision, expires, lastModified, reason }, route) =>
    `{"servedFrom":null,"type":${code},"revision":${revision},"expires":${timeJson(expires)},` +
    `"lastModified":${timeJson(lastModified)},"route":${routeJson(route)}${reasonJson(reason)}}`,
);

function keyValueJson(write: Write): (answered: Answered) => Json {
  return ({ answer, route }) => {
    if (answer.family !== undefined)
      throw new Error(`a key/value operation was answered as a ${answer.family}`);
    if (answer.code === KeyValueCode.mustRetry) return retryJson(answer.code, answer.reason);
    return write(answer, route);
  };
}
