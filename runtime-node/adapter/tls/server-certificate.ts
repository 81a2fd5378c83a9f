/** The certificate that a node presents to clients, read from files and validated before use. */

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

import { decodeText } from '../support/decode-text.js';
import { secretsIn } from '../support/secret-file.js';
import { StartRefused } from '../support/start-refused.js';
import { chainOf } from './certificates.js';
import { isPem, readCertificates, readPrivateKey } from './pem-files.js';

/** Where the certificate and its key are. */
export type TlsFiles =
  | { readonly type: 'Pem'; readonly cert: string; readonly key: string }
  | { readonly type: 'Pfx'; readonly pfx: string; readonly passphraseFile?: string };

/** A certificate and its key, in the form that Node takes. */
export type TlsIdentity =
  { readonly cert: Buffer; readonly key: Buffer } | { readonly pfx: Buffer; readonly passphrase?: string };

export interface TlsReading {
  readonly read?: (path: string) => Buffer;
  /** The prefix of the files' flags, for messages. */
  readonly flag?: '--tls' | '--node';
}

/** The paths of the files, the certificate's first. */
export function pathsOf(files: TlsFiles): readonly string[] {
  if (files.type === 'Pem') return [files.cert, files.key];
  return files.passphraseFile === undefined ? [files.pfx] : [files.pfx, files.passphraseFile];
}

/**
 * @param now in milliseconds since 1970.
 * @throws StartRefused that says what is wrong with which file.
 */
export function readTlsIdentity(
  files: TlsFiles,
  now: number,
  { read = readFileSync, flag = '--tls' }: TlsReading = {},
): TlsIdentity {
  if (files.type === 'Pem') {
    const certificates = readParsed(files.cert, `${flag}-cert`, read, readCertificates);
    const privateKey = readParsed(files.key, `${flag}-key`, read, readPrivateKey);
    const own = certificates.find((one) => one.checkPrivateKey(privateKey));
    if (own === undefined) {
      throw new StartRefused(
        `the key in ${files.key} (${flag}-key) is not the one of the certificate in ${files.cert} (${flag}-cert).`,
      );
    }
    // TLS needs the node's own certificate first, and then each one's issuer.
    const cert = Buffer.from([...new Set([...chainOf(own, certificates), ...certificates])].join(''));
    const key = Buffer.from(privateKey.export({ type: 'pkcs8', format: 'pem' }));
    const reason = whyUnusable({ cert, key });
    if (reason !== undefined)
      throw new StartRefused(`TLS cannot use ${files.cert} (${flag}-cert): ${reason}.`);
    refuseUntimely(own, files.cert, now);
    return { cert, key };
  }
  const identity = readPfx(files, read);
  refuseUntimely(ownCertificate(identity), files.pfx, now);
  return identity;
}

function readPfx(
  { pfx: path, passphraseFile }: TlsFiles & { type: 'Pfx' },
  read: (path: string) => Buffer,
): TlsIdentity {
  const pfx = readNamedFile(path, '--tls-pfx', read);
  const text = passphraseFile && readParsed(passphraseFile, '--tls-passphrase-file', read, passphraseIn);
  // `echo secret > file` on Windows leaves a blank before the line end.
  const tried =
    text === undefined
      ? [{ pfx }]
      : [...new Set([text, text.trim(), ...linesOf(text)])].map((passphrase) => ({ pfx, passphrase }));
  const reasons = tried.map(whyUnusable);
  const usable = tried[reasons.indexOf(undefined)];
  if (usable !== undefined) return usable;
  const reason = reasons.find((one) => !/mac verify failure/i.test(one ?? ''));
  if (reason === undefined)
    throw new StartRefused(
      `the passphrase for ${path} (--tls-pfx) is wrong or missing: give it with --tls-passphrase-file.`,
    );
  const why = isPem(pfx)
    ? 'it is PEM, which goes into --tls-cert and --tls-key'
    : /unsupported/i.test(reason)
      ? 'its encryption is too old for OpenSSL 3. Unpack it with `openssl pkcs12 -legacy -nodes`, and give the result to --tls-cert and --tls-key'
      : reason;
  throw new StartRefused(`${path} (--tls-pfx) is not a PKCS #12 file that can be used: ${why}.`);
}

/**
 * The candidate passphrases in a file. A wrong one is harmless, so even lines that look like comments count. Their number is
 * limited, because each try is slow.
 */
function linesOf(text: string): readonly string[] {
  const lines = text.split(/[\r\n]/).map((line) => line.trim());
  return [
    ...secretsIn(text).secrets.map((secret) => secret.text),
    ...lines.filter((line) => line !== ''),
  ].slice(0, MAX_TRIED_LINES);
}

const MAX_TRIED_LINES = 32;

function passphraseIn(bytes: Uint8Array): string {
  try {
    return decodeText(bytes).replace(/\r?\n$/, '');
  } catch (error) {
    throw new Error(`cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** @param parse throws the rest of a sentence about the file. @throws StartRefused */
export function readParsed<Parsed>(
  path: string,
  flag: string,
  read: (path: string) => Buffer,
  parse: (bytes: Buffer) => Parsed,
): Parsed {
  const bytes = readNamedFile(path, flag, read);
  try {
    return parse(bytes);
  } catch (error) {
    throw new StartRefused(`${path} (${flag}) ${(error as Error).message}`.replace(/(?<!\?)$/, '.'));
  }
}

/** @throws StartRefused that names the file and its flag. */
export function readNamedFile(
  path: string,
  flag: string,
  read: (path: string) => Buffer,
  refusal: (problem: string) => Error = (problem) => new StartRefused(`${problem}.`),
): Buffer {
  try {
    return read(path);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    const why =
      code === 'ENOENT'
        ? 'there is no such file'
        : code === 'EACCES'
          ? 'this user may not read it'
          : code === 'EISDIR'
            ? 'it is a folder. Docker makes one when the file of a mount is missing'
            : String(error);
    throw refusal(`cannot read ${path} (${flag}): ${why}`);
  }
}

function whyUnusable(identity: TlsIdentity): string | undefined {
  try {
    createSecureContext(identity);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

export function ownCertificate(identity: TlsIdentity): X509Certificate | undefined {
  return certificatesOf(identity)[0];
}

/**
 * The certificates of a TLS identity, the node's own first. For PKCS #12, Node exposes only the node's certificate and its
 * issuer, through an undeclared API.
 */
export function certificatesOf(identity: TlsIdentity): readonly X509Certificate[] {
  if ('cert' in identity && isPem(Buffer.from(identity.cert)))
    return readCertificates(Buffer.from(identity.cert));
  const inner = createSecureContext(identity).context as Partial<
    Record<'getCertificate' | 'getIssuer', () => Buffer | null>
  >;
  return [inner.getCertificate?.(), inner.getIssuer?.()].flatMap((der) =>
    der ? [new X509Certificate(der)] : [],
  );
}

function refuseUntimely(certificate: X509Certificate | undefined, path: string, now: number): void {
  if (certificate === undefined) return;
  const { validFrom, validTo } = certificate;
  if (now > Date.parse(validTo))
    throw new StartRefused(`the certificate in ${path} expired on ${validTo}: give one that is valid.`);
  if (now < Date.parse(validFrom)) {
    throw new StartRefused(
      `the certificate in ${path} is valid only from ${validFrom} on: give another one, or set the clock.`,
    );
  }
}
