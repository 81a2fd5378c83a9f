/**
 * The hello: the first frame from each side of a connection, with the sender's identity and the settings that both sides must
 * share. Nodes of different clusters, or with different settings, must not exchange a single message.
 */

import {
  CLUSTER_VERSION,
  CLUSTER_VERSIONS,
  KNOWN_VERSIONS,
  PREVIOUS_VERSION,
  releaseOf,
  type KnownVersion,
} from '../../../core/versions/cluster-version.js';
import type { Decoded } from '../host/codec.js';

/** Enough for any hello, and small enough that an unknown client's first bytes cost nothing. */
export const MAX_HELLO_BYTES = 4 << 10;

const MAGIC = 'wavetank-peer';

export interface Hello {
  /** The oldest protocol version that the node speaks: that of its cluster version. */
  readonly version: number;
  /** The second protocol version, if the node speaks several. */
  readonly newest?: number;
  /** The protocol versions after the second. */
  readonly later?: readonly number[];
  /** The node has finalized an upgrade, so its messages make a node at an earlier cluster version finalize too. */
  readonly isUpgraded?: true;
  readonly cluster: string;
  readonly node: number;
  readonly partitions: number;
  /** The node's HOST:PORT, for peers that do not know it from elsewhere. Empty if the sender only asks for a hello. */
  readonly address: string;
  /** The base URL at which clients reach the node; empty if it advertises none. */
  readonly client: string;
  /** An id that differs between any two processes, and between two runs of one. */
  readonly run: string;
  /** Set if the receiver is refused: the address of another connected process with the same node id. */
  readonly twin?: string;
}

/** The protocol fields of a hello at this cluster version. A node speaks the protocol of its version, and all later ones. */
export function protocolsAt(own: KnownVersion): Pick<Hello, 'version' | 'newest' | 'later'> {
  const [newest, ...later] = KNOWN_VERSIONS.filter((each) => each > own).map(
    (each) => CLUSTER_VERSIONS[each].protocol,
  );
  return {
    version: CLUSTER_VERSIONS[own].protocol,
    ...(newest !== undefined && { newest }),
    ...(later.length > 0 && { later }),
  };
}

/** The cluster version of the node that sent this hello; undefined if this program does not know it. */
export function clusterVersionIn({ version }: Pick<Hello, 'version'>): KnownVersion | undefined {
  return KNOWN_VERSIONS.find((each) => CLUSTER_VERSIONS[each].protocol === version);
}

/** The newest cluster version that the sender's program knows. Each version after ours has one further protocol. */
export function newestVersionIn(hello: Hello): number {
  return (clusterVersionIn(hello) ?? CLUSTER_VERSION) + protocolsOf(hello).length - 1;
}

export function encodeHello(hello: Hello): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ magic: MAGIC, ...hello }));
}

export function decodeHello(bytes: Uint8Array): Decoded<Hello> {
  let said: Partial<Hello> & { readonly magic?: unknown };
  try {
    const parsed: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    said = typeof parsed === 'object' && parsed !== null ? parsed : {};
  } catch {
    return { ok: false, reason: 'it does not speak the protocol of Wavetank nodes' };
  }
  const { magic, version, cluster, node, partitions, address = '', client = '' } = said;
  const { run = '', twin, newest, later, isUpgraded } = said;
  if (magic !== MAGIC || typeof version !== 'number') {
    return { ok: false, reason: 'it does not speak the protocol of Wavetank nodes' };
  }
  const areTexts = [cluster, address, client, run, twin ?? ''].every((text) => typeof text === 'string');
  if (typeof cluster !== 'string' || !areTexts || !isCount(node) || !isCount(partitions)) {
    return { ok: false, reason: `its greeting is incomplete (protocol version ${version})` };
  }
  const value = {
    version,
    cluster,
    node,
    partitions,
    address,
    client,
    run,
    ...(isCount(newest) && { newest }),
    ...(Array.isArray(later) && later.every(isCount) && { later }),
    ...(isUpgraded === true && { isUpgraded }),
  };
  return { ok: true, value: twin === undefined ? value : { ...value, twin } };
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0;
}

/** The protocol versions of a hello, oldest first. */
function protocolsOf({ version, newest, later = [] }: Hello): readonly number[] {
  return newest === undefined ? [version] : [version, newest, ...later];
}

/** The newest protocol version that both speak; undefined for none. */
function sharedVersion(mine: Hello, theirs: Hello): number | undefined {
  return protocolsOf(mine).findLast((version) => protocolsOf(theirs).includes(version));
}

/** Whether the sender's folder must be converted before it can take part. */
export function isOld(hello: Hello): boolean {
  return hello.version < CLUSTER_VERSIONS[PREVIOUS_VERSION].protocol;
}

/** The reason why the versions of two nodes are incompatible; undefined if they are compatible. */
export function versionConflict(mine: Hello, theirs: Hello): string | undefined {
  const [own, other] = [clusterVersionIn(mine), clusterVersionIn(theirs)];
  if (isOld(theirs) && other !== undefined) {
    if (theirs.address === '') return undefined;
    return `it has cluster version ${other}: stop that node, and start it with ${releaseOf(CLUSTER_VERSION)}, which converts its folder`;
  }
  if (sharedVersion(mine, theirs) === undefined) {
    const newest = protocolsOf(theirs).at(-1) as number;
    const program = clusterVersionIn({ version: newest });
    if (program === undefined || own === undefined || program > own)
      return `it speaks protocol version ${newest}, this node ${protocolsOf(mine).at(-1)}: run the same version on both`;
    return (
      `it runs ${releaseOf(program)} with protocol version ${newest}, and this node uses the formats of cluster version ${own} (protocol version ${mine.version}), ` +
      `because its upgrade is finalized or it began with an empty folder: start that node with ${releaseOf(CLUSTER_VERSION)}`
    );
  }
  if (own === undefined || other === undefined || own === other) return undefined;
  // Refuse a node that began empty at a later cluster version than the others: it would use features that they have not
  // enabled.
  const isEarlier = own < other;
  if ((isEarlier ? theirs : mine).isUpgraded === true) return undefined;
  const [earlier, later] = isEarlier ? [mine, theirs] : [theirs, mine];
  return (
    `node ${later.node} began with an empty folder at cluster version ${Math.max(own, other)}, and node ${earlier.node} has cluster version ${Math.min(own, other)}: ` +
    'stop the one that is new to the cluster, empty its data folder, and start it while the others run'
  );
}

/**
 * The reason for refusing the other side; undefined if it is accepted.
 *
 * @param peers the expected nodes; undefined if any node of the cluster may connect, because its members change.
 */
export function disagreement(
  mine: Hello,
  theirs: Hello,
  peers: readonly number[] | undefined,
): string | undefined {
  const conflict = versionConflict(mine, theirs);
  if (conflict !== undefined) return conflict;
  if (theirs.cluster !== mine.cluster) {
    return `it is of cluster "${theirs.cluster}", this node of "${mine.cluster}": check --peers and --cluster`;
  }
  if (theirs.partitions !== mine.partitions) {
    return `it has ${theirs.partitions} partitions, this node ${mine.partitions}: check --partitions`;
  }
  if (theirs.node === mine.node) {
    return `it says that it is node ${theirs.node}, as this one: two nodes have the same --id, or --peers is wrong`;
  }
  if (peers !== undefined && !peers.includes(theirs.node)) {
    return `it says that it is node ${theirs.node}, but node ${peers.join(' or ')} was expected: check --id and --peers`;
  }
  return undefined;
}
