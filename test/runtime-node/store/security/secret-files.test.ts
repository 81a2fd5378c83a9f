import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createHash } from 'node:crypto';

import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { backupKeysOf } from '../../../../runtime-node/cli/cluster/backup-keys.js';
import { nodeAuthOf } from '../../../../runtime-node/cli/cluster/security-flags.js';
import { readAdminKeys } from '../../../../runtime-node/service/security/admin-keys.js';
import { restore } from '../../../../runtime-node/store/backups/restore.js';
import { openStore } from '../../../../runtime-node/store/backups/store.js';
import { chainOf } from '../../../../core/backup/catalog.js';
import { secretsIn } from '../../../../runtime-node/adapter/support/secret-file.js';
import { handshakeOf, type Handshake } from '../../../../runtime-node/adapter/transport/node-auth.js';
import { createListener, dial } from '../../../../runtime-node/adapter/transport/sockets.js';
import { defined } from '../../../support/defined.js';
import { backedUp } from '../backups/backed-up.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const KEY = '6f1c9a0e5b7d4c3fa2e8b1d09c7f4e35';
const TITLE = 'backup keys of production, newest first';
const bytesOf = (text: string) => new TextEncoder().encode(text);
const textsIn = (text: string) => secretsIn(text).secrets.map((secret) => secret.text);

async function fileOf(text: string, encoding: BufferEncoding = 'utf8') {
  const file = join(await temporaryFolder(), 'secret');
  writeFileSync(file, text, encoding);
  return file;
}

function printedWarnings() {
  const spy = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.join('\n');
}

describe('a file of secrets', () => {
  it.each([
    ...['# ', '#', '; ', '// ', '-- ', 'REM ', ''].map((mark) => `${mark}${TITLE}\r\n\r\n${KEY}`),
    ...['[production]', 'keys:', '='.repeat(40), '-----BEGIN KEY-----', `#${'0'.repeat(40)}`].map(
      (line) => `${line}\n${KEY}\n${line}`,
    ),
    `production-backup-encryption-key-2026\r${KEY}`,
    `WAVETANK_BACKUP_ENCRYPTION_KEY_OF_PRODUCTION=\n${KEY}`,
    `2027: ${KEY}`,
    `export BACKUP_KEY="${KEY}"`,
    `  ${KEY}\t# until March`,
  ])('has only the key of %j', (text) => {
    expect(textsIn(text)).toEqual([KEY]);
  });

  it('keeps generated keys as they are, and a passphrase that is alone', () => {
    fc.assert(
      fc.property(fc.nat(), fc.constantFrom('hex', 'base64', 'base64url'), (seed, encoding) => {
        const key = createHash('sha256').update(String(seed)).digest(encoding);
        expect(textsIn(`${key}\n${KEY}\n`)).toEqual([key, KEY]);
      }),
    );
    for (const text of [`//${KEY}A=`, 'correct horse battery staple and more'])
      expect(textsIn(`# a\n${text}`)).toEqual([text]);
  });

  it('gives nothing of a comment, whatever it has', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), fc.string(), (comment, other) => {
        expect(textsIn(`#${comment}\n${other}`)).toEqual(textsIn(other));
      }),
    );
  });

  it('means the same to every reader, also in UTF-16', async () => {
    const file = await fileOf(`\ufeff; ${TITLE}\r\n${KEY}\r\n`, 'utf16le');

    const keys = backupKeysOf({ backupKeyFile: file, backupEncryptionKeyFile: file }, true);

    expect(keys).toMatchObject({ key: bytesOf(KEY), encryptionKeys: [bytesOf(KEY)] });
    expect(readAdminKeys(file)).toEqual([KEY]);
    expect(nodeAuthOf({ nodeSecretFile: file }, undefined)).toMatchObject({ secret: KEY });
  });

  it('is refused without a key, and where a title cannot be told from one', async () => {
    const [comment, words] = [
      await fileOf(`# ${TITLE}`),
      await fileOf(`${TITLE}\ncorrect horse battery staple and more`),
    ];

    expect(() => backupKeysOf({ backupKeyFile: comment }, true)).toThrow('needs 32 characters');
    expect(() => backupKeysOf({ backupEncryptionKeyFile: comment }, true)).toThrow('needs 32 characters');
    expect(() => handshakeOf(defined(nodeAuthOf({ nodeSecretFile: comment }, undefined)))).toThrow(
      'needs 32 characters',
    );
    expect(() => backupKeysOf({ backupEncryptionKeyFile: words }, true)).toThrow('put # before titles');
    expect(() => readAdminKeys(words)).toThrow('put # before titles');
  });
});

it.each([`# ${TITLE}`, TITLE])(
  'a backup that was encrypted with %j is restored, with a warning',
  async (title) => {
    const printed = printedWarnings();
    const text = `${title}\n${KEY}`;
    const node = await backedUp({ key: bytesOf(text), encryptionKeys: [bytesOf(title)] });
    await node.client.keys.set('a', '1');
    const { backupId } = (await node.rest('backups/full', {})).body;
    const file = await fileOf(text);
    const { signal } = new AbortController();

    const keys = backupKeysOf({ backupKeyFile: file, backupEncryptionKeyFile: file }, false);
    const store = await openStore({ store: join(node.folder, 'store'), ...keys });
    const catalog = await store.catalog(signal);
    const done = await restore(
      store,
      { catalog, chain: chainOf(catalog, backupId), target: join(node.folder, 'to'), voters: [1] },
      signal,
    );

    expect(done).toMatchObject({ keys: 1, warnings: [expect.stringContaining('encrypted with a comment')] });
    expect(printed()).toContain('signed with the whole key file');
  },
);

it("nodes with a comment in their secret's file reach those without it, and none with another secret", async () => {
  const text = `# ${TITLE}\n${KEY}`;
  const [commented, clean, foreign] = await Promise.all(
    [text, KEY, `${KEY}0`].map(async (one) =>
      handshakeOf(defined(nodeAuthOf({ nodeSecretFile: await fileOf(one) }, undefined))),
    ),
  );
  const connects = async (from: Handshake, to: Handshake) => {
    const { server } = createListener(
      to,
      (socket) => socket.resume(),
      () => undefined,
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    return new Promise((resolve) => {
      const socket = dial({ host: '127.0.0.1', port }, from, () => socket.end(() => resolve(true)));
      socket.resume().on('error', () => resolve(false));
    }).finally(() => server.close());
  };

  for (const [other, expected] of [
    [defined(clean), true],
    [defined(foreign), false],
  ] as const)
    expect([await connects(defined(commented), other), await connects(other, defined(commented))]).toEqual([
      expected,
      expected,
    ]);
});
