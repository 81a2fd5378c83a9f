/**
 * Judges the listings that real clients have got. Their keys are only added and never removed. So a listing must have each key of
 * its scope that was acknowledged before it began, and may have only those that were sent before it ended.
 */

import { callsOf, NO_EFFECT, TOO_MANY, type CallOf, type History, type Listing } from './calls.js';

export interface WrongListing {
  readonly property: string;
  readonly detail: string;
}

/** The first listing that is wrong; undefined if all are right. */
export function wrongListing(history: History): WrongListing | undefined {
  const stocked = callsOf(history, 'stock').filter(({ output }) => output !== NO_EFFECT);
  return callsOf(history, 'listing')
    .map((listing) => judgeListing(listing, stocked))
    .find((wrong) => wrong !== undefined);
}

function judgeListing(
  { client, input, output, invokedAt, answeredAt = Infinity }: CallOf<'listing'>,
  stocked: readonly CallOf<'stock'>[],
): WrongListing | undefined {
  if (output === undefined || output === NO_EFFECT) return undefined;
  const keysOf = (calls: readonly CallOf<'stock'>[]): readonly string[] =>
    calls.flatMap((call) => call.input).filter((key) => isInScope(key, input.of));
  const certain = keysOf(stocked.filter((call) => (call.answeredAt ?? Infinity) < invokedAt));
  const possible = keysOf(stocked.filter((call) => call.invokedAt <= answeredAt));
  const wrong = (property: string, what: string): WrongListing => ({
    property,
    detail: `${input.by} of ${JSON.stringify(input.of)} at ${client} ${what}`,
  });
  if (output === TOO_MANY)
    return possible.length > (input.rowsThatFit ?? Infinity)
      ? undefined
      : wrong('a listing that fits is given', `is refused, but has at most ${possible.length} keys`);
  const foreign = output.find((key, place) => !possible.includes(key) || output.indexOf(key) < place);
  if (foreign !== undefined)
    return wrong('a listing has only its own keys', `has the surplus key ${foreign}`);
  const missing = certain.find((key) => !output.includes(key));
  return missing === undefined
    ? undefined
    : wrong('a listing is whole', `has ${output.length} keys and no error, but lacks ${missing}`);
}

function isInScope(key: string, scope: Listing['of']): boolean {
  return 'prefix' in scope
    ? key.startsWith(scope.prefix)
    : key.slice(0, key.lastIndexOf('/')) === scope.bucket;
}
