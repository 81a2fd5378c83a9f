/** Certificates as companies make them: a root, issuing authorities below it, and files in many forms. */

import 'reflect-metadata';

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';

import * as x509 from '@peculiar/x509';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';

import { readTlsIdentity } from '../../../../runtime-node/adapter/tls/server-certificate.js';
import { createClient } from '../../../../runtime-node/client/index.js';
import {
  issue,
  issueForClient,
  issueForNode,
  validFor,
  type Issued,
} from '../../../../runtime-node/adapter/tls/issue.js';
import { readCertificates, readPrivateKey } from '../../../../runtime-node/adapter/tls/pem-files.js';
import { PFX_PASSPHRASE, SOUND_PFX } from '../api/certificates.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { HOSTS, startSecureNode, writeFiles, writeIssued, YEAR } from '../../service/security/secure-node.js';

const authority = (name: string, by: Issued | undefined, days: number) =>
  issue(name, by, validFor(days), [new x509.BasicConstraintsExtension(true, undefined, true)]);
const ROOT = await authority('root', undefined, 3_650);
const [ISSUING, SIBLING] = [await authority('issuing', ROOT, 10), await authority('sibling', ROOT, 900)];
const NODE = await issueForNode(ISSUING, 1, HOSTS, YEAR);
const withChain = (leaf: Issued, ...issuers: Issued[]): Issued => ({
  ...leaf,
  cert: [leaf, ...issuers].map(({ cert }) => cert).join(''),
});

async function nodeUnder(...trusted: Issued[]) {
  const folder = await temporaryFolder();
  const files = await writeFiles(folder, { admin: ['*'] });
  writeFileSync(files.clientCa, trusted.map(({ cert }) => cert).join(''));
  const node = await startSecureNode(
    {},
    { security: { ...files, tls: writeIssued(folder, 'node', withChain(NODE, ISSUING)) } },
  );
  onTestFinished(() => node.stop());
  return node;
}

describe('an issuing authority', () => {
  it('is trusted alone by nodes and clients, and its sibling is not', async () => {
    const { url } = await nodeUnder(ISSUING);
    const ask = async (ca: Issued, by: Issued): Promise<unknown> => {
      const own = withChain(await issueForClient(by, 'admin', YEAR), by, ROOT);
      await using client = createClient({ endpoints: [url], tls: { ca: ca.cert, ...own } });
      return await client.keys.exists('k').catch((error: Error) => error.message);
    };

    expect(await ask(ISSUING, ISSUING)).toBe(false);
    expect(await ask(ROOT, ISSUING)).toBe(false);
    expect(await ask(ISSUING, SIBLING)).toContain('not signed by an authority that this node trusts');
    expect(await ask(SIBLING, ISSUING)).toContain('of no authority that is trusted here');
  });

  it('that ends before the certificates below and above it sets the metric', async () => {
    const { url } = await nodeUnder(ROOT, ISSUING);
    const session = connect(url, {
      ca: ROOT.cert,
      ...withChain(await issueForClient(ISSUING, 'admin', YEAR)),
    });
    onTestFinished(() => session.destroy());

    const page = (await session.request({ ':path': '/metrics' }).toArray()).join('');

    const end = Date.parse(new X509Certificate(ISSUING.cert).validTo) / 1_000;
    for (const use of ['client-port', 'peer-port', 'client-ca', 'node-ca'])
      expect(page).toContain(`wavetank_certificate_expiry_timestamp_seconds{use="${use}"} ${end}\n`);
  });
});

describe('a file', () => {
  const key = createPrivateKey(NODE.key);
  const pfx = Buffer.from(SOUND_PFX, 'base64');
  const read = (files: Record<string, string | Buffer>, kind: 'Pem' | 'Pfx' = 'Pem') => {
    const all: typeof files = { cert: NODE.cert, key: NODE.key, pfx, passphrase: PFX_PASSPHRASE, ...files };
    const names = { type: kind, cert: 'cert', key: 'key', pfx: 'pfx', passphraseFile: 'passphrase' } as const;
    return readTlsIdentity(names, Date.now(), { read: (name) => Buffer.from(all[name] as string) });
  };
  const chain = NODE.cert + ISSUING.cert;

  it.each<[string, string | Buffer]>([
    ['in another order', ISSUING.cert + NODE.cert],
    ['without a line break between its parts', NODE.cert.trim() + ISSUING.cert],
    ['with the key in it', NODE.key + chain],
    ['out of JSON', JSON.stringify(chain)],
    ['in base64', Buffer.from(chain).toString('base64')],
    ['indented, in UTF-16', Buffer.from(`\ufeff${chain.replaceAll('\n', '\r\n  ')}`, 'utf16le')],
  ])('with a chain %s is read', (_how, cert) => {
    expect(read({ cert })).toEqual(read({ cert: chain }));
  });

  it('in DER is read, and so is a passphrase as Windows saves it', () => {
    const der = {
      cert: new X509Certificate(NODE.cert).raw,
      key: key.export({ type: 'sec1', format: 'der' }),
    };
    const passphrase = Buffer.from(`\ufeff${PFX_PASSPHRASE} \r\n`, 'utf16le');

    expect(read(der)).toEqual(read({}));
    expect(read({ passphrase }, 'Pfx')).toEqual({ pfx, passphrase: PFX_PASSPHRASE });
  });

  const encrypted = { format: 'pem', cipher: 'aes-128-cbc', passphrase: 'x' } as const;
  it.each<[Record<string, string | Buffer>, string, 'Pfx'?]>([
    [{ cert: chain.slice(0, -200) }, 'cert (--tls-cert) holds a certificate that is cut off (number 2 of 2)'],
    [{ cert: NODE.cert.replace('\nMII', '\nAAA') }, 'holds a certificate that is damaged'],
    [{ cert: NODE.key, key: NODE.cert }, 'it holds a private key. Are the two files swapped?'],
    [{ cert: pfx }, 'PKCS #12, which a node takes with --tls-pfx'],
    [{ cert: '' }, 'it is empty'],
    [{ key: NODE.key.slice(0, -40) }, 'key (--tls-key) holds a private key that is cut off'],
    [{ key: key.export({ type: 'pkcs8', ...encrypted }) }, 'is encrypted'],
    [{ key: key.export({ type: 'sec1', ...encrypted }) }, 'is encrypted'],
    [{ key: ISSUING.key }, 'is not the one of the certificate'],
    [{ pfx: chain }, 'it is PEM', 'Pfx'],
    [
      { passphrase: Buffer.from('caf\xe9', 'latin1') },
      'passphrase (--tls-passphrase-file) cannot be read',
      'Pfx',
    ],
  ])('that is wrong gets its cause: %#', (files, cause, kind) => {
    expect(() => read(files, kind)).toThrow(cause);
  });

  it('that is cut or changed anywhere is read, or refused with a reason', () => {
    const both = Buffer.from(NODE.key + chain);
    fc.assert(
      fc.property(fc.nat(both.length), fc.nat(both.length), fc.nat(255), (end, at, byte) => {
        const bytes = Buffer.from(both)
          .fill(byte, at, Math.min(at + 1, both.length))
          .subarray(0, end);
        for (const parse of [readCertificates, readPrivateKey]) {
          try {
            expect(parse(bytes)).toBeDefined();
          } catch (error) {
            expect((error as Error).message).toMatch(/^holds (no|a) /);
          }
        }
      }),
    );
  });
});
