/** The access file: roles, users, and the hashes of their tokens, as JSON. It holds no secret. */

import { fail, fieldsOf, listOf, objectOf, textsOf } from './access-json.js';
import { readJwtEntry, type JwtEntry } from './jwt-entry.js';
import { parsePermission } from './permissions.js';
import { parseJsonFile } from '../../../core/data/json-file.js';

export interface AccessFile {
  /** The permissions of each role, as they are written. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly users: ReadonlyMap<string, UserEntry>;
  /** Serial numbers of client certificates, in hexadecimal. */
  readonly revokedCertificates: readonly string[];
  readonly jwt?: JwtEntry;
  /** Written by `wavetank access`, for the audit log. */
  readonly lastChange?: LastChange | undefined;
}

export interface UserEntry {
  readonly roles: readonly string[];
  readonly tokens: readonly TokenEntry[];
}

/** Times are ISO dates. */
export interface TokenEntry {
  readonly id: string;
  readonly sha256: string;
  readonly expires?: string | undefined;
  readonly revoked?: string | undefined;
}

export interface LastChange {
  readonly user: string;
  readonly host: string;
  readonly at: string;
}

/** Requests without credentials act as this user, if the file has it. */
export const ANONYMOUS = 'anonymous';
export const MAX_ACCESS_FILE_BYTES = 4 << 20;

const VERSION = 1;
const NAME = /^[\w.@-]{1,64}$/;

/** Describes the problem with the name of a user or role; undefined for a valid name. */
export function problemWithAccessName(name: string): string | undefined {
  return NAME.test(name)
    ? undefined
    : `${JSON.stringify(name.slice(0, 80))} is no valid name: use 1 to 64 letters, digits and . _ @ -`;
}

/** Normalizes a serial number for comparison: upper case, without colons and leading zeros. Undefined if the text is not one. */
export function normalSerial(text: string): string | undefined {
  const digits = text.replaceAll(':', '').toUpperCase();
  return /^[\dA-F]{1,64}$/.test(digits) ? digits.replace(/^0+(?=.)/, '') : undefined;
}

/** Unknown fields are refused: a misspelled `revoked` would leave a token valid. @throws BadAccessFile */
export function parseAccessFile(text: string): AccessFile {
  if (text.length > MAX_ACCESS_FILE_BYTES) fail(`it has more than ${MAX_ACCESS_FILE_BYTES} bytes`);
  const top = fieldsOf(jsonIn(text), 'the file', [
    'version',
    'roles',
    'users',
    'revokedCertificates',
    'jwt',
    'lastChange',
  ]);
  if (top['version'] !== VERSION)
    fail(`"version" must be ${VERSION}: \`wavetank access init\` makes a new file`);
  const roles = named(top['roles'], 'roles', readRole);
  const users = named(top['users'], 'users', (value, where) => readUser(value, where, roles));
  refuseDoubleTokens(users);
  const revokedCertificates = textsOf(top['revokedCertificates'], 'revokedCertificates').map(
    (serial) => normalSerial(serial) ?? fail('revokedCertificates must be serial numbers in hexadecimal'),
  );
  const jwt =
    top['jwt'] === undefined
      ? undefined
      : readJwtEntry(top['jwt'], (value, where) => readRoleNames(value, where, roles));
  return {
    roles,
    users,
    revokedCertificates,
    ...(jwt && { jwt }),
    lastChange: readLastChange(top['lastChange']),
  };
}

export function formatAccessFile({ roles, users, ...rest }: AccessFile): string {
  const json = {
    version: VERSION,
    roles: Object.fromEntries(roles),
    users: Object.fromEntries(users),
    ...rest,
  };
  return `${JSON.stringify(json, undefined, 2)}\n`;
}

function readRole(value: unknown, where: string): readonly string[] {
  const permissions = textsOf(value, where);
  for (const permission of permissions.map(parsePermission))
    if (typeof permission === 'string') fail(`${where}: ${permission}`);
  return permissions;
}

function readRoleNames(value: unknown, where: string, known: AccessFile['roles']): readonly string[] {
  const roles = textsOf(value, where);
  const unknown = roles.find((role) => !known.has(role));
  if (unknown !== undefined)
    fail(
      `${where}: there is no role ${JSON.stringify(unknown)}: \`wavetank access grant ROLE PERMISSION\` makes one`,
    );
  return roles;
}

function readUser(value: unknown, where: string, known: AccessFile['roles']): UserEntry {
  const fields = fieldsOf(value, where, ['roles', 'tokens']);
  const roles = readRoleNames(fields['roles'], `${where}.roles`, known);
  const tokens = listOf(fields['tokens'], `${where}.tokens`).map((token, i) =>
    readToken(token, `${where}.tokens[${i}]`),
  );
  return { roles, tokens };
}

function readToken(value: unknown, where: string): TokenEntry {
  const { id, sha256, expires, revoked } = fieldsOf(value, where, ['id', 'sha256', 'expires', 'revoked']);
  if (typeof id !== 'string' || !NAME.test(id)) return fail(`${where}.id must be 1 to 64 letters or digits`);
  if (typeof sha256 !== 'string' || !/^[\da-f]{64}$/i.test(sha256))
    return fail(`${where}.sha256 must be the SHA-256 hash of the token, as 64 hexadecimal digits`);
  return {
    id,
    sha256: sha256.toLowerCase(),
    ...(expires !== undefined && { expires: dateOf(expires, `${where}.expires`) }),
    ...(revoked !== undefined && { revoked: dateOf(revoked, `${where}.revoked`) }),
  };
}

function refuseDoubleTokens(users: AccessFile['users']): void {
  const seen = new Set<string>();
  for (const [name, { tokens }] of users) {
    for (const { id, sha256 } of tokens) {
      if (seen.has(`id ${id}`) || seen.has(sha256))
        fail(`users.${name}: the id or the hash of the token ${id} is in the file twice`);
      seen.add(`id ${id}`).add(sha256);
    }
  }
}

function readLastChange(value: unknown): LastChange | undefined {
  if (value === undefined) return undefined;
  const { user, host, at } = fieldsOf(value, 'lastChange', ['user', 'host', 'at']);
  if (typeof user !== 'string' || typeof host !== 'string') return fail('lastChange needs "user" and "host"');
  return { user, host, at: dateOf(at, 'lastChange.at') };
}

function jsonIn(text: string): unknown {
  try {
    return parseJsonFile(text);
  } catch (error) {
    return fail((error as Error).message);
  }
}

function named<T>(
  value: unknown,
  where: string,
  read: (value: unknown, where: string) => T,
): ReadonlyMap<string, T> {
  const entries = Object.entries(objectOf(value ?? {}, where)).map(([name, one]) => {
    const problem = problemWithAccessName(name);
    if (problem !== undefined) fail(`${where}: ${problem}`);
    return [name, read(one, `${where}.${name}`)] as const;
  });
  return new Map(entries);
}

/** A time without a zone would differ between nodes. */
function dateOf(value: unknown, where: string): string {
  const isIso = typeof value === 'string' && /^\d{4}-\d\d-\d\d(T[\d:.]+(Z|[+-]\d\d:\d\d))?$/.test(value);
  return isIso && !Number.isNaN(Date.parse(value))
    ? value
    : fail(`${where} must be a date such as 2030-01-31T12:00:00Z`);
}
