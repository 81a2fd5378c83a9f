/** The keys that sign JWTs, from the file or the URL that the access file names. */

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  X509Certificate,
  type JsonWebKey,
  type KeyObject,
} from 'node:crypto';

import { parseJsonFile } from '../../../core/data/json-file.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { secretsIn } from '../../adapter/support/secret-file.js';
import { fail } from './access-json.js';
import { createJwksSource, type JwksSource } from './jwks-source.js';
import type { JwtEntry } from './jwt-entry.js';

/** `digest` changes with the keys of a file. */
export type JwtKeys = { readonly digest: string } & (
  | { readonly type: 'Url'; readonly source: JwksSource }
  | { readonly type: 'Jwks'; readonly keys: readonly JsonWebKey[] }
  | { readonly type: 'Plain'; readonly keys: readonly (KeyObject | Uint8Array)[] }
);

const MIN_SECRET_LENGTH = 32;
/** The library jose refuses shorter RSA keys. */
const MIN_RSA_BITS = 2_048;
const ALGORITHM_OF_CURVE: Readonly<Record<string, string>> = {
  prime256v1: 'ES256',
  secp384r1: 'ES384',
  secp521r1: 'ES512',
};
const PEM = /-----BEGIN ([A-Z\d ]+)-----([^]*?)-----END [A-Z\d ]+-----/g;
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/;
const NEEDS_KEYS = 'jwt.keyFile must have public keys or certificates in PEM or base64, or a JWKS';
const IS_PRIVATE = 'jwt.keyFile has a private key or a secret: give the nodes only public keys';

/**
 * Loads the keys that verify JWTs.
 *
 * @param known the key source in use. It is reused if its URL has not changed.
 * @throws BadAccessFile, or what `read` throws.
 */
export function loadJwtKeys(
  { jwksUrl = '', keyFile, secretFile, algorithms }: JwtEntry,
  read: (path: string, field: string) => Buffer,
  known: JwksSource | undefined,
): JwtKeys {
  const path = keyFile ?? secretFile;
  if (path === undefined)
    return { type: 'Url', source: known?.url === jwksUrl ? known : createJwksSource(jwksUrl), digest: '' };
  const text = decodeText(read(path, keyFile === undefined ? 'jwt.secretFile' : 'jwt.keyFile'));
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 24);
  if (keyFile === undefined) return { type: 'Plain', keys: secretsOf(text), digest };
  if (text.trimStart().startsWith('{')) {
    const keys = jwksOf(text);
    const fitting = keys.flatMap((key) =>
      algorithmsOf(createPublicKey({ key, format: 'jwk' })).filter(
        (name) => (key['alg'] ?? name) === name && (key['use'] ?? 'sig') === 'sig',
      ),
    );
    requireOneOf(algorithms, fitting);
    return { type: 'Jwks', keys, digest };
  }
  const keys = publicKeysOf(text);
  requireOneOf(algorithms, keys.flatMap(algorithmsOf));
  return { type: 'Plain', keys, digest };
}

/**
 * Parses public keys leniently. People copy them from YAML, environment variables and web pages, so they may be indented,
 * escaped, or lack their BEGIN and END lines.
 */
