/** `wavetank access`: users, roles and tokens. These commands change the access file, which nodes read again by themselves. */

import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';

import { Command, InvalidArgumentError, Option } from 'commander';

import {
  ANONYMOUS,
  normalSerial,
  type AccessFile,
  type TokenEntry,
  type UserEntry,
} from '../../service/security/access-file.js';
import { rulesOf, describeRules } from '../../service/security/access-rules.js';
import { nodesNamedBy } from '../../adapter/tls/certificates.js';
import { SERVICES } from '../../service/security/permissions.js';
import { hashOfToken, newToken } from '../../service/security/tokens.js';
import { readAccess, writeAccess } from './access-edit.js';
import { reloadCommand, whoamiCommand } from './access-nodes.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuse } from '../shared/refuse.js';
import { table } from '../../adapter/support/table.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';

interface AccessFlags extends JsonFlag {
  readonly file: string;
  readonly roles?: readonly string[];
  readonly days?: number;
}

/** The new file, and the text and the JSON object to print when it is written. */
type Edit = (
  file: AccessFile,
  args: readonly string[],
  flags: AccessFlags,
) => readonly [AccessFile, string, object];

const FIRST_FILE: AccessFile = {
  roles: new Map([
    ['admin', ['*']],
    ['monitor', ['monitoring:read', 'members:read']],
    ['backup', ['backups:read,write']],
  ]),
  users: new Map([['admin', { roles: ['admin'], tokens: [] }]]),
  revokedCertificates: [],
};
const MAX_DAYS = 36_500;

export function accessCommand(): Command {
  const access = new Command('access')
    .description('manage users, roles and tokens in the access file')
    .addHelpText(
      'after',
      `
A permission is SERVICE:ACTIONS[:PREFIX], or * for everything. Keys, locks, sequences and entities take a prefix.
${Object.entries(SERVICES)
  .map(([service, actions]) => `  ${service}:${actions.join(',')}`)
  .join('\n')}

Every node needs the file (--access-file), and applies a change within a second.

Exit codes: 0 done, 1 refused, 2 bad arguments, 69 a node does not answer.

Example:
  wavetank access init
  wavetank access grant shop keys:read,write:shop/ locks:read,write:shop/
  wavetank access user checkout --roles shop
  wavetank access token checkout > checkout.token`,
    );
  const commands = [
    withFile('init', 'create the file, with the user admin and the roles admin, monitor and backup').action(
      init,
    ),
    withFile('show', 'list roles, users and tokens').action(show),
    editing('grant', 'add permissions to a role, which is created if it is new', grant).arguments(
      '<role> <permissions...>',
    ),
    editing('withdraw', 'take permissions from a role', withdraw).arguments('<role> <permissions...>'),
    editing('user', 'add a user, or set the roles of one', setUser)
      .arguments('<name>')
      .requiredOption('--roles <list>', 'the roles, separated by commas; "" for none', (text) =>
        text.split(',').flatMap((role) => role.trim() || []),
      ),
    editing('token', 'print a new token of a user; only its hash is stored', addToken)
      .arguments('<user>')
      .option('--days <number>', 'the token expires after this many days (default: never)', days),
    editing('revoke', 'revoke a token or a client certificate', revoke).argument(
      '<what>',
      'a token, its id, or the file of a certificate',
    ),
    editing('revoke-serial', 'revoke a client certificate by its serial number', (file, [serial = '']) =>
      revokeSerial(file, serial),
    ).arguments('<serial>'),
    editing('remove-user', 'remove a user with all tokens', removeUser).arguments('<name>'),
    editing('remove-role', 'remove a role that no user has', removeRole).arguments('<role>'),
    whoamiCommand(),
    reloadCommand(),
  ];
  for (const command of commands)
    access.addCommand(command.exitOverride().showHelpAfterError('(add --help to see what is expected)'));
  return access;
}

function withFile(name: string, description: string): Command {
  const file = new Option('--file <file>', 'the access file')
    .env('WAVETANK_ACCESS_FILE')
    .default('access.json');
  return withJsonOption(new Command(name).description(description).addOption(file));
}

function editing(name: string, description: string, edit: Edit): Command {
  const command = withFile(name, description);
  return command.action(async () => {
    const flags = command.opts<AccessFlags>();
    let result: readonly [object, string] = [{}, ''];
    await writeAccess(flags.file, command, () => {
      const [file, text, json] = edit(readAccess(flags.file), command.args, flags);
      result = [json, text];
      return file;
    });
    printResult(flags, ...result);
  });
}

async function init(flags: AccessFlags, command: Command): Promise<void> {
  const { file } = flags;
  await writeAccess(file, command, () =>
    existsSync(file) ? refuse(`${file} exists already, and is kept.`) : FIRST_FILE,
  );
  printResult(flags, { file }, `created ${file}; \`wavetank access token admin\` prints a token`);
}

function show(flags: AccessFlags): void {
  const file = readAccess(flags.file);
  const rules = rulesOf(file);
  const users = [...file.users];
  const tokens = users.flatMap(([name, user]) =>
    user.tokens.map((token) => [token.id, name, stateOf(token)]),
  );
  const parts = [
    table(
      ['role', 'permissions'],
      [...file.roles].map(([name, permissions]) => [name, permissions.map(shown).join(' ')]),
    ),
    table(
      ['user', 'roles'],
      users.map(([name, { roles }]) => [name, roles.join(', ')]),
    ),
    ...(tokens.length === 0 ? [] : [table(['token', 'user', 'state'], tokens)]),
    ...(file.revokedCertificates.length === 0
      ? []
      : [
          table(
            ['revoked certificate'],
            file.revokedCertificates.map((serial) => [serial]),
          ),
        ]),
    `digest ${rules.digest}`,
  ];
  printResult(flags, describeRules(rules), parts.join('\n'));
}

