/** Calls a user's judge, and validates its result. */

import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { PropertyBroken } from '../world/state.js';
import type { Judgement } from './workload.js';

/**
 * Calls a user's judge and returns its verdict. Undefined if the judge returns nothing, as one that only asserts does; the run
 * then passes with a warning.
 *
 * @throws PropertyBroken when the judge throws, or returns anything else.
 */
export function askJudge(what: string, call: () => Judgement | undefined): Judgement | undefined {
  const result = callAuthored(what, call) ?? undefined;
  if (result === undefined) return undefined;
  const { verdict, failure } = result as Partial<Judgement>;
  if (
    verdict === 'invalid' ||
    verdict === 'unknown' ||
    (verdict === 'valid' && (failure ?? undefined) === undefined)
  )
    return result;
  throw new PropertyBroken(
    AUTHORED,
    `${what} returns ${inWords(result)}, but must return { verdict: 'valid' }, or ` +
      "{ verdict: 'invalid', failure: { property, detail, atUs } }",
  );
}

export function warningOfSilence(what: string): string {
  return `${what} returned nothing, which counts as valid. Let it return { verdict: 'valid' }`;
}
