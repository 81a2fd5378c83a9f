/** The field `jwt` of the access file: which issuer's JWTs a node accepts, and what their bearers may do. */

import { MAX_TOKEN_LENGTH } from '../../adapter/support/token-text.js';
import { fail, fieldsOf, objectOf, textsOf } from './access-json.js';
import { isLoopback } from './exposure.js';

/**
 * The field `jwt` of the access file. It has exactly one of `jwksUrl`, `keyFile` and `secretFile`. Paths are relative to the
 * folder of the access file.
 */
export interface JwtEntry {
  readonly issuer: string;
  /** At least one of these two is given. `clientId` is for tokens without `aud`. */
  readonly audience?: string | readonly string[];
  readonly clientId?: string | readonly string[];
  /** The header `typ`. */
  readonly type?: string;
  readonly scopes?: readonly string[];
  readonly requiredClaims?: RequiredClaims;
  readonly maxTokenLength?: number;
  readonly algorithms: readonly string[];
  readonly jwksUrl?: string;
  /** How long the keys of `jwksUrl` stay in use after they were last fetched. */
  readonly keepKeysMs?: number;
  /** A public key or a certificate in PEM, or a JWK or JWKS. */
  readonly keyFile?: string;
  readonly secretFile?: string;
  /** The roles of every caller with such a JWT. */
  readonly roles: readonly string[];
  /** The names of the claims that are passed to entities, and stored with each message. It may be empty. */
  readonly claims: readonly string[];
}

type ClaimValue = string | number | boolean;

/** For each claim name: the required value, a list of allowed values, or the requirements for its nested claims. */
export interface RequiredClaims {
  readonly [name: string]: ClaimValue | readonly ClaimValue[] | RequiredClaims;
}

const MIN_KEEP_KEYS_MS = 20_000;
const MAX_KEEP_KEYS_MS = 30 * 86_400_000;
const MIN_TOKEN_LIMIT = 256;
const SOURCES = ['jwksUrl', 'keyFile', 'secretFile'] as const;
const WITH_SECRET = ['HS256', 'HS384', 'HS512'];
const WITH_KEY = 'RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA Ed25519'.split(' ');

/** @throws BadAccessFile */
export function readJwtEntry(
  value: unknown,
  readRoles: (value: unknown, where: string) => readonly string[],
): JwtEntry {
  const fields = fieldsOf(value, 'jwt', [
    ...['issuer', 'audience', 'clientId', 'type', 'scopes', 'requiredClaims', 'maxTokenLength'],
    ...['algorithms', ...SOURCES, 'keepKeysMs', 'roles', 'claims'],
  ]);
  const has = (name: string): boolean => fields[name] !== undefined;
  const text = (name: string, meaning: string): string => {
    const given = fields[name];
    return typeof given === 'string' && given !== '' ? given : fail(`jwt.${name} must be a text: ${meaning}`);
  };
  const choice = (name: string, meaning: string): string | readonly string[] => {
    const given = fields[name];
    const isList = Array.isArray(given) && given.length > 0 && !given.includes('');
    return isList ? textsOf(given, `jwt.${name}`) : text(name, `${meaning}. A list of texts is allowed too`);
  };
  const count = (name: string, least: number, most: number): number => {
    const given = fields[name];
    const isRight = typeof given === 'number' && Number.isInteger(given) && given >= least && given <= most;
    return isRight ? given : fail(`jwt.${name} must be a whole number from ${least} to ${most}`);
  };
  const [source, ...others] = SOURCES.filter(has);
  if (source === undefined || others.length > 0) fail(`jwt needs exactly one of ${SOURCES.join(', ')}`);
  const place = text(source, source === 'jwksUrl' ? 'a URL' : 'the path of a file');
  if (source === 'jwksUrl' && !isSafeUrl(place))
    fail('jwt.jwksUrl must be a URL with https (or http on loopback), without a user or password');
  if (has('keepKeysMs') && source !== 'jwksUrl') fail('jwt.keepKeysMs is only for jwksUrl: remove it');
  // If both kinds of algorithm were allowed, a public key could be used as an HMAC secret.
  const known = source === 'secretFile' ? WITH_SECRET : WITH_KEY;
  const algorithms = textsOf(fields['algorithms'], 'jwt.algorithms');
  if (algorithms.length === 0 || !algorithms.every((name) => known.includes(name)))
    fail(`with ${source}, jwt.algorithms must list some of ${known.join(', ')}`);
  const roles = readRoles(fields['roles'], 'jwt.roles');
  if (roles.length === 0) fail('jwt.roles must name a role, or these callers may do nothing');
  // A default of all claims would store private data, and a default of none would change what `authorize` decides.
  if (!has('claims'))
    fail(
      'jwt.claims is missing. List the claims that your code reads from `caller.claims`, such as "claims": ["email"], ' +
        'or add "claims": [] for none. They are stored with each message',
    );
  return {
    issuer: text('issuer', 'the claim "iss" of the tokens'),
    ...((has('audience') || !has('clientId')) && {
      audience: choice('audience', 'the claim "aud" of the tokens (if they have none, give jwt.clientId)'),
    }),
    ...(has('clientId') && { clientId: choice('clientId', 'the claim "client_id" of the tokens') }),
    ...(has('type') && { type: text('type', 'the header "typ" of the tokens, such as "at+jwt"') }),
    ...(has('scopes') && { scopes: readScopes(fields['scopes']) }),
    ...(has('requiredClaims') && {
      requiredClaims: readRequired(fields['requiredClaims'], 'jwt.requiredClaims'),
    }),
    ...(has('maxTokenLength') && {
      maxTokenLength: count('maxTokenLength', MIN_TOKEN_LIMIT, MAX_TOKEN_LENGTH),
    }),
    algorithms,
    [source]: place,
    ...(has('keepKeysMs') && { keepKeysMs: count('keepKeysMs', MIN_KEEP_KEYS_MS, MAX_KEEP_KEYS_MS) }),
    roles,
    claims: textsOf(fields['claims'], 'jwt.claims'),
  };
}

function readScopes(value: unknown): readonly string[] {
  const scopes = textsOf(value, 'jwt.scopes');
  return scopes.every((scope) => /^\S+$/.test(scope))
    ? scopes
    : fail('jwt.scopes must list each scope by itself, such as ["notes.read", "notes.write"]');
}

function readRequired(value: unknown, where: string): RequiredClaims {
  const isValue = (one: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof one);
  const claims = objectOf(value, where);
  if (Object.keys(claims).length === 0) fail(`${where} is empty: name a claim, or remove it`);
  for (const [name, wanted] of Object.entries(claims)) {
    const choices = [wanted].flat();
    if (typeof wanted === 'object' && wanted !== null && !Array.isArray(wanted))
      readRequired(wanted, `${where}.${name}`);
    else if (choices.length === 0 || !choices.every(isValue))
      fail(`${where}.${name} must be a text, a number or a boolean, a list of these, or an object`);
  }
  return claims as RequiredClaims;
}

function isSafeUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname, username, password } = new URL(text);
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  const isPrivate = protocol === 'https:' || (protocol === 'http:' && isLoopback({ host, port: 0 }));
  return isPrivate && username + password === '';
}
