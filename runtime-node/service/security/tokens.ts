/** Tokens: 256 random bits, so a plain SHA-256 hash is enough to store them. */

import { createHash, randomBytes } from 'node:crypto';

/** The id is no secret: it names the token in the audit log, and when it is revoked. */
export function newToken(): { readonly id: string; readonly token: string } {
  const id = randomBytes(4).toString('hex');
  return { id, token: `wt_${id}_${randomBytes(32).toString('hex')}` };
}

export function hashOfToken(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
