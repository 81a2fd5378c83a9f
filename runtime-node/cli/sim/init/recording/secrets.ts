/**
 * Removes a private secret from recorded requests, together with the tokens that it has signed. Such a token would also be valid
 * wherever that secret is in use.
 */

import { createHash, createHmac } from 'node:crypto';
import type { Line } from '../../../../simulator/requests/format.js';
import { isRecord } from '../../../../simulator/requests/text.js';

const JWT = /\b(eyJ[\w-]+\.[\w-]+)\.([\w-]{43,86})(?![\w-])/g;
/** A signed cookie: its value, a dot, and an HMAC with SHA-256 in base64, which may be escaped for a URL. */
const COOKIE = /(?<![\w-])((?:3A)?)([\w-]+)\.((?:[\w+/-]|%2[BF]){43})/g;
const BASIC = /(?<=\bBasic )[\w+/]+=*/g;
const HASHES: Readonly<Record<number, string>> = { 43: 'sha256', 64: 'sha384', 86: 'sha512' };
/** The minimum length of a secret that is searched for in the recorded data. A shorter string could match by chance. */
const MIN_LITERAL_LENGTH = 8;

/** A test value for a secret. It has 32 characters, which many services require. Two secrets get different ones. */
export function testValueFor(name: string): string {
  return `only-for-this-test-${createHash('sha256').update(name).digest('hex').slice(0, 13)}`;
}

/**
 * Replaces the secret, and signs its tokens again with the replacement. Undefined if the lines have neither the secret nor
 * anything that it has signed.
 */
export function replaceSecret(
  lines: readonly Line[],
  secret: string,
  replacement: string,
): readonly Line[] | undefined {
  const literal = (text: string): string =>
    secret.length < MIN_LITERAL_LENGTH
      ? text
      : [secret, JSON.stringify(secret).slice(1, -1), encodeURIComponent(secret.toWellFormed())].reduce(
          (all, form) => all.replaceAll(form, replacement),
          text,
        );
  const sign = (key: string, hash: string, data: string, encoding: 'base64' | 'base64url'): string =>
    createHmac(hash, key).update(data).digest(encoding).replace(/=+$/, '');
  const replace = (text: string): string =>
    literal(text)
      .replace(JWT, (token, data: string, signature: string) => {
        const hash = HASHES[signature.length];
        return hash !== undefined && sign(secret, hash, data, 'base64url') === signature
          ? `${data}.${sign(replacement, hash, data, 'base64url')}`
          : token;
      })
      .replace(COOKIE, (cookie, mark: string, data: string, signature: string) => {
        if (sign(secret, 'sha256', data, 'base64') === decodeURIComponent(signature))
          return `${mark}${data}.${encodeURIComponent(sign(replacement, 'sha256', data, 'base64'))}`;
        return sign(secret, 'sha256', data, 'base64url') === signature
          ? `${mark}${data}.${sign(replacement, 'sha256', data, 'base64url')}`
          : cookie;
      })
      .replace(BASIC, (encoded) => {
        const login = Buffer.from(encoded, 'base64').toString();
        return literal(login) === login ? encoded : Buffer.from(literal(login)).toString('base64');
      });
  let isFound = false;
  const within = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(within);
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, within(each)]));
    const replaced = typeof value === 'string' ? replace(value) : value;
    isFound ||= replaced !== value;
    return replaced;
  };
  const replaced = within(lines) as readonly Line[];
  return isFound ? replaced : undefined;
}
