/** `wavetank certs` and `wavetank access`, in this process. The examples of the guide run them against a cluster. */

import { X509Certificate } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Command, CommanderError } from 'commander';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { createProgram } from '../../../../runtime-node/cli/program.js';
import { exitCodeOf } from '../../../../runtime-node/cli/shared/refuse.js';
import { parseAccessFile } from '../../../../runtime-node/service/security/access-file.js';
import { peerPortTls } from '../../../../runtime-node/adapter/tls/port-tls.js';
import { hashOfToken } from '../../../../runtime-node/service/security/tokens.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { startSecureNode, tokenOf } from './secure-node.js';

async function inFolder() {
  const folder = await temporaryFolder();
  let output = '';
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => Boolean((output += String(text))));
  onTestFinished(() => void vi.restoreAllMocks());
  async function run(...args: string[]) {
    const from = output.length;
    const program = await createProgram(args);
    const code = await program.parseAsync(args, { from: 'user' }).then(
      () => 0,
      (error: CommanderError) => exitCodeOf(error),
    );
    return { code, output: output.slice(from) };
  }
  const path = (name: string) => join(folder, name);
  return {
    folder,
    path,
    run,
    read: (name: string) => readFileSync(path(name), 'utf8'),
    certs: (...args: string[]) => run('certs', '--dir', folder, ...args),
    access: (...args: string[]) => run('access', ...args, '--file', path('access.json')),
  };
}

describe('certs', () => {
  it('adds to a folder, and renews all in it with the same authority and host names', async () => {
    const { certs, path, read } = await inFolder();
    await certs('--nodes', '1', '--hosts', 'db.example.com,2001:db8::1');
    const [authority, node] = [read('ca.crt'), read('node-1.crt')];

    await certs('--nodes', '2', '--clients', 'shop');
    const client = read('client-shop.crt');
    expect(read('node-1.crt')).toBe(node);
    await certs('--renew');

    const renewed = new X509Certificate(read('node-1.crt'));
    expect([
      read('ca.crt') === authority,
      read('node-1.crt') === node,
      read('client-shop.crt') === client,
    ]).toEqual([true, false, false]);
    expect(renewed.subjectAltName).toBe(new X509Certificate(node).subjectAltName);
    expect([renewed.checkHost('db.example.com'), renewed.checkIP('2001:db8::1')]).not.toContain(undefined);
    expect(
      peerPortTls(
        { type: 'Pem', cert: path('node-2.crt'), key: path('node-2.key') },
        '--node',
        path('ca.crt'),
        2,
      ).problem(),
    ).toBeUndefined();
    expect(statSync(path('ca.key')).mode & 0o077).toBe(0);
  });

  it('never replaces an authority whose key is gone', async () => {
    const { certs, path, read } = await inFolder();
    await certs('--nodes', '0');
    const authority = read('ca.crt');
    rmSync(path('ca.key'));

    expect(await certs('--renew')).toMatchObject({ code: 1, output: expect.stringContaining('cannot sign') });
    expect(read('ca.crt')).toBe(authority);
  });

  it.each([
    ['--clients', '../up', 'no valid name'],
    ['--hosts', 'https://db:2070', 'without a scheme'],
    ['--days', '99999', 'at most 3650'],
  ])('refuses %s %s', async (flag, value, reason) => {
    const { certs, folder } = await inFolder();

    expect(await certs(flag, value)).toMatchObject({ code: 2, output: expect.stringContaining(reason) });
    expect(readdirSync(folder)).toEqual([]);
  });
});

