/** An issuer of JWTs for tests. */

import { generateKeyPairSync } from 'node:crypto';
import { SignJWT } from 'jose';

export const ISSUER = { issuer: 'https://login.example', audience: 'app', claims: [] };

export function newIssuer(kid = 'one', alg: 'ES256' | 'RS256' = 'ES256') {
  const { publicKey, privateKey } =
    alg === 'ES256'
      ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
      : generateKeyPairSync('rsa', { modulusLength: 2_048 });
  return {
    privateKey,
    pem: publicKey.export({ type: 'spki', format: 'pem' }).toString(),
    jwk: { ...publicKey.export({ format: 'jwk' }), kid },
    sign: (claims: object, header: object = {}) =>
      unsigned(claims)
        .setProtectedHeader({ alg, kid, ...header })
        .sign(privateKey),
  };
}

export function unsigned(claims: object): SignJWT {
  const exp = Math.floor(Date.now() / 1_000) + 3_600;
  return new SignJWT({ iss: ISSUER.issuer, aud: ISSUER.audience, exp, ...claims });
}
