/** The options of the transport between nodes. */

import type { NodeId } from '../../../core/machine/units.js';
import type { ClusterVersion } from '../../../core/versions/cluster-version.js';
import type { Codec } from '../host/codec.js';
import type { Address } from '../support/address.js';
import type { Log } from '../support/log.js';
import type { NodeAuth } from './node-auth.js';

/** The options of `openTransport`. */
export interface TransportOptions<Message> {
  readonly cluster: string;
  readonly node: NodeId;
  readonly partitions: number;
  readonly listen: Address;
  /** How nodes authenticate each other. Without it, anybody who reaches the port can act as a node. */
  readonly auth?: NodeAuth | undefined;
  /** The other nodes, as they are known at the start. */
  readonly peers: ReadonlyMap<NodeId, Address>;
  /**
   * Whether nodes that are not among the peers may connect, and be answered at the address that they advertise. The transport
   * does not check cluster membership; the machine does.
   */
  readonly isOpen?: boolean;
  /** Addresses of nodes whose ids are not known, for a node that joins. */
  readonly seeds?: readonly Address[];
  /** The address at which peers reach this node; `listen` unless given. */
  readonly advertised?: Address;
  /** Gives the URL at which clients reach this node. It is sent in every handshake. */
  readonly clientUrl?: () => string;
  readonly codec: Codec<readonly Message[]>;
  /** Which messages may overtake others. Without it, all messages to a peer keep their order, and wait for a large one before them. */
  readonly order?: MessageOrder<Message>;
  readonly log: Log;
  /** Called at most once, if another process with the same node id is already in the cluster. This process should then end. */
  readonly onRejected?: (reason: string) => void;
  /** Releases that know this version are accepted, until `endPreviousProtocol`. Default: the current version. */
  readonly clusterVersion?: ClusterVersion;
  /** This node has finalized an upgrade in an earlier run. */
  readonly isUpgraded?: boolean;
  /** Larger frames are neither sent nor read. */
  readonly maxFrameBytes?: number;
  /** The maximum number of bytes queued for one slow peer; one frame may always be queued. */
  readonly maxQueuedBytes?: number;
  /** The part of that queue for large requests, and likewise for large answers (`requestOf`). One always fits. @internal */
  readonly maxRepeatedBytes?: number;
  /** The first wait before a lost connection is tried again; it doubles from there. */
  readonly firstReconnectMs?: number;
  readonly longestReconnectMs?: number;
  /** The interval of the heartbeats that both sides of a connection send. */
  readonly beatMs?: number;
  /** A connection that is silent for this long is replaced, unless it recovers before the new one is up. */
  readonly silenceMs?: number;
}

/** Which messages may overtake others. */
export interface MessageOrder<Message> {
  /**
   * Messages of one series arrive in the order in which they were sent. Those of different series, and those of none
   * (undefined), may overtake each other.
   */
  readonly seriesOf: (message: Message) => number | undefined;
  /** Whether a message is large enough to delay small ones; an estimate is enough. */
  readonly isLarge: (message: Message) => boolean;
  /** For a message of a series that is repeated until it is answered: what its copies have in common. @internal */
  readonly placeOf?: (message: Message) => string | undefined;
  /** For a large request that is repeated until it is answered, and for a large answer to one: which it is. @internal */
  readonly requestOf?: (message: Message) => { readonly id: string; readonly isAnswer: boolean } | undefined;
}
