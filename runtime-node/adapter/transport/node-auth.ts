/** How nodes prove to each other that they belong to the cluster. All modes use TLS, so all traffic between nodes is encrypted. */

import { createHash } from 'node:crypto';
import type { ConnectionOptions, Server, TlsOptions, TLSSocket } from 'node:tls';

import type { TlsIdentity } from '../tls/server-certificate.js';
import { StartRefused } from '../support/start-refused.js';
import { shownOn } from '../tls/certificates.js';
import { contextOptionsOf, renewOn, type PortTls } from '../tls/port-tls.js';

/** How nodes prove to each other that they belong to the cluster. */
export type NodeAuth =
  /** Made by the node itself from `security.nodeCa`. */
  | { readonly mode: 'Authority'; readonly tls: PortTls }
  | { readonly mode: 'SharedSecret'; readonly secret: string }
  /** `thumbprints` are the SHA-256 hashes of the certificates of all nodes, in hexadecimal. */
  | { readonly mode: 'MutualTls'; readonly identity: TlsIdentity; readonly thumbprints: readonly string[] };

export interface Handshake {
  readonly client: ConnectionOptions;
  readonly server: TlsOptions;
  /** The reason why the other side of a finished handshake is not a node of the cluster; undefined if it is one. */
  distrust(socket: TLSSocket): string | undefined;
  /** The node ids that a trusted peer may claim. Absent if it may claim any id. */
  nodesOf?(socket: TLSSocket): readonly number[];
  /** Keeps the certificate of a server up to date. */
  renew?(server: Server): void;
}

const MIN_SECRET_LENGTH = 32;
/**
 * TLS options for a shared secret. With only this cipher, no handshake succeeds without the secret. TLS 1.3 would fall back to
 * certificates.
 */
const PRE_SHARED = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const;

/** @throws StartRefused for a short secret or an invalid thumbprint. */
export function handshakeOf(auth: NodeAuth): Handshake {
  if (auth.mode === 'Authority') return byAuthority(auth.tls);
  return auth.mode === 'SharedSecret'
    ? bySecret(auth.secret)
    : byCertificates(auth.identity, auth.thumbprints);
}

/** The PSK identity that both sides send. */
const IDENTITY = 'wavetank 2';

function bySecret(secret: string): Handshake {
  if (secret.length < MIN_SECRET_LENGTH) {
    throw new StartRefused(
      `the secret of the nodes needs ${MIN_SECRET_LENGTH} characters, but has ${secret.length}: make one with \`openssl rand -hex 32\``,
    );
  }
  const psk = createHash('sha256').update(secret).digest();
  return {
    client: {
      ...PRE_SHARED,
      pskCallback: () => ({ psk, identity: IDENTITY }),
      checkServerIdentity: () => undefined,
    },
    server: { ...PRE_SHARED, pskIdentityHint: IDENTITY, pskCallback: () => psk },
    distrust: () => undefined,
  };
}

/**
 * Mutual TLS with a certificate authority. An open connection survives the renewal of its certificates, but is closed when its
 * authority is no longer trusted.
 */
function byAuthority(tls: PortTls): Handshake {
  const version = { minVersion: 'TLSv1.3' } as const;
  // TLS does not reject the peer; `distrust` does, so that the log can say why.
  const options = (): ConnectionOptions & TlsOptions => ({
    ...contextOptionsOf(tls.current()),
    ...version,
    rejectUnauthorized: false,
  });
  const open = new Map<TLSSocket, number>();

  function whyNoNode(socket: TLSSocket, now: number): string | undefined {
    const shown = shownOn(socket);
    if (shown === undefined) return 'it shows no certificate: all nodes need --node-ca';
    const why = shown.whyInvalid(tls.current().authorities, now);
    if (why !== undefined) return `its certificate ${why}`;
    return shown.nodes.length > 0
      ? undefined
      : 'its certificate names no node: that of a client cannot be used between nodes';
  }

  tls.follow(() => {
    for (const [socket, openedAt] of open) if (whyNoNode(socket, openedAt) !== undefined) socket.destroy();
  });
  return {
    // Skip the check of the host name. A peer is identified by the node id in its certificate.
    get client() {
      return { ...options(), checkServerIdentity: () => undefined };
    },
    get server() {
      return { ...options(), requestCert: true };
    },
    distrust(socket) {
      const now = Date.now();
      open.set(
        socket.once('close', () => open.delete(socket)),
        now,
      );
      return whyNoNode(socket, now);
    },
    nodesOf: (socket) => shownOn(socket)?.nodes ?? [],
    renew: (server) => renewOn(server, tls, version),
  };
}

function byCertificates(identity: TlsIdentity, thumbprints: readonly string[]): Handshake {
  const pinned = thumbprints.map((text) => text.replace(/[:\s]/g, '').toLowerCase());
  if (pinned.length === 0 || !pinned.every((pin) => /^[\da-f]{64}$/.test(pin))) {
    throw new StartRefused(
      'each node needs a thumbprint of 64 hexadecimal digits: `openssl x509 -in node.crt -noout -fingerprint -sha256` prints it after the "="',
    );
  }
  // Turn off the checks of authority and host name. `distrust` compares the certificate with the pinned thumbprints instead.
  const options = { ...identity, minVersion: 'TLSv1.3', rejectUnauthorized: false } as const;
  return {
    client: options,
    server: { ...options, requestCert: true },
    distrust(socket) {
      const shown = socket.getPeerX509Certificate()?.fingerprint256.replaceAll(':', '').toLowerCase();
      if (shown === undefined) return 'it shows no certificate';
      return pinned.includes(shown) ? undefined : `its certificate ${shown} is not among --node-thumbprints`;
    },
  };
}
