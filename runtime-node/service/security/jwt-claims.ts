/** The claims that a JWT needs, besides its issuer and times, to count as a login to this application (RFC 8725, 3.9 to 3.12). */

import type { JwtEntry, RequiredClaims } from './jwt-entry.js';

type Claims = Readonly<Record<string, unknown>>;

/**
 * The `typ` of logout and security event tokens. They need this check, because their issuer, audience and key are those of a
 * valid login.
 */
const EVENT_TYPE = /^(application\/)?(logout|secevent)\+jwt$/i;
const LOGOUT_EVENT = 'http://schemas.openid.net/event/backchannel-logout';

/**
 * Why a token may not log in; undefined if it may.
 *
 * @param type the token's header `typ`.
 */
export function problemWithClaims(entry: JwtEntry, type: unknown, claims: Claims): string | undefined {
  // Check the `events` claim too, because some issuers do not mark their logout tokens in `typ`.
  if (EVENT_TYPE.test(String(type)) || claimOf(claims['events'], LOGOUT_EVENT) !== undefined)
    return 'it is a logout token or another security event: send an access token';
  return (
    problemWithAudience(entry, claims) ??
    problemWithScopes(entry, claims) ??
    problemWithRequired(entry.requiredClaims ?? {}, claims, '')
  );
}

/**
 * Checks that the token is meant for this application. `client_id` counts only without `aud`, because the same client may get
 * tokens for other APIs.
 */
function problemWithAudience(
  { audience, clientId }: JwtEntry,
  { aud, client_id }: Claims,
): string | undefined {
  if (aud !== undefined)
    return hasOneOf(aud, audience ?? []) ? undefined : 'its claim "aud" does not match jwt.audience';
  if (clientId === undefined)
    return 'it has no claim "aud"; if its claim "client_id" names your application, set jwt.clientId';
  return typeof client_id === 'string' && hasOneOf(client_id, clientId)
    ? undefined
    : 'it has no claim "aud", and its claim "client_id" does not match jwt.clientId';
}

/** Entra calls the claim `scp`. Some issuers send a list. */
function problemWithScopes({ scopes = [] }: JwtEntry, { scope, scp }: Claims): string | undefined {
  const given = scope ?? scp;
  const granted = typeof given === 'string' ? given.split(' ') : given;
  const missing = scopes.find((one) => !hasOneOf(granted, one));
  return missing === undefined ? undefined : `it lacks the scope ${JSON.stringify(missing)} (jwt.scopes)`;
}

function problemWithRequired(required: RequiredClaims, claims: unknown, path: string): string | undefined {
  for (const [name, wanted] of Object.entries(required)) {
    const given = claimOf(claims, name);
    if (typeof wanted === 'object' && !Array.isArray(wanted)) {
      const problem = problemWithRequired(wanted as RequiredClaims, given, `${path}${name}.`);
      if (problem !== undefined) return problem;
    } else if (!hasOneOf(given, wanted))
      return `its claim ${JSON.stringify(path + name)} does not match jwt.requiredClaims`;
  }
  return undefined;
}

function claimOf(claims: unknown, name: string): unknown {
  const isObject = typeof claims === 'object' && claims !== null;
  return isObject && Object.hasOwn(claims, name) ? (claims as Claims)[name] : undefined;
}

/** Whether the two arguments have a value in common. Each is a value or a list of values. */
function hasOneOf(given: unknown, wanted: unknown): boolean {
  const values = [given].flat();
  return [wanted].flat().some((one) => values.includes(one));
}
