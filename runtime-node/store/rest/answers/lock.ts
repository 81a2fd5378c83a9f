/** From the outcome of a lock operation to the JSON of its answer. */

import type { Told } from '../../../../core/operations/command.js';
import { LockCode, type LockOutcome } from '../../../../core/operations/lock-command.js';
import type { RouteHint } from '../../service/backend.js';
import type { Answered } from '../../service/calls/operation.js';
import { bytesJson, reasonJson, retryJson, routeJson, timeJson } from './json.js';

type Answer = LockOutcome & Told;
type Write = (answer: Answer, route: RouteHint | undefined) => string;

/** The answer to acquiring, extending or releasing a lock. */
export const lockJson = lockAnswer(
  ({ code, fencingToken, grantedMs, isClaimed, reason }, route) =>
    `{"servedFrom":null,"type":${code},"fencingToken":${fencingToken},` +
    (grantedMs === undefined ? '' : `"grantedMs":${grantedMs},`) +
    (isClaimed === true ? '"isClaimed":true,' : '') +
    `"route":${routeJson(route)}${reasonJson(reason)}}`,
);

export const lockInfoJson = lockAnswer(
  ({ code, owner, expires, fencingToken, reason }, route) =>
    `{"servedFrom":null,"type":${code},"owner":${bytesJson(owner)},"expires":${timeJson(expires)},` +
    `"fencingToken":${fencingToken},"route":${routeJson(route)}${reasonJson(reason)}}`,
);

function lockAnswer(write: Write): (answered: Answered) => string {
  return ({ answer, route }) => {
    if (answer.family !== 'lock') throw new Error('a lock operation was not answered as one');
    if (answer.code === LockCode.mustRetry) return retryJson(answer.code, answer.reason);
    return write(answer, route);
  };
}
