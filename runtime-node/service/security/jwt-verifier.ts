/** Verifies JWTs with jose, and remembers the valid ones for a short time. jose is loaded with the first token. */

import type { JsonWebKey } from 'node:crypto';
import type * as Jose from 'jose';
import type { JWTPayload, JWTVerifyGetKey, JWTVerifyOptions } from 'jose';

import { writeValue } from '../../../core/data/tagged-json.js';
import { problemWithClaims } from './jwt-claims.js';
import type { JwtEntry } from './jwt-entry.js';
import type { JwtKeys } from './jwt-keys.js';
import { hashOfToken } from './tokens.js';

export type JwtVerdict =
  | ValidJwt
  | { readonly type: 'Invalid'; readonly reason: string }
  /** No known key fits, and the issuer could not be asked for new ones. */
  | { readonly type: 'Unknown'; readonly reason: string };

/** A JWT with a valid signature and claims. It may have expired since. */
export interface ValidJwt {
  readonly type: 'Valid';
  readonly subject: string;
  readonly claims: Readonly<Record<string, unknown>>;
  readonly expiresMs: number;
}

export interface JwtVerifier {
  /** Never rejects. */
  verify(token: string): JwtVerdict | Promise<JwtVerdict>;
  /** The keys in use. It is the same object until they change, and undefined while the issuer's keys are missing. */
  keys(): object | undefined;
}

/** The claims are stored with every message, so their size is limited. */
export const MAX_CLAIMS_BYTES: number = 4_096;
export const MAX_REMEMBERED: number = 2_000;
const MAX_SUBJECT_LENGTH = 256;
const DEFAULT_TOKEN_LENGTH = 8_192;
const REMEMBER_MS = 60_000;
/** The tolerance for `nbf`. `exp` is checked exactly, at each use. */
const CLOCK_TOLERANCE_S = 30;

type KeySet = readonly unknown[];

export function looksLikeJwt(token: string): boolean {
  return /^ey[\w-]+\.[\w-]+\.[\w-]*$/.test(token);
}

export function createJwtVerifier(entry: JwtEntry, keys: JwtKeys): JwtVerifier {
  const { maxTokenLength = DEFAULT_TOKEN_LENGTH } = entry;
  const source = keys.type === 'Url' ? keys.source : undefined;
  const currentKeys = (): KeySet | undefined => (keys.type === 'Url' ? keys.source.keys() : keys.keys);
  /** Verdicts by token hash. A verdict is valid as long as the keys that gave it are in use. */
  const remembered = new Map<
    string,
    { readonly verdict: ValidJwt; readonly set: KeySet; readonly until: number }
  >();
  const getters = new WeakMap<KeySet, readonly JWTVerifyGetKey[]>();
  const options: JWTVerifyOptions = {
    issuer: entry.issuer,
    algorithms: [...entry.algorithms],
    requiredClaims: ['sub', 'exp'],
    clockTolerance: CLOCK_TOLERANCE_S,
    ...(entry.type !== undefined && { typ: entry.type }),
  };

  function gettersOf(jose: typeof Jose, set: KeySet): readonly JWTVerifyGetKey[] {
    const found =
      getters.get(set) ??
      (keys.type === 'Plain'
        ? keys.keys.map((key) => () => key)
        : [jose.createLocalJWKSet({ keys: [...(set as readonly JsonWebKey[])] })]);
    getters.set(set, found);
    return found;
  }

  /** @throws the reason why the token is invalid with the keys that are known now. */
  async function verifyNow(jose: typeof Jose, token: string, hash: string): Promise<ValidJwt> {
    const set = currentKeys() ?? [];
    const { payload, protectedHeader } = await verifyWithAny(jose, token, gettersOf(jose, set), options);
    const problem = problemWithClaims(entry, protectedHeader.typ, payload);
    if (problem !== undefined) throw new Error(problem);
    const verdict = validOf(payload, entry);
    remembered.delete(hash);
    if (remembered.size === MAX_REMEMBERED) remembered.delete(remembered.keys().next().value as string);
    remembered.set(hash, { verdict, set, until: performance.now() + REMEMBER_MS });
    return verdict;
  }

  async function verifyAnew(token: string, hash: string): Promise<JwtVerdict> {
    const jose = await import('jose');
    let doubt: string | undefined;
    try {
      return await verifyNow(jose, token, hash).catch(async (error: unknown) => {
        if (source === undefined || !mayHaveNewKey(jose, token, error)) throw error;
        if (jose.decodeJwt(token).iss !== entry.issuer) throw new Error('unexpected "iss" claim value');
        doubt = await source.lookFor(hash);
        return verifyNow(jose, token, hash);
      });
    } catch (error) {
      return doubt !== undefined && mayHaveNewKey(jose, token, error)
        ? { type: 'Unknown', reason: doubt }
        : { type: 'Invalid', reason: (error as Error).message };
    }
  }

  return {
    keys: currentKeys,
    verify(token) {
      if (token.length > maxTokenLength) {
        const reason = `it has more than ${maxTokenLength} characters: raise jwt.maxTokenLength, or have the issuer send fewer claims`;
        return { type: 'Invalid', reason };
      }
      const hash = hashOfToken(token);
      const known = remembered.get(hash);
      const isCurrent = known !== undefined && known.set === currentKeys() && performance.now() < known.until;
      return isCurrent ? known.verdict : verifyAnew(token, hash);
    },
  };
}

async function verifyWithAny(
  jose: typeof Jose,
  token: string,
  getters: readonly JWTVerifyGetKey[],
  options: JWTVerifyOptions,
): Promise<Jose.JWTVerifyResult> {
  const candidates = [...getters];
  let failure: unknown;
  for (const getKey of candidates) {
    try {
      return await jose.jwtVerify(token, getKey, options);
    } catch (error) {
      // An error about a claim means that the signature was valid.
      if (error instanceof Error && 'claim' in error) throw error;
      if (error instanceof jose.errors.JWKSMultipleMatchingKeys)
        for await (const key of error) candidates.push(() => key);
      failure = error;
    }
  }
  throw failure;
}

/**
 * Whether verification may have failed because the issuer has a new key. For a token without `kid`, the only sign is a bad
 * signature.
 */
function mayHaveNewKey(
  { errors, decodeProtectedHeader }: typeof Jose,
  token: string,
  error: unknown,
): boolean {
  if (error instanceof errors.JWKSNoMatchingKey) return true;
  return (
    error instanceof errors.JWSSignatureVerificationFailed && decodeProtectedHeader(token).kid === undefined
  );
}

function validOf(payload: JWTPayload, { claims: wanted }: JwtEntry): ValidJwt {
  const { sub: subject, exp = 0 } = payload;
  if (
    typeof subject !== 'string' ||
    subject === '' ||
    subject.length > MAX_SUBJECT_LENGTH ||
    !subject.isWellFormed()
  )
    throw new Error(`the claim "sub" must be a text of 1 to ${MAX_SUBJECT_LENGTH} characters`);
  const claims = Object.fromEntries(Object.entries(payload).filter(([name]) => wanted.includes(name)));
  const bytes = Buffer.byteLength(writeValue({ claims }, 'its'));
  if (bytes > MAX_CLAIMS_BYTES)
    throw new Error(
      `its claims have ${bytes} bytes, and ${MAX_CLAIMS_BYTES} are allowed; list fewer in jwt.claims`,
    );
  return { type: 'Valid', subject, claims, expiresMs: exp * 1_000 };
}