function stateOf({ revoked, expires }: TokenEntry): string {
  if (revoked !== undefined) return `revoked on ${revoked}`;
  if (expires === undefined) return 'valid';
  return Date.parse(expires) > Date.now() ? `valid until ${expires}` : `expired on ${expires}`;
}

/** Escapes a permission for display, because a prefix may contain blanks and terminal control characters. */
function shown(permission: string): string {
  return /^[!-~]+$/.test(permission) ? permission : JSON.stringify(permission);
}

const grant: Edit = (file, [role = '', ...added]) =>
  withRole(file, role, [...new Set([...(file.roles.get(role) ?? []), ...added])]);

const withdraw: Edit = (file, [role = '', ...removed]) => {
  const had = roleIn(file, role);
  const missing = removed.find((permission) => !had.includes(permission));
  if (missing !== undefined)
    refuse(
      `the role ${role} has no permission that is written ${shown(missing)}. It has: ${had.map(shown).join(' ') || 'none'}`,
    );
  return withRole(
    file,
    role,
    had.filter((permission) => !removed.includes(permission)),
  );
};

const setUser: Edit = (file, [name = ''], { roles = [] }) => [
  withUser(file, name, { tokens: [], ...file.users.get(name), roles: [...new Set(roles)] }),
  `user ${name} has the roles: ${roles.join(', ') || 'none'}`,
  { user: name, roles: [...new Set(roles)] },
];

const addToken: Edit = (file, [name = ''], flags) => {
  const user = userIn(file, name);
  if (name === ANONYMOUS) refuse(`${ANONYMOUS} stands for requests without a token: add another user.`);
  const { id, token } = newToken();
  const expires =
    flags.days === undefined ? undefined : new Date(Date.now() + flags.days * 86_400_000).toISOString();
  return [
    withUser(file, name, { ...user, tokens: [...user.tokens, { id, sha256: hashOfToken(token), expires }] }),
    token,
    { user: name, id, token, expires },
  ];
};

const revoke: Edit = (file, [what = '']) => {
  for (const [name, user] of file.users) {
    const found = user.tokens.find(({ id, sha256 }) => id === what || sha256 === hashOfToken(what));
    if (found === undefined) continue;
    const tokens = user.tokens.map((token) =>
      token === found ? { ...token, revoked: token.revoked ?? new Date().toISOString() } : token,
    );
    return [
      withUser(file, name, { ...user, tokens }),
      `revoked the token ${found.id} of ${name}`,
      { user: name, id: found.id },
    ];
  }
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(readTextFile(what));
  } catch {
    return refuse(
      'that is neither a token of this file, nor the file of a certificate: `wavetank access show` lists the ids of tokens.',
    );
  }
  if (certificate.ca || nodesNamedBy(certificate).length > 0)
    refuse(
      `${what} is no client certificate. To lock out the certificate of a node or an authority, replace the authority.`,
    );
  return revokeSerial(file, certificate.serialNumber);
};

function revokeSerial(file: AccessFile, text: string): ReturnType<Edit> {
  const serial = normalSerial(text) ?? text;
  return [
    { ...file, revokedCertificates: [...new Set([...file.revokedCertificates, serial])] },
    `revoked the certificate ${serial}`,
    { serial },
  ];
}

const removeUser: Edit = (file, [name = '']) => {
  userIn(file, name);
  return [{ ...file, users: without(file.users, name) }, `removed the user ${name}`, { user: name }];
};

const removeRole: Edit = (file, [role = '']) => {
  roleIn(file, role);
  const holders = [...file.users].flatMap(([name, { roles }]) => (roles.includes(role) ? name : []));
  if (holders.length > 0)
    refuse(
      `the role ${role} is in use by ${holders.join(', ')}: first set their roles with \`wavetank access user\`.`,
    );
  return [{ ...file, roles: without(file.roles, role) }, `removed the role ${role}`, { role }];
};

function withRole(file: AccessFile, role: string, permissions: readonly string[]): ReturnType<Edit> {
  return [
    { ...file, roles: new Map(file.roles).set(role, permissions) },
    `role ${role} may: ${permissions.map(shown).join(' ') || 'nothing'}`,
    { role, permissions },
  ];
}

function withUser(file: AccessFile, name: string, user: UserEntry): AccessFile {
  return { ...file, users: new Map(file.users).set(name, user) };
}

function roleIn({ roles }: AccessFile, role: string): readonly string[] {
  return (
    roles.get(role) ??
    refuse(`there is no role ${JSON.stringify(role)}: \`wavetank access show\` lists them.`)
  );
}

function userIn({ users }: AccessFile, name: string): UserEntry {
  return (
    users.get(name) ??
    refuse(`there is no user ${JSON.stringify(name)}: \`wavetank access user NAME --roles LIST\` adds one.`)
  );
}

function without<T>(map: ReadonlyMap<string, T>, name: string): ReadonlyMap<string, T> {
  return new Map([...map].filter(([other]) => other !== name));
}

function days(text: string): number {
  const count = wholeNumber('--days', 1)(text);
  if (count > MAX_DAYS)
    throw new InvalidArgumentError(
      `--days is at most ${MAX_DAYS}: leave it out for a token that never expires.`,
    );
  return count;
}
