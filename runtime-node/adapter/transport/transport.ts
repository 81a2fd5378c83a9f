/**
 * The transport between nodes: one connection to each peer for sending and one from each for receiving, with length-prefixed
 * frames. Delivery is not guaranteed, but delivered messages are intact and in order.
 *
 * Both sides of a connection send heartbeats. While a connection is silent, nothing is sent on it and another one is tried; the
 * first that answers is used. So a restored network is used at once, and a process that was only paused loses no connection.
 * Messages that were delayed on the way are dropped.
 */

import { randomUUID } from 'node:crypto';

import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { CLUSTER_VERSION, type ClusterVersion } from '../../../core/versions/cluster-version.js';
import { decodeSafely } from '../host/codec.js';
import type { TransportPort } from '../host/host.js';
import type { PeerListener, Peers, Supervisor } from '../host/supervisor.js';
import { formatAddress, parseAddress, type Address } from '../support/address.js';
import { listen } from '../support/listen.js';
import { createFrameSender } from './frame-sender.js';
import { protocolsAt, type Hello } from './hello.js';
import { createIncoming } from './incoming.js';
import { handshakeOf } from './node-auth.js';
import type { TransportOptions } from './options.js';
import { createPeerLinks } from './peer-links.js';
import { startPulse } from './pulse.js';

/** The open connections of a node to its peers. */
export interface Transport<Message> extends TransportPort<Message> {
  /** Where this node listens for its peers. */
  readonly address: Address;
  /** Replaces the list of the other nodes and their addresses. */
  setPeers(peers: ReadonlyMap<NodeId, Address>): void;
  /** The client URL that another node last advertised; undefined if it never did. */
  clientUrlOf(peer: NodeId): string | undefined;
  /**
   * Call it when an upgrade to this cluster version (by default the current one) is finalized. From then on, peers whose release
   * lacks that version are refused.
   */
  endPreviousProtocol(clusterVersion?: ClusterVersion): void;
  /** Replaces all connections, so that the peers get this node's current hello. @internal */
  renew(): void;
  /** The listener gets the hello of each accepted peer, before any message of that connection. @internal */
  followHellos(listener: (hello: Hello) => void): void;
  /**
   * The listener gets the id of a peer whenever a connection reaches another process than the one that has last connected under that
   * id, before any message of that connection. @internal
   */
  followProcesses(listener: (peer: NodeId) => void): void;
  /** The hello of a peer to which this node is connected now. @internal */
  helloOf(peer: NodeId): Hello | undefined;
  /** Why at least half of the nodes that answer, counting this one, do not talk to it; undefined if they do. @internal */
  whyRefused(): string | undefined;
  /** Resolves when each peer was tried once, so that `whyRefused` knows of it. @internal */
  tried(): Promise<void>;
  /** Lets the supervisor of the user's code exchange news with those of the peers. @internal */
  connectSupervisor(supervisor: Supervisor, report: Peers['report']): void;
  close(): Promise<void>;
}

/** Fits the largest value of a client, without base64, plus the message around it. */
export const MAX_FRAME_BYTES = 80 << 20;
const BEAT_MS = 400;
const SILENCE_MS = 1_500;

/**
 * Opens the TCP connections between nodes. It listens at once, so that a port in use is reported early, and connects to its peers
 * at `start`.
 *
 * @throws StartRefused when the address cannot be listened on.
 */
