/** An access file, prepared for look-ups, and the differences between two of them. */

import { createHash } from 'node:crypto';

import { formatAccessFile, type AccessFile, type TokenEntry } from './access-file.js';
import type { JwksSource } from './jwks-source.js';
import type { JwtKeys } from './jwt-keys.js';
import { createJwtVerifier, type JwtVerifier } from './jwt-verifier.js';
import { grantsOf, parsePermission, type Grants, type Permission } from './permissions.js';

export interface User {
  readonly name: string;
  /** A short id that is unique for each user. It marks their request ids and sessions. */
  readonly id: string;
  /** The claims, for a user with a JWT. */
  readonly claims?: Readonly<Record<string, unknown>>;
  readonly roles: readonly string[];
  /** The permissions as the access file writes them. */
  readonly permissions: readonly string[];
  readonly grants: Grants;
}

export interface KnownToken extends TokenEntry {
  readonly user: User;
  /** Milliseconds since 1970; infinite for never. */
  readonly expiresMs: number;
}

export interface AccessRules {
  readonly file: AccessFile;
  /** Equal on nodes that have the same rules. */
  readonly digest: string;
  readonly users: ReadonlyMap<string, User>;
  /** The tokens by their hash. */
  readonly tokens: ReadonlyMap<string, KnownToken>;
  readonly revokedCertificates: ReadonlySet<string>;
  readonly jwt?: JwtRules;
}

export interface JwtRules extends Pick<User, 'roles' | 'permissions' | 'grants'> {
  readonly verifier: JwtVerifier;
  readonly keysDigest: string;
  /** Undefined if the keys come from a file. */
  readonly source: JwksSource | undefined;
}

/**
 * Indexes an access file for look-ups.
 *
 * @param file the result of `parseAccessFile`.
 * @param keys the keys that verify JWTs. Without them, no JWT is accepted.
 */
export function rulesOf(file: AccessFile, keys?: JwtKeys): AccessRules {
  const users = new Map<string, User>();
  const tokens = new Map<string, KnownToken>();
  for (const [name, entry] of file.users) {
    const user = { name, id: name, ...rightsOf(file, entry.roles) };
    users.set(name, user);
    for (const token of entry.tokens) {
      const expiresMs = token.expires === undefined ? Infinity : Date.parse(token.expires);
      tokens.set(token.sha256, { ...token, user, expiresMs });
    }
  }
  const text = formatAccessFile({ ...file, lastChange: undefined });
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 12);
  const jwt = file.jwt &&
    keys && {
      ...rightsOf(file, file.jwt.roles),
      verifier: createJwtVerifier(file.jwt, keys),
      keysDigest: keys.digest,
      source: keys.type === 'Url' ? keys.source : undefined,
    };
  return {
    file,
    digest,
    users,
    tokens,
    revokedCertificates: new Set(file.revokedCertificates),
    ...(jwt && { jwt }),
  };
}

function rightsOf(
  file: AccessFile,
  roles: readonly string[],
): Pick<User, 'roles' | 'permissions' | 'grants'> {
  const permissions = [...new Set(roles.flatMap((role) => file.roles.get(role) ?? []))];
  return {
    roles,
    permissions,
    grants: grantsOf(permissions.map((text) => parsePermission(text) as Permission)),
  };
}

/** Lists the facts that were added and removed between two versions of the rules, for the audit log. */
export function changesBetween(
  before: AccessRules,
  after: AccessRules,
): { readonly added: readonly string[]; readonly removed: readonly string[] } {
  const [old, now] = [factsOf(before), factsOf(after)];
  return {
    added: [...now].filter((fact) => !old.has(fact)),
    removed: [...old].filter((fact) => !now.has(fact)),
  };
}

function factsOf({ file, jwt }: AccessRules): ReadonlySet<string> {
  const { roles, users, revokedCertificates } = file;
  const facts = new Set(revokedCertificates.map((serial) => `certificate ${serial} is revoked`));
  for (const [field, value] of Object.entries(file.jwt ?? {}))
    facts.add(`jwt has ${field} ${JSON.stringify(value)}`);
  if (jwt?.keysDigest) facts.add(`jwt has keys (hash ${jwt.keysDigest})`);
  for (const [role, permissions] of roles) {
    facts.add(`role ${role}`);
    for (const permission of permissions) facts.add(`role ${role} may ${permission}`);
  }
  for (const [user, entry] of users) {
    facts.add(`user ${user}`);
    for (const role of entry.roles) facts.add(`user ${user} has role ${role}`);
    for (const { id, sha256, expires, revoked } of entry.tokens) {
      const until = expires === undefined ? '' : ` until ${expires}`;
      // The hash prefix is long enough that nobody can swap in their own token under the same id unnoticed.
      facts.add(`user ${user} has token ${id} (hash ${sha256.slice(0, 24)})${until}`);
      if (revoked !== undefined) facts.add(`token ${id} is revoked`);
    }
  }
  return facts;
}

/** The rules as JSON data, without the hashes of tokens. */
export function describeRules({ file, digest }: AccessRules): object {
  const users = [...file.users].map(
    ([name, { roles, tokens }]) =>
      [
        name,
        { roles, tokens: tokens.map(({ id, expires, revoked }) => ({ id, expires, revoked })) },
      ] as const,
  );
  return { digest, ...file, roles: Object.fromEntries(file.roles), users: Object.fromEntries(users) };
}
