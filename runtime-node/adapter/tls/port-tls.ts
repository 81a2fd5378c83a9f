/** The certificate of a port and the authorities that it trusts, read from files and renewed while the node runs. */

import { constants, type X509Certificate } from 'node:crypto';
import type { SecureContextOptions, Server } from 'node:tls';

import {
  certificatesOf,
  ownCertificate,
  pathsOf,
  readParsed,
  readTlsIdentity,
  type TlsFiles,
  type TlsIdentity,
} from './server-certificate.js';
import { StartRefused } from '../support/start-refused.js';
import { chainOf, firstToExpire, isSignedBy, nodesNamedBy, nodeUri } from './certificates.js';
import { readCertificates, trustedPem } from './pem-files.js';
import { reloading, type ReadFile, type Reloading } from './reloading.js';

export interface PortCredentials {
  readonly identity: TlsIdentity;
  readonly certificate: X509Certificate | undefined;
  /** The authorities of the certificates that the other side may present; empty if it is asked for none. */
  readonly authorities: readonly X509Certificate[];
}

/** @opaque */
export type PortTls = Reloading<PortCredentials>;

const SERVER_AND_CLIENT_AUTH = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/** A `PortTls` for a certificate and key that were given in memory, and so are never reloaded. */
export function fixedTls(identity: TlsIdentity): PortTls {
  return reloading([], () => ({ identity, certificate: ownCertificate(identity), authorities: [] }));
}

/** @throws StartRefused */
export function clientPortTls(own: TlsFiles, caFile: string | undefined): PortTls {
  return reloading([...pathsOf(own), ...(caFile === undefined ? [] : [caFile])], (read) => {
    const identity = readTlsIdentity(own, Date.now(), { read });
    const authorities = caFile === undefined ? [] : readAuthorities(caFile, '--client-ca', read);
    return { identity, certificate: ownCertificate(identity), authorities };
  });
}

/** Refuses a certificate that the other nodes would refuse. @throws StartRefused */
export function peerPortTls(own: TlsFiles, flag: '--tls' | '--node', caFile: string, node: number): PortTls {
  return reloading([...pathsOf(own), caFile], (read) => {
    const identity = readTlsIdentity(own, Date.now(), { read, flag });
    const authorities = readAuthorities(caFile, '--node-ca', read);
    const certificate = ownCertificate(identity);
    // Node does not show the chain inside a PKCS #12 file.
    const issuers = 'cert' in identity ? certificatesOf(identity).slice(1) : undefined;
    const problem = certificate && problemWithOwn(certificate, issuers, authorities, node);
    if (problem !== undefined) throw new StartRefused(`the certificate in ${pathsOf(own)[0]} ${problem}.`);
    return { identity, certificate, authorities };
  });
}

function problemWithOwn(
  certificate: X509Certificate,
  issuers: readonly X509Certificate[] | undefined,
  authorities: readonly X509Certificate[],
  node: number,
): string | undefined {
  const named = nodesNamedBy(certificate);
  if (!named.includes(node)) {
    const whose = named.length === 0 ? 'names no node' : `is that of node ${named.join(', ')}`;
    return `${whose}, and this is node ${node}: it needs the alternative name URI:${nodeUri(node)}, as \`wavetank certs\` writes it`;
  }
  if (issuers !== undefined && !isSignedBy([certificate, ...issuers], authorities))
    return 'is not signed by an authority in --node-ca: add its authority to that file, or append its intermediate authority to the certificate';
  const usages = certificate.keyUsage as readonly string[] | undefined;
  return usages === undefined || SERVER_AND_CLIENT_AUTH.every((usage) => usages.includes(usage))
    ? undefined
    : 'needs both extended key usages, serverAuth and clientAuth: nodes connect to each other';
}

function readAuthorities(path: string, flag: string, read: ReadFile): readonly X509Certificate[] {
  const authorities = readParsed(path, flag, read, readCertificates);
  if (authorities.every(({ validTo }) => Date.parse(validTo) < Date.now()))
    throw new StartRefused(
      `the authority in ${path} (${flag}) expired on ${authorities[0]?.validTo}: give one that is valid.`,
    );
  return authorities;
}

export function contextOptionsOf({ identity, authorities }: PortCredentials): SecureContextOptions {
  if (authorities.length === 0) return identity;
  // Session tickets are off, because the peer of a resumed session does not present its certificate chain again.
  return { ...identity, ca: authorities.map(trustedPem), secureOptions: constants.SSL_OP_NO_TICKET };
}

/** New connections of the server get the newest certificate; open ones stay. */
export function renewOn(server: Server, tls: PortTls, more: SecureContextOptions = {}): void {
  server.once(
    'close',
    tls.follow((now) => server.setSecureContext({ ...contextOptionsOf(now), ...more })),
  );
}

const firstToExpireOf = new WeakMap<PortCredentials, Expiring>();

interface Expiring {
  /** The first certificate of the port's own chain to expire. */
  readonly own: X509Certificate | undefined;
  /** The first to expire among the longest-lasting trusted chain and the root of the port's own chain. */
  readonly trusted: X509Certificate | undefined;
}

/** The certificates whose expiry will break the port. */
export function expiringOf(credentials: PortCredentials): Expiring {
  const known = firstToExpireOf.get(credentials);
  if (known !== undefined) return known;
  const { identity, certificate, authorities } = credentials;
  const chains = authorities.map((authority) => chainOf(authority, authorities));
  const [longest] = chains
    .filter(([lowest]) => !chains.some((chain) => chain.includes(lowest, 1)))
    .map(firstToExpire)
    .sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  const shown = certificatesOf(identity);
  const chain = certificate === undefined ? [] : chainOf(certificate, [...shown, ...authorities]);
  // A self-signed authority in the chain counts for the expiry of the trusted authorities, not for that of the port's own
  // certificate.
  const isRoot = (one: X509Certificate): boolean => authorities.includes(one) && one.subject === one.issuer;
  const expiring = {
    own: certificate && firstToExpire([certificate, ...chain.filter((one) => !isRoot(one))]),
    trusted: longest && firstToExpire([longest, ...chain.filter(isRoot)]),
  };
  firstToExpireOf.set(credentials, expiring);
  return expiring;
}
