/**
 * Certificates and keys as tools and people write them: PEM in any text encoding, with lost or escaped line breaks, PEM in base64 as a
 * Kubernetes Secret shows it, and DER. Each error is the rest of a sentence that begins with the file's name.
 */

import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';

import { decodeLeniently } from '../support/decode-text.js';

interface Block {
  readonly label: string;
  /** The text of the PEM block; undefined if its END line is missing. */
  readonly body: string | undefined;
}

const CERTIFICATE = /^(?:X509 |TRUSTED )?CERTIFICATE$/;
const PRIVATE_KEY = /^(?:RSA |EC |ENCRYPTED )?PRIVATE KEY$/;

/** At least one, in the order of the file. @throws Error */
export function readCertificates(bytes: Uint8Array): readonly X509Certificate[] {
  const blocks = blocksIn(bytes);
  const own = blocks.filter(({ label }) => CERTIFICATE.test(label));
  const inDer = blocks.length === 0 ? attempt(() => new X509Certificate(bytes)) : undefined;
  if (inDer !== undefined) return [inDer];
  if (own.length === 0) throw new Error(`holds no certificate in PEM or DER: ${whatInstead(bytes, blocks)}`);
  return own.map(({ body }, place) => {
    const certificate = body && attempt(() => new X509Certificate(Buffer.from(body, 'base64')));
    if (certificate) return certificate;
    const fault = body === undefined ? 'cut off' : 'damaged';
    throw new Error(
      `holds a certificate that is ${fault} (number ${place + 1} of ${own.length}): copy the file again`,
    );
  });
}

/** @throws Error */
export function readPrivateKey(bytes: Uint8Array): KeyObject {
  const blocks = blocksIn(bytes);
  const block = blocks.find(({ label }) => PRIVATE_KEY.test(label));
  if (block?.label.startsWith('ENCRYPTED') === true || block?.body?.includes('ENCRYPTED') === true) {
    throw new Error(
      'holds a private key that is encrypted: remove its passphrase with `openssl pkey -in FILE -out plain.key`, or use PKCS #12',
    );
  }
  const key = keyInDer(block === undefined ? bytes : Buffer.from(block.body ?? '', 'base64'));
  if (key !== undefined) return key;
  if (block === undefined)
    throw new Error(`holds no private key in PEM or DER: ${whatInstead(bytes, blocks)}`);
  throw new Error(
    `holds a private key that is ${block.body === undefined ? 'cut off' : 'damaged'}: copy the file again`,
  );
}

export function isPem(bytes: Uint8Array): boolean {
  return blocksIn(bytes).length > 0;
}

/**
 * Formats an authority for Node's option `ca`. OpenSSL accepts an authority that is not self-signed only if it is marked as
 * trusted. With that mark an intermediate authority works alone, without trusting its root and all else that the root has signed.
 */
export function trustedPem(authority: X509Certificate): string {
  if (authority.subject === authority.issuer) return authority.toString();
  const lines = Buffer.concat([authority.raw, FOR_ANY_USE])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

/** The bytes that `openssl x509 -addtrust anyExtendedKeyUsage` appends. */
const FOR_ANY_USE = Buffer.from('300830060604551d2500', 'hex');

function blocksIn(bytes: Uint8Array): readonly Block[] {
  // Text around the blocks may be in any encoding.
  const given = decodeLeniently(bytes);
  const text = given.trimStart().startsWith('LS0tLS1')
    ? Buffer.from(given, 'base64').toString('latin1')
    : given;
  return text
    .split('-----BEGIN ')
    .slice(1)
    .map((part) => {
      const [label = '', body = '', end] = part.split('-----');
      const isWhole = end === `END ${label}` && part.includes(`${end}-----`);
      return { label, body: isWhole ? body.replace(/\\[nr]|\s/g, '') : undefined };
    });
}

function keyInDer(der: Uint8Array): KeyObject | undefined {
  for (const type of ['pkcs8', 'pkcs1', 'sec1'] as const) {
    const key = attempt(() => createPrivateKey({ key: Buffer.from(der), format: 'der', type }));
    if (key !== undefined) return key;
  }
  return undefined;
}

const OTHERS: readonly (readonly [RegExp, string])[] = [
  [PRIVATE_KEY, 'it holds a private key. Are the two files swapped?'],
  [CERTIFICATE, 'it holds a certificate. Are the two files swapped?'],
  [/REQUEST$/, 'it holds a request for a certificate. Give what the authority has made of it'],
  [/PUBLIC KEY$/, 'it holds a public key'],
  [/^(?:PKCS7|CMS)$/, 'it holds PKCS #7. Convert it with `openssl pkcs7 -print_certs`'],
  [/^OPENSSH/, 'it holds a key for SSH'],
];

/** The version 3 at the start of PKCS #12, and the type "signed data" of PKCS #7. */
const PKCS_12 = Buffer.from('02010330', 'hex');
const PKCS_7 = Buffer.from('2a864886f70d010702', 'hex');

function whatInstead(bytes: Uint8Array, [first]: readonly Block[]): string {
  if (bytes.length === 0) return 'it is empty';
  const start = Buffer.from(bytes.subarray(0, 16));
  if (first === undefined && start.subarray(2, 8).includes(PKCS_12))
    return 'it holds PKCS #12, which a node takes with --tls-pfx';
  const label =
    first?.label ??
    (start.includes(PKCS_7)
      ? 'PKCS7'
      : keyInDer(bytes)
        ? 'PRIVATE KEY'
        : attempt(() => new X509Certificate(bytes)) && 'CERTIFICATE');
  return (
    OTHERS.find(([pattern]) => pattern.test(label ?? ''))?.[1] ??
    'PEM has a line that begins with "-----BEGIN"'
  );
}

function attempt<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