function publicKeysOf(text: string): readonly KeyObject[] {
  if (text.includes('PRIVATE KEY-----')) fail(IS_PRIVATE);
  const joined = (lines: string): string => lines.replace(/\\[rn]|[\s"']/g, '');
  const blocks = [...text.matchAll(PEM)].map(([, label, body = '']) => {
    const lines = joined(body).replace(/.{1,64}/g, '$&\n');
    return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
  });
  if (blocks.length > 0) return blocks.map((pem) => orNoKey(() => createPublicKey(pem)));
  if (text.includes('-----BEGIN '))
    fail('jwt.keyFile has a line "-----BEGIN" without its "-----END": copy the whole key');
  const key = Buffer.from(BASE64.test(joined(text)) ? joined(text) : '', 'base64');
  const asPrivate = (['pkcs8', 'pkcs1', 'sec1'] as const).map(
    (type) => () => createPrivateKey({ key, format: 'der', type }),
  );
  if (firstOf(asPrivate) !== undefined) fail(IS_PRIVATE);
  const found = firstOf([
    () => createPublicKey({ key, format: 'der', type: 'spki' }),
    () => createPublicKey({ key, format: 'der', type: 'pkcs1' }),
    () => new X509Certificate(key).publicKey,
  ]);
  return found === undefined ? fail(`${NEEDS_KEYS}; for a secret, use secretFile`) : [found];
}

function firstOf(readers: readonly (() => KeyObject)[]): KeyObject | undefined {
  for (const read of readers) {
    try {
      return read();
    } catch {
      // The key has another format.
    }
  }
  return undefined;
}

function algorithmsOf({
  asymmetricKeyType: type,
  asymmetricKeyDetails: details,
}: KeyObject): readonly string[] {
  if (type === 'ed25519') return ['EdDSA', 'Ed25519'];
  if (type === 'ec') return [ALGORITHM_OF_CURVE[details?.namedCurve ?? ''] ?? []].flat();
  const isRsa = type?.startsWith('rsa') === true && (details?.modulusLength ?? 0) >= MIN_RSA_BITS;
  return isRsa ? ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'] : [];
}

function requireOneOf(allowed: readonly string[], fitting: readonly string[]): void {
  if (allowed.some((name) => fitting.includes(name))) return;
  fail(
    fitting.length === 0
      ? `jwt.keyFile has no key for signatures: use RSA with ${MIN_RSA_BITS} bits or more, P-256, P-384, P-521 or Ed25519`
      : `the keys of jwt.keyFile are for ${[...new Set(fitting)].join(', ')}, but jwt.algorithms has only ${allowed.join(', ')}: correct one of them`,
  );
}

function secretsOf(text: string): readonly Uint8Array[] {
  if (text.includes('-----BEGIN ') || text.trimStart().startsWith('{'))
    fail('jwt.secretFile has a key in PEM or JSON: name it as keyFile');
  const lines = secretsIn(text).secrets.map((secret) => secret.text);
  const areLong = lines.every((line) => Buffer.byteLength(line) >= MIN_SECRET_LENGTH);
  // The issuer may use a wrapped secret with or without its line breaks, so both forms are accepted.
  const secrets = [
    ...(areLong ? lines : []),
    ...(isWrapped(lines) ? [lines.join(''), lines.join('\n')] : []),
  ];
  if (secrets.length > 0) return secrets.map((secret) => Buffer.from(secret));
  return fail(
    `jwt.secretFile needs secrets of ${MIN_SECRET_LENGTH} characters or more, one on each line: \`openssl rand -hex 32\` makes one`,
  );
}

/** Whether the lines are one base64 secret, wrapped. `openssl rand -base64` wraps after 64 characters, and `base64` after 76. */
function isWrapped(lines: readonly string[]): boolean {
  const whole = lines.join('');
  const isFull = (line: string): boolean => [64, 76].includes(line.length) && /[^\da-f]/i.test(line);
  return lines.length > 1 && lines.slice(0, -1).every(isFull) && whole.length % 4 === 0 && BASE64.test(whole);
}

function jwksOf(text: string): readonly JsonWebKey[] {
  const keys = orNoKey(() => {
    const json = parseJsonFile(text) as JsonWebKey & { readonly keys?: readonly JsonWebKey[] };
    const found = [...(json.keys ?? [json])];
    if (found.length === 0) throw new Error('"keys" is empty');
    for (const key of found) if (key.k === undefined) createPublicKey({ key, format: 'jwk' });
    return found;
  });
  return keys.some(({ d, k }) => d !== undefined || k !== undefined) ? fail(IS_PRIVATE) : keys;
}

function orNoKey<Keys>(parse: () => Keys): Keys {
  try {
    return parse();
  } catch (error) {
    return fail(`${NEEDS_KEYS}; one of them is damaged (${(error as Error).message})`);
  }
}
