/** Makes an authority, and certificates that it signs. Keys are ECDSA P-256. The library is large: import this file lazily. */

import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';

import * as x509 from '../libraries/x509.js';
import { nodeUri } from './certificates.js';

/** A certificate and its key, as PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

export interface Validity {
  readonly from: Date;
  readonly to: Date;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
/** Certificates are backdated by this much, because clocks differ. */
const BACKDATED_MS = 3_600_000;

export function validFor(days: number): Validity {
  return { from: new Date(Date.now() - BACKDATED_MS), to: new Date(Date.now() + days * 86_400_000) };
}

export function issueAuthority(validity: Validity): Promise<Issued> {
  // The name is random, because an old and a new authority are both trusted during a replacement, and their names must differ.
  return issue(`Wavetank test authority ${randomBytes(4).toString('hex')}`, undefined, validity, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ]);
}

/** Issues a certificate for all ports of a node. @param hosts the names and IP addresses at which clients reach it. */
export function issueForNode(
  authority: Issued,
  node: number,
  hosts: readonly string[],
  validity: Validity,
): Promise<Issued> {
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  return issue(`Wavetank node ${node}`, authority, validity, [
    ...leafExtensions([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    new x509.SubjectAlternativeNameExtension([...names, { type: 'url', value: nodeUri(node) }]),
  ]);
}

export function issueForClient(authority: Issued, user: string, validity: Validity): Promise<Issued> {
  return issue(user, authority, validity, leafExtensions([x509.ExtendedKeyUsage.clientAuth]));
}

function leafExtensions(usages: x509.ExtendedKeyUsage[]): x509.Extension[] {
  return [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(usages),
  ];
}

/** @param authority undefined for a certificate that signs itself. */
export async function issue(
  commonName: string,
  authority: Issued | undefined,
  { from, to }: Validity,
  extensions: readonly x509.Extension[],
): Promise<Issued> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const subject = new x509.Name([{ CN: [{ utf8String: commonName }] }]);
  const signer = authority && new x509.X509Certificate(authority.cert);
  const certificate = await x509.X509CertificateGenerator.create({
    // Positive, and without a leading zero.
    serialNumber: `4${randomBytes(16).toString('hex').slice(1)}`,
    subject,
    issuer: signer?.subjectName ?? subject,
    notBefore: from,
    notAfter: to,
    publicKey,
    signingKey: authority === undefined ? privateKey : await signingKeyOf(authority),
    signingAlgorithm: ALGORITHM,
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(signer?.publicKey ?? publicKey),
    ],
  });
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
  return { cert: `${certificate.toString('pem')}\n`, key };
}

function signingKeyOf({ key }: Issued): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  return webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, false, ['sign']);
}
