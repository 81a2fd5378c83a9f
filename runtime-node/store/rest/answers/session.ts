/** From the answers about sessions, their locks and scripts to JSON. */

import { COMMIT_REFUSALS } from '../../../../core/machine/commit-refusal.js';
import type { Entry as ScriptEntry } from '../../../../core/script/effects.js';
import type { RunAnswer, SessionAnswer } from '../../../../core/transactions/calls.js';
import type { Json } from '../../../service/http/json-pieces.js';
import type { KeyLockAnswer } from '../../service/calls/key-lock.js';
import { reasonJson, timeJson } from './json.js';
import { getJson } from './key-value.js';
import { joinJson, listJson, valueJson } from './parts.js';

export function startJson({ code, id, reason }: SessionAnswer): string {
  return `{"servedFrom":null,"type":${code},"transactionId":${timeJson(id)}${reasonJson(reason)}}`;
}

export function commitJson({
  code,
  anchorKey,
  refusal = 'none',
  reason,
  commitTimestamp,
}: SessionAnswer): string {
  return (
    `{"servedFrom":null,"type":${code},"recordAnchorKey":${JSON.stringify(anchorKey ?? null)},` +
    `"refusal":${COMMIT_REFUSALS.indexOf(refusal)},"reason":${JSON.stringify(reason ?? null)},` +
    `"commitTimestamp":${timeJson(commitTimestamp)}}`
  );
}

export function rollbackJson({ code, anchorKey, reason }: SessionAnswer): string {
  const anchor = JSON.stringify(anchorKey ?? null);
  return `{"servedFrom":null,"type":${code},"recordAnchorKey":${anchor}${reasonJson(reason)}}`;
}

/** The answer to taking or releasing a lock in a session. */
export function sessionLockJson({ code, holder, reason }: SessionAnswer): string {
  return `{"servedFrom":null,"type":${code},"holderTransactionId":${timeJson(holder)}${reasonJson(reason)}}`;
}

export function keyLockJson(answer: KeyLockAnswer): Json {
  const json = sessionLockJson(answer);
  return answer.read === undefined
    ? json
    : joinJson(json.slice(0, -1), ',"read":', getJson(answer.read), '}');
}

/** The answer to a script. The first entry is repeated at the top level, for clients that know only the older format with one value. */
export function runJson({ code, entries, reason }: RunAnswer): Json {
  const [first = NO_ENTRY] = entries;
  return joinJson(
    `{"servedFrom":null,"type":${code},"value":`,
    valueJson(first.value ?? null),
    `,"revision":${first.revision},"expires":${timeJson(first.expires)},` +
      `"reason":${JSON.stringify(reason ?? null)},"values":[`,
    listJson(entries, entryJson),
    ']}',
  );
}

const NO_ENTRY: ScriptEntry = { revision: 0 };

function entryJson({ key, value, revision, expires, lastModified }: ScriptEntry): Json {
  return joinJson(
    `{"key":${JSON.stringify(key ?? null)},"value":`,
    valueJson(value ?? null),
    `,"revision":${revision},"expires":${timeJson(expires)},"lastModified":${timeJson(lastModified)}}`,
  );
}