export async function openTransport<Message>(
  options: TransportOptions<Message>,
): Promise<Transport<Message>> {
  const { cluster, node, partitions, codec, log, maxFrameBytes = MAX_FRAME_BYTES } = options;
  const clientUrls = new Map<NodeId, string>();
  const handshake = options.auth && handshakeOf(options.auth);
  const run = randomUUID();
  const pulse = startPulse(options.beatMs ?? BEAT_MS);
  const silenceMs = options.silenceMs ?? SILENCE_MS;
  let clusterVersion = options.clusterVersion ?? CLUSTER_VERSION;
  let isUpgraded = options.isUpgraded === true;
  let isStarted = false;
  const helloListeners: ((hello: Hello) => void)[] = [];
  const processListeners: ((peer: NodeId) => void)[] = [];
  /** The `run` of the process that has last connected under each node id. */
  const senders = new Map<number, string>();
  let supervision: PeerListener | undefined;
  let receive: ((from: NodeId, messages: readonly Message[]) => void) | undefined;

  // The port may be known only once the node listens on it; no hello is sent before that.
  let reachableAt = options.advertised ?? options.listen;
  function hello(): Hello {
    const client = options.clientUrl?.() ?? '';
    return {
      ...protocolsAt(clusterVersion),
      ...(isUpgraded && { isUpgraded }),
      cluster,
      node,
      partitions,
      address: formatAddress(reachableAt),
      client,
      run,
    };
  }

  /** Records a peer's client URL. A peer that is still starting has none yet. */
  function learn(said: Hello): void {
    if (said.client !== '') clientUrls.set(nodeId(said.node), said.client);
    for (const listener of helloListeners) listener(said);
    if (senders.get(said.node) === said.run) return;
    for (const listener of processListeners) listener(nodeId(said.node));
  }

  /** Decodes a frame and delivers its messages. Returns the reason if it cannot be decoded. */
  function deliver(from: NodeId, body: Uint8Array): string | undefined {
    const decoded = decodeSafely(codec, body);
    if (!decoded.ok) return decoded.reason;
    receive?.(from, decoded.value);
    return undefined;
  }

  /** Delivers this node's messages to itself without a socket. They are encoded and decoded like all others. */
  function deliverToItself(messages: readonly Message[]): void {
    if (!isStarted) return;
    const problem = deliver(node, codec.encode(messages));
    if (problem !== undefined) log.error({}, `a message of this node to itself cannot be read: ${problem}`);
  }

  const links = createPeerLinks(options, {
    hello,
    handshake,
    pulse,
    silenceMs,
    maxFrameBytes,
    learn,
    heardNews: (peer, news) => supervision?.heard(peer, news),
  });
  const sendFrames = createFrameSender(options, maxFrameBytes);
  const incoming = createIncoming({
    handshake,
    hello,
    peers: options.isOpen === true ? undefined : [...options.peers.keys()],
    pulse,
    staleMs: 2 * silenceMs,
    maxFrameBytes,
    log,
    greeted(said) {
      learn(said);
      senders.set(said.node, said.run);
      supervision?.connected();
      links.came(nodeId(said.node), options.isOpen === true ? parseAddress(said.address) : undefined);
    },
    left: (peer) => links.left(nodeId(peer)),
    received: (peer, body) => deliver(nodeId(peer), body),
  });
  const address = await listen(incoming.server, options.listen, 'the other nodes', '--listen').catch(
    (error: unknown) => {
      pulse.stop();
      throw error;
    },
  );
  reachableAt = options.advertised ?? address;

  return {
    address,
    start(receiver) {
      receive = receiver;
      isStarted = true;
      links.start();
    },
    setPeers: links.setPeers,
    clientUrlOf: (peer) => clientUrls.get(peer),
    endPreviousProtocol(finalized = CLUSTER_VERSION) {
      clusterVersion = finalized;
      isUpgraded = true;
      incoming.closeOutdated();
      links.closeOutdated();
    },
    renew() {
      incoming.renew();
      links.renew();
    },
    followHellos: (listener) => void helloListeners.push(listener),
    followProcesses: (listener) => void processListeners.push(listener),
    helloOf: links.helloOf,
    whyRefused: links.whyRefused,
    tried: links.tried,
    connectSupervisor(supervisor, report) {
      // A socket with TLS takes the next write only after the event loop has run.
      supervision = supervisor.connect({
        tell: incoming.tellAll,
        canRepeat: handshake === undefined,
        report,
      });
    },
    send(to, messages) {
      if (to === node) return deliverToItself(messages);
      const link = links.to(to);
      if (link?.isOpen() === true) sendFrames(to, link, messages);
    },
    async close() {
      isStarted = false;
      links.close();
      await incoming.close();
      pulse.stop();
    },
  };
}
