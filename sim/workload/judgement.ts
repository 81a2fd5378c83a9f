/** Calls a user's judge, and validates its result. */

import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { PropertyBroken } from '../world/state.js';
import type { Judgement } from './workload.js';

/**
 * Calls a user's judge and returns its verdict.
 *
 * @throws PropertyBroken when the judge throws, or returns no verdict. One that returns nothing may have lost its `return`.
 */
export function askJudge(what: string, call: () => Judgement | undefined): Judgement {
  const result = callAuthored(what, call);
  const { verdict, failure } = (result ?? {}) as Partial<Judgement>;
  if (
    verdict === 'invalid' ||
    verdict === 'unknown' ||
    (verdict === 'valid' && (failure ?? undefined) === undefined)
  )
    return result as Judgement;
  throw new PropertyBroken(
    AUTHORED,
    `${what} returns ${inWords(result)}, but must return { verdict: 'valid' }, or ` +
      "{ verdict: 'invalid', failure: { property, detail, atUs } }",
  );
}
