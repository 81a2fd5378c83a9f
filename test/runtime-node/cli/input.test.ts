/** How variables, flags and text are read as people write them, and how terminal output is filtered. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';

import { Command } from 'commander';
import fc from 'fast-check';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { checkTextSize } from '../../../runtime-node/adapter/support/decode-text.js';
import { cleanValues } from '../../../runtime-node/cli/shared/flag-values.js';
import { serveCommand } from '../../../runtime-node/cli/cluster/serve.js';
import { nameText, printable } from '../../../runtime-node/adapter/support/terminal.js';
import { textStream } from '../../../runtime-node/adapter/support/text-file.js';

afterEach(() => void vi.unstubAllEnvs());

/** The flags that `serve` would get. */
function flagsOf(variables: Record<string, string>, ...args: string[]): Record<string, unknown> {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(`WAVETANK_${name}`, value);
  const serve = serveCommand()
    .action(() => undefined)
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  new Command()
    .hook('preSubcommand', (_root, command) => cleanValues(command, process.env))
    .addCommand(serve)
    .parse(['serve', '--id', '1', ...args], { from: 'user' });
  return serve.opts();
}

describe('a variable or a flag', () => {
  it.each(['false', 'FALSE', '0', 'no', '', '""', 'no\r'])('is off with %j', (off) => {
    const variables = { RECORD: off, RECORD_REDACTED: off, PAGE: off, BACKUP_STORE: off, AUDIT_LOG: off };
    const names = ['record', 'recordRedacted', 'page', 'backupStore', 'auditLog', 'rebalance'];
    const isOn = (flags: Record<string, unknown>) => names.filter((name) => flags[name] !== undefined);

    expect(isOn(flagsOf(variables))).toEqual([]);
    const on = { RECORD: 'here', RECORD_REDACTED: '1', PAGE: 'true', BACKUP_STORE: 'there', AUDIT_LOG: 'a' };
    const args = ['record', 'record-redacted', 'page', 'backup-store', 'audit-log', 'rebalance'];
    expect(isOn(flagsOf(on, ...args.map((name) => `--${name}=${off}`)))).toEqual([]);
  });

  it('is on with true, and keeps 0 and no where they are values', () => {
    const flags = flagsOf(
      { RECORD: 'true', PAGE: 'yes', ZONE: 'no', DATA: '0', CLUSTER: '' },
      '--rebalance=1',
    );

    expect(flags).toMatchObject({
      record: true,
      page: true,
      zone: 'no',
      data: '0',
      cluster: 'wavetank',
      rebalance: true,
    });
  });

  it.each([
    ...['ACCESS_FILE', 'CERTS', 'NODE_CA', 'NODE_SECRET_FILE', 'NODE_THUMBPRINTS', 'TLS_CERT', 'TLS_PFX'],
    ...['ADMIN_API_KEY_FILE', 'BACKUP_ENCRYPTION_KEY_FILE', 'BACKUP_KEY_FILE'],
  ])('is refused if it is empty and would turn a protection off: %s', (name) => {
    expect(() => flagsOf({ [name]: '""\r' }, '--allow-unauthenticated')).toThrow(`WAVETANK_${name} is empty`);
  });

  it.each(['--certs', '--access-file', '--system', '--data'])('is refused as an empty path: %s', (flag) => {
    for (const empty of ['', ' ', '""'])
      expect(() => flagsOf({}, flag, empty)).toThrow(new RegExp(`${flag} .*is empty`));
  });

  it('may be empty if another one gives the protection', () => {
    const flags = flagsOf(
      { ACCESS_FILE: '', TLS_PFX: '', NODE_CA: '', CERTS: 'certs' },
      '--access-file',
      'a',
    );

    expect(flags).toMatchObject({ accessFile: 'a', certs: 'certs' });
  });

  it('loses quotes, blanks and a carriage return', () => {
    const variables = {
      BACKUP_STORE: '"s3://a/b"\r',
      CLUSTER: " 'prod' ",
      PARTITIONS: '"3"',
      LOG_LEVEL: 'warn\r',
    };

    expect(flagsOf(variables, '--data', '“my data”')).toMatchObject({
      backupStore: 's3://a/b',
      cluster: 'prod',
      partitions: 3,
      logLevel: 'warn',
      data: 'my data',
    });
  });

  it('is refused by name with half a pair of quotes, a word for a switch, or a folder that has the raw name', () => {
    const folder = mkdtempSync(join(tmpdir(), 'wavetank-input-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'data '));

    expect(() => flagsOf({ DATA: '"/data' })).toThrow('--data (WAVETANK_DATA) has a quote on one side');
    expect(() => flagsOf({ DATA: join(folder, 'data ') })).toThrow('Rename it');
    expect(() => flagsOf({ DATA: '', RECORD_REDACTED: 'maybe' })).toThrow(
      'WAVETANK_RECORD_REDACTED is "maybe"',
    );
  });
});

describe('text', () => {
  const read = async (bytes: Buffer) => {
    const reasons: string[] = [];
    const pieces = Readable.from([...bytes].map((byte) => Buffer.of(byte)));
    return [await textOf(textStream(pieces, (reason) => reasons.push(reason))), ...reasons];
  };

  it.each(['utf8', 'utf16le'] as const)('that comes byte by byte in %s is read', async (encoding) => {
    expect(await read(Buffer.from('\ufeffset a é😀\r\nget a', encoding))).toEqual(['set a é😀\r\nget a']);
  });

  it('in another encoding ends before the line that cannot be read', async () => {
    const result = await read(Buffer.from('set a b\nset a café\nget a\n', 'latin1'));

    expect(result).toEqual(['set a b\n', expect.stringContaining('no text in UTF-8')]);
  });

  it('that is too large for a string is refused with the limit', () => {
    expect(() => checkTextSize(513 << 20)).toThrow('it has 513 MiB, and a text file may have 500 MiB');
  });
});

it('a name is printed on one line without control characters, and JSON keeps its meaning', () => {
  const names = fc.string({ unit: fc.constantFrom(...'a "\\\n\r\t\0\u001b\u007f\u009b\u202e') });
  fc.assert(
    fc.property(names, (name) => {
      expect(nameText(name)).toMatch(/^[ -~]+$/);
      expect(JSON.parse(printable(JSON.stringify(name)))).toBe(name);
    }),
  );
});