describe('access', () => {
  it('manages roles, users and tokens, and stores no token', async () => {
    const { access, certs, path, read } = await inFolder();
    const file = () => parseAccessFile(read('access.json'));
    await access('init');
    chmodSync(path('access.json'), 0o640);
    await access('grant', 'shop', 'keys:read:a/', 'locks:*');
    await access('withdraw', 'shop', 'locks:*');
    await access('user', 'eve', '--roles', 'shop,monitor');
    const token = (await access('token', 'eve', '--days', '1')).output.trim();
    await access('user', 'eve', '--roles', 'shop');
    await access('revoke', token);
    await certs('--nodes', '0');
    await access('revoke', path('client-admin.crt'));

    expect(file().roles.get('shop')).toEqual(['keys:read:a/']);
    expect(file().users.get('eve')).toEqual({
      roles: ['shop'],
      tokens: [
        {
          id: token.split('_')[1],
          sha256: hashOfToken(token),
          expires: expect.any(String),
          revoked: expect.any(String),
        },
      ],
    });
    expect(file().revokedCertificates).toEqual([new X509Certificate(read('client-admin.crt')).serialNumber]);
    expect(read('access.json')).not.toContain(token.slice(-64));
    expect((await access('show')).output).toMatch(/eve +revoked on/);
    expect(await access('revoke', path('ca.crt'))).toMatchObject({ code: 1 });
    await access('remove-user', 'eve');
    await access('remove-role', 'shop');
    expect([
      file().users.has('eve'),
      file().roles.has('shop'),
      statSync(path('access.json')).mode & 0o777,
    ]).toEqual([false, false, 0o640]);
  });

  it.each([
    [['init'], 1, 'exists already'],
    [['grant', 'a', 'keys:fly'], 2, 'is no permission'],
    [['withdraw', 'admin', 'keys:read'], 1, 'It has: *'],
    [['user', 'a', '--roles', 'b'], 2, 'there is no role "b"'],
    [['token', 'b'], 1, 'there is no user "b"'],
    [['revoke', 'nothing'], 1, 'neither a token'],
    [['revoke-serial', 'xyz'], 2, 'hexadecimal'],
    [['remove-role', 'admin'], 1, 'in use by admin'],
  ])('refuses %j, and leaves the file as it is', async (args, code, reason) => {
    const { access, folder, read } = await inFolder();
    await access('init');
    const before = read('access.json');

    expect(await access(...args)).toMatchObject({ code, output: expect.stringContaining(reason) });
    expect([read('access.json'), readdirSync(folder)]).toEqual([before, ['access.json']]);
  });

  it('waits for another command that is changing the file', async () => {
    const { access, path, read } = await inFolder();
    await access('init');
    writeFileSync(path('access.json.lock'), '');

    const waiting = access('grant', 'second', '*');
    await new Promise((resolve) => setTimeout(resolve, 50));
    writeFileSync(path('access.json'), '{"version":1,"roles":{"first":[]}}');
    rmSync(path('access.json.lock'));
    await waiting;

    expect([...parseAccessFile(read('access.json')).roles.keys()]).toEqual(['first', 'second']);
  });
});

it('a client command refuses credentials that cannot be used, without showing them', async () => {
  const { certs, path, run } = await inFolder();
  await certs('--nodes', '0');

  expect(await run('get', 'a', '--cert', path('client-admin.crt'))).toMatchObject({
    code: 2,
    output: expect.stringContaining('belong together'),
  });
  const { code, output } = await run('get', 'a', '--token-file', path('ca.key'));
  expect([code, output.includes('holds no token'), output.includes('PRIVATE')]).toEqual([2, true, false]);
});

it.each([
  'set a 1',
  'status',
  'members',
  'ranges',
  'retention',
  'upgrade status',
  'entity stuck',
  'access whoami',
])('`%s` sends its token', async (line) => {
  const { path, run } = await inFolder();
  const node = await startSecureNode({});
  onTestFinished(() => node.stop());
  onTestFinished(() => void (process.exitCode = undefined));
  const args = [...line.split(' '), '--endpoints', node.url, '--ca', node.files.nodeCa, '--timeout', '60000'];
  async function isRefused(user: string): Promise<boolean> {
    process.exitCode = undefined;
    writeFileSync(path('user.token'), tokenOf(user));
    const { code } = await run(...args, '--token-file', path('user.token'));
    return code !== 0 || (process.exitCode ?? 0) !== 0;
  }

  expect([await isRefused('admin'), await isRefused('stranger')]).toEqual([false, true]);
});

it('every command that asks nodes takes a token and a client certificate', async () => {
  const below = (command: Command): Command[] => [command, ...command.commands.flatMap(below)];
  const takes = ({ options }: Command, flag: string) => options.some(({ long }) => long === flag);
  const clients = below(await createProgram()).filter((command) => takes(command, '--endpoints'));

  expect(clients.length).toBeGreaterThan(20);
  expect(
    clients
      .filter((command) => !takes(command, '--token-file') || !takes(command, '--cert'))
      .map((command) => command.name()),
  ).toEqual([]);
});
