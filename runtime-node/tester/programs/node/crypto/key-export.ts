/** A private key that is exported with a passphrase has a random salt. This takes it from the seed. */

import crypto from 'node:crypto';
import { current } from '../process.js';
import { contentOf, numberAt, partOf } from './der.js';
import { randomBytes } from './random.js';
import { digestOf } from './rsa-padding.js';

interface ExportOptions {
  readonly type?: string;
  readonly format?: string;
  readonly cipher?: string | null;
  readonly passphrase?: string | Buffer;
}

type Export = (options?: ExportOptions) => unknown;

export function exportKey(realExport: Export, options?: ExportOptions): unknown {
  const sample = realExport(options);
  const { type = '', cipher, passphrase = '' } = options ?? {};
  if (typeof cipher !== 'string') return sample;
  const { keyLength = 0, ivLength = 0, mode } = crypto.getCipherInfo(cipher) ?? {};
  if (mode !== 'cbc')
    current().refuse(`the export of a key with ${cipher}`, 'Use a cipher in CBC mode, such as aes-256-cbc.');
  const iv = randomBytes(ivLength);
  function encrypt(secret: Buffer): Buffer {
    const stream = crypto.createCipheriv(String(cipher), secret.subarray(0, keyLength), iv);
    return Buffer.concat([stream.update(realExport({ type, format: 'der' }) as Buffer), stream.final()]);
  }
  if (type !== 'pkcs8') {
    // OpenSSL's older format derives the key with MD5, and puts the IV in a header.
    const source = Buffer.concat([Buffer.from(passphrase), iv.subarray(0, 8)]);
    const first = digestOf('md5', source);
    const text = String(sample).replace(/(?<=DEK-Info: .*,).*/, iv.toString('hex').toUpperCase());
    return withBody(text, encrypt(Buffer.concat([first, digestOf('md5', first, source)])));
  }
  // Replace the salt, the IV and the ciphertext in place (PBES2 of RFC 8018, A.4). The new parts are as long as the old ones.
  const der = realExport({ ...options, format: 'der' }) as Buffer;
  const derivation = partOf(der, 0, 1, 0, 1);
  const salt = contentOf(partOf(derivation, 0));
  salt.set(randomBytes(salt.length));
  contentOf(partOf(der, 0, 1, 1, 1)).set(iv);
  contentOf(partOf(der, 1)).set(
    encrypt(crypto.pbkdf2Sync(passphrase, salt, Number(numberAt(derivation, 1)), keyLength, 'sha256')),
  );
  return typeof sample === 'string' ? withBody(sample, der) : der;
}

function withBody(pem: string, body: Buffer): string {
  return pem.replace(/(^[\w+/=]+\n)+/m, body.toString('base64').replace(/.{1,64}/g, '$&\n'));
}
