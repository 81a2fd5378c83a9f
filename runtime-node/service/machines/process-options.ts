/** The options of every node process, whether it runs the store or a machine of the user. */

import { isHostName } from '../http/foreign-pages.js';
import type { ClientLimits } from '../http/limits.js';
import type { RecordOptions } from '../../adapter/recorder/options.js';
import type { SecurityFiles } from '../security/security.js';
import type { Address } from '../../adapter/support/address.js';
import type { Log } from '../../adapter/support/log.js';
import type { TlsIdentity } from '../../adapter/tls/server-certificate.js';
import type { NodeAuth } from '../../adapter/transport/node-auth.js';
import { ANY, type Known } from '../../../core/machine/known-options.js';
import { FLAG, type Check } from '../../../core/machine/value-checks.js';

/** A node's identity, its listening addresses, and its data folder. */
export interface ProcessOptions {
  readonly cluster: string;
  readonly node: number;
  /** The initial voters of the cluster, including this node, each with its peer address. Empty for a node that joins a running cluster. */
  readonly peers: ReadonlyMap<number, Address>;
  readonly clientAddress: Address;
  /** The address on which this node listens for its peers. It equals its own entry in `peers`, unless they reach it through a proxy. */
  readonly peerAddress: Address;
  /** The certificate and key. If given, clients must use TLS. */
  readonly tls?: TlsIdentity;
  /** Changes of the cluster by REST and gRPC need one of these keys. They add to the permissions of an access file. */
  readonly adminApiKeys?: readonly string[] | undefined;
  /** How nodes authenticate each other without the authority `security.nodeCa`. */
  readonly nodeAuth?: NodeAuth | undefined;
  /** Certificates that are renewed from their files, access control, and the audit log. */
  readonly security?: SecurityFiles;
  /**
   * Lets the node listen beyond loopback although it does not authenticate its clients or its peers. Anybody who reaches such a
   * port can read, write and erase all data. Without this option, the node refuses to start.
   */
  readonly allowUnauthenticated?: boolean | undefined;
  /**
   * More host names under which the node answers requests without credentials, such as that of a proxy. It always answers under
   * IP addresses, `localhost`, and the names in its own addresses and its certificate.
   */
  readonly allowedHosts?: readonly string[] | undefined;
  /** The node makes this folder private to its user. */
  readonly dataFolder: string;
  readonly log: Log;
  /** Called when the node cannot continue; it has stopped by then. */
  readonly onFatal: (reason: string) => void;
  /** The limits of the port for clients; see `wavetank settings`. */
  readonly limits?: Partial<ClientLimits>;
  /** If set, the node records its recent inputs for `wavetank replay`; `{}` for the defaults. */
  readonly record?: RecordOptions;
}

export const ADDRESS: Known<Address> = { host: ANY, port: ANY };
const IDENTITY: Known<TlsIdentity> = { cert: ANY, key: ANY, pfx: ANY, passphrase: ANY };
const HOST_NAME: Check = (given, name) =>
  isHostName(given)
    ? undefined
    : `${name} must be a host name without a scheme, a port or a *, such as db.example`;
const TLS_FILES = { type: ANY, cert: ANY, key: ANY, pfx: ANY, passphraseFile: ANY } as const;

/** The limits that have an effect depend on what the process hosts. */
export const PROCESS: Known<Omit<ProcessOptions, 'limits'>> = {
  cluster: ANY,
  node: ANY,
  peers: ANY,
  clientAddress: ADDRESS,
  peerAddress: ADDRESS,
  tls: IDENTITY,
  adminApiKeys: ANY,
  nodeAuth: { mode: ANY, tls: ANY, secret: ANY, identity: IDENTITY, thumbprints: ANY },
  security: {
    tls: TLS_FILES,
    accessFile: ANY,
    clientCa: ANY,
    nodeCa: ANY,
    nodeTls: TLS_FILES,
    auditLog: ANY,
  },
  allowUnauthenticated: FLAG,
  allowedHosts: [HOST_NAME],
  dataFolder: ANY,
  log: ANY,
  onFatal: ANY,
  record: { folder: ANY, maxBytes: ANY, maxAgeMs: ANY, isRedacted: FLAG, systemFile: ANY },
};

export const REQUIRED_OF_PROCESS: readonly (keyof ProcessOptions)[] = [
  'cluster',
  'node',
  'peers',
  'clientAddress',
  'peerAddress',
  'dataFolder',
  'log',
  'onFatal',
];
