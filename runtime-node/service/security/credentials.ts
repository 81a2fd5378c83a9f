/** Authentication: from the token or certificate of a request to its user. */

import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

import { ANONYMOUS } from './access-file.js';
import type { AccessRules, User } from './access-rules.js';
import { shownOn, type Shown } from '../../adapter/tls/certificates.js';
import { looksLikeJwt, type JwtVerdict } from './jwt-verifier.js';
import { hashOfToken } from './tokens.js';

export type Credential =
  | { readonly type: 'Token'; readonly hash: string }
  | JwtCredential
  | { readonly type: 'Certificate'; readonly shown: Shown }
  | { readonly type: 'None' }
  | { readonly type: 'Unreadable' };

/** A JWT. The gate verifies it, and does so again when the rules or the issuer's keys change. */
export interface JwtCredential {
  readonly type: 'Jwt';
  readonly token: string;
  verdict: JwtVerdict;
}

/** Kahuna's clients send this when they were given no token. */
const NO_TOKEN = 'xxx';
export const HOW_TO_AUTHENTICATE =
  'send a token (header "Authorization: Bearer TOKEN", --token-file, or the client option token) or a client certificate';

/**
 * Finds the credential of a request. A token takes precedence over a certificate. Browsers send the token as the password of
 * basic authentication.
 *
 * @param socket undefined if the port asks for no certificates.
 */
export function credentialOf(
  authorization: string | undefined,
  socket: Socket | undefined,
  rules: AccessRules,
): Credential {
  if (authorization !== undefined) {
    const [, scheme, value = ''] = /^(bearer|basic) +(\S+) *$/i.exec(authorization) ?? [];
    if (scheme === undefined) return { type: 'Unreadable' };
    const isBasic = scheme.toLowerCase() === 'basic';
    const token = isBasic
      ? Buffer.from(value, 'base64')
          .toString()
          .replace(/^[^:]*:/, '')
      : value;
    const hash = hashOfToken(token);
    if (looksLikeJwt(token) && !rules.tokens.has(hash))
      return { type: 'Jwt', token, verdict: { type: 'Invalid', reason: 'it is not verified' } };
    if (token !== NO_TOKEN) return { type: 'Token', hash };
  }
  const shown = socket && shownOn(socket as TLSSocket);
  return shown === undefined ? { type: 'None' } : { type: 'Certificate', shown };
}

/** @returns the user, or the reason why the credential is not valid now. */
export function authenticate(
  credential: Credential,
  rules: AccessRules,
  authorities: readonly X509Certificate[],
  now: number,
): User | string {
  switch (credential.type) {
    case 'None':
      return rules.users.get(ANONYMOUS) ?? `this node needs credentials: ${HOW_TO_AUTHENTICATE}`;
    case 'Unreadable':
      return 'the header Authorization must be "Bearer TOKEN"';
    case 'Token': {
      const token = rules.tokens.get(credential.hash);
      if (token === undefined)
        return 'the token is not known: check that it is complete, and that the access file of this node has it';
      if (token.revoked !== undefined)
        return `the token ${token.id} was revoked on ${token.revoked}: ask for a new one`;
      return now < token.expiresMs
        ? token.user
        : `the token ${token.id} expired on ${token.expires}: ask for a new one`;
    }
    case 'Jwt':
      return userOfJwt(credential.verdict, rules, now);
    case 'Certificate': {
      const { serial, commonName, nodes, whyInvalid } = credential.shown;
      const why = whyInvalid(authorities, now);
      if (why !== undefined) return `the client certificate ${why}`;
      if (nodes.length > 0)
        return `the certificate is that of node ${nodes.join(', ')}: use one that was made for a client`;
      if (rules.revokedCertificates.has(serial))
        return `the client certificate ${serial} was revoked: ask for a new one`;
      if (commonName === undefined) return 'the client certificate needs one common name, which is the user';
      return (
        rules.users.get(commonName) ??
        `the client certificate names the user ${JSON.stringify(commonName)}, who is not in the access file: \`wavetank access user\` adds one`
      );
    }
  }
}

function userOfJwt(verdict: JwtVerdict, { jwt, users }: AccessRules, now: number): User | string {
  if (jwt === undefined) return 'this node accepts no JWTs: its access file needs the field "jwt"';
  if (verdict.type !== 'Valid') return `the JWT is refused: ${verdict.reason}`;
  const { subject: name, claims, expiresMs } = verdict;
  if (now >= expiresMs) return 'the JWT has expired: ask its issuer for a new one';
  // Entities identify users by name only, so a JWT's subject must not equal a name in the access file.
  if (name === ANONYMOUS || users.has(name))
    return `the JWT is refused: its subject ${JSON.stringify(name)} is a name of the access file; rename that user`;
  const { roles, permissions, grants } = jwt;
  return { name, id: `jwt:${hashOfToken(name).slice(0, 32)}`, claims, roles, permissions, grants };
}

/** Describes a credential for the audit log. A revoked or expired token is still shown with its user. */
export function describeCredential(
  credential: Credential,
  rules: AccessRules,
): { readonly credential: string; readonly user: string | null } {
  if (credential.type === 'Certificate')
    return { credential: `certificate ${credential.shown.serial}`, user: null };
  if (credential.type === 'Jwt')
    return {
      credential: 'JWT',
      user: credential.verdict.type === 'Valid' ? credential.verdict.subject : null,
    };
  if (credential.type !== 'Token') return { credential: 'none', user: null };
  const token = rules.tokens.get(credential.hash);
  return { credential: `token ${token?.id ?? 'unknown'}`, user: token?.user.name ?? null };
}
