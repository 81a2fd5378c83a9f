/** Inspects certificates: whom they name, whether an authority has signed them, and which one the peer of a connection has presented. */

import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';

/** A certificate, followed by those that lead to its authority. */
export type Chain = readonly [X509Certificate, ...X509Certificate[]];

const NODE_NAME = /^URI:urn:wavetank:node:([1-9]\d{0,9})$/;
const MAX_CHAIN = 8;

/** The URI among the alternative names of a node's certificate. It is not a common name, so that no user name can be mistaken for it. */
export function nodeUri(node: number): string {
  return `urn:wavetank:node:${node}`;
}

/** Node writes a comma inside a name as an escape, so the list can be split. */
export function nodesNamedBy({ subjectAltName = '' }: X509Certificate): readonly number[] {
  return subjectAltName.split(', ').flatMap((name) => NODE_NAME.exec(name)?.slice(1).map(Number) ?? []);
}

/** The common name of a certificate; undefined unless it has exactly one. Node puts each part of a subject on its own line. */
export function commonNameOf({ subject }: X509Certificate): string | undefined {
  // For an empty subject, `subject` is undefined at run time, although its type is `string`.
  const names = ((subject as string | undefined) ?? '').split('\n').filter((part) => part.startsWith('CN='));
  return names.length === 1 ? names[0]?.slice('CN='.length) : undefined;
}

/** The certificate, and its issuers as far as they are among the known ones. If two issuers match, the one that expires later is used. */
export function chainOf(certificate: X509Certificate, known: readonly X509Certificate[]): Chain {
  const chain: [X509Certificate, ...X509Certificate[]] = [certificate];
  const longest = known.toSorted((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  for (let last = certificate; chain.length < MAX_CHAIN && last.subject !== last.issuer;) {
    const signed = last;
    const issuer = longest.find((one) => !chain.includes(one) && hasSigned(one, signed));
    if (issuer === undefined) break;
    chain.push((last = issuer));
  }
  return chain;
}

/** The certificate of a chain that expires first, which limits the validity of the chain. */
export function firstToExpire(chain: Chain): X509Certificate {
  return chain.reduce((first, one) => (Date.parse(one.validTo) < Date.parse(first.validTo) ? one : first));
}

function hasSigned(issuer: X509Certificate, signed: X509Certificate): boolean {
  return signed.checkIssued(issuer) && signed.verify(issuer.publicKey);
}

/** Checks signatures only. */
export function isSignedBy(chain: Chain, authorities: readonly X509Certificate[]): boolean {
  let [certificate] = chain;
  for (let depth = 0; depth < MAX_CHAIN; depth += 1) {
    const signed = certificate;
    if (authorities.some((issuer) => hasSigned(issuer, signed))) return true;
    const next = chain.find((issuer) => issuer !== signed && issuer.ca && hasSigned(issuer, signed));
    if (next === undefined) return false;
    certificate = next;
  }
  return false;
}

/** The certificate that the peer of a connection has presented. */
export interface Shown {
  readonly serial: string;
  readonly commonName: string | undefined;
  readonly nodes: readonly number[];
  /** Why the certificate is invalid, as a phrase that completes an error message; undefined if it is valid. */
  whyInvalid(authorities: readonly X509Certificate[], now: number): string | undefined;
}

/**
 * The key under which a socket caches its peer's certificate. A WeakMap would not work, because HTTP/2 gives a proxy in place of
 * the socket.
 */
const SHOWN = Symbol('shown certificate');

/** The certificate that the peer of a socket has presented; undefined if it presented none. */
export function shownOn(socket: TLSSocket & { [SHOWN]?: Shown | null }): Shown | undefined {
  if (socket[SHOWN] === undefined) socket[SHOWN] = readShown(socket);
  return socket[SHOWN] ?? undefined;
}

function readShown(socket: TLSSocket): Shown | null {
  const chain: X509Certificate[] = [];
  let link = socket.getPeerCertificate(true) as Partial<DetailedPeerCertificate> | null | undefined;
  while (link?.raw !== undefined && chain.length < MAX_CHAIN) {
    chain.push(new X509Certificate(link.raw));
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate;
  }
  const [certificate, ...issuers] = chain;
  if (certificate === undefined) return null;
  const { validFrom, validTo, serialNumber } = certificate;
  const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
  const fault = socket.authorized ? undefined : String(socket.authorizationError);
  /** The authorities for which `isSigned` was computed. They may be reloaded while the connection is open. */
  let checked: readonly X509Certificate[] | undefined;
  let isSigned = false;
  return {
    serial: serialNumber.replace(/^0+(?=.)/, ''),
    commonName: commonNameOf(certificate),
    nodes: nodesNamedBy(certificate),
    whyInvalid(authorities, now) {
      if (authorities !== checked) isSigned = isSignedBy([certificate, ...issuers], authorities);
      checked = authorities;
      if (!isSigned) return 'is not signed by an authority that this node trusts';
      if (now > to) return `expired on ${validTo}: renew it`;
      if (now < from) return `is valid only from ${validFrom} on: check the clocks`;
      return fault === undefined ? undefined : (FAULTS[fault] ?? `is not valid (${fault})`);
    },
  };
}

/** Descriptions of OpenSSL's error codes. */
const FAULTS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'is signed by an authority whose own certificate has expired',
  INVALID_PURPOSE:
    'is not made for this use: clients need the extended key usage clientAuth, nodes also serverAuth',
};
