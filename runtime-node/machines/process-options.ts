/** What every node process is given, whether it runs the store or a machine of the user. */

import type { ClientLimits } from '../http/limits.js';
import type { RecordOptions } from '../recorder/options.js';
import type { SecurityFiles } from '../security/security.js';
import type { Address } from '../support/address.js';
import type { Log } from '../support/log.js';
import type { TlsIdentity } from '../tls/server-certificate.js';
import type { NodeAuth } from '../transport/node-auth.js';

/** Who a node is, where it listens, and where it keeps its data. */
export interface ProcessOptions {
  readonly cluster: string;
  readonly node: number;
  /**
   * Every voter with whom the cluster begins, with the address on which it listens for the others; this node included.
   * Empty for a node that joins a running cluster.
   */
  readonly peers: ReadonlyMap<number, Address>;
  readonly clientAddress: Address;
  /** Where this node listens for the others; its own entry of `peers`, unless the way to it leads through a proxy. */
  readonly peerAddress: Address;
  /** With it, clients speak TLS with this node. */
  readonly tls?: TlsIdentity;
  /** Changes of the cluster by REST and gRPC need one of these keys. Without the option anybody may make them. */
  readonly adminApiKeys?: readonly string[] | undefined;
  /** How nodes authenticate each other; not at all by default. */
  readonly nodeAuth?: NodeAuth | undefined;
  /** Certificates that are renewed from their files, access control, and the audit log. */
  readonly security?: SecurityFiles;
  readonly dataFolder: string;
  readonly log: Log;
  /** Called when the node can go on no longer; it has stopped by then. */
  readonly onFatal: (reason: string) => void;
  /** The limits of the port for clients; see `wavetank settings`. */
  readonly limits?: Partial<ClientLimits>;
  /** With it, the node keeps its recent inputs for `wavetank replay`; `{}` for the defaults. */
  readonly record?: RecordOptions;
}
