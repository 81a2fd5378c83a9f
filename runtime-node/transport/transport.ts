/**
 * How nodes reach each other: one connection to each peer for sending and one from each for receiving, with
 * length-prefixed frames. Delivery is not promised; order and wholeness of what is delivered are.
 *
 * Both sides of a connection send signs of life. While one is silent nothing is sent on it, and another one is tried:
 * whichever is heard first counts, so a network that is back is used at once, and a process that was only paused loses
 * no connection. Messages that were held up on the way are dropped.
 */

import { randomUUID } from 'node:crypto';

import { nodeId, type NodeId } from '../../core/machine/units.js';
import {
  CLUSTER_VERSION,
  FIRST_CLUSTER_VERSION,
  type ClusterVersion,
} from '../../core/versions/cluster-version.js';
import { formatAddress, parseAddress, type Address } from '../support/address.js';
import { decodeSafely, type Codec } from '../host/codec.js';
import type { TransportPort } from '../host/host.js';
import { listen } from '../support/listen.js';
import type { Log } from '../support/log.js';
import { saySeldom } from '../support/rate-limited-log.js';
import type { Load } from './bulk.js';
import { clusterVersionIn, protocolsAt, versionConflict, type Hello } from './hello.js';
import { createIncoming } from './incoming.js';
import { handshakeOf, type NodeAuth } from './node-auth.js';
import { openOutgoing, type Outgoing, type OutgoingOptions } from './outgoing.js';
import { startPulse } from './pulse.js';
import { LARGE_BYTES } from './sending.js';

export interface Transport<Message> extends TransportPort<Message> {
  /** Where this node listens for its peers. */
  readonly address: Address;
  /** From now on these are the other nodes, at these addresses. */
  setPeers(peers: ReadonlyMap<NodeId, Address>): void;
  /** Where clients reach another node, as it said last; undefined when it never did. */
  clientUrlOf(peer: NodeId): string | undefined;
  /** An upgrade to this version, or the current one, is finalized. From now on releases that do not know it are refused. */
  endPreviousProtocol(clusterVersion?: ClusterVersion): void;
  close(): Promise<void>;
}

/** The options of `openTransport`. */
export interface TransportOptions<Message> {
  readonly cluster: string;
  readonly node: NodeId;
  readonly partitions: number;
  readonly listen: Address;
  /** Without it, anybody who reaches the port can act as a node. */
  readonly auth?: NodeAuth | undefined;
  /** The other nodes, as they are known at the start. */
  readonly peers: ReadonlyMap<NodeId, Address>;
  /**
   * Whether nodes that are not among the peers may come, and be answered at the address that they say. Whoever does
   * not belong to the cluster's members is none of the transport's business: the machine knows.
   */
  readonly isOpen?: boolean;
  /** Addresses of nodes whose ids are not known: for one that joins. */
  readonly seeds?: readonly Address[];
  /** The address at which peers reach this node; `listen` unless given. */
  readonly advertised?: Address;
  /** Gives the URL at which clients reach this node. It is sent in every handshake. */
  readonly clientUrl?: () => string;
  readonly codec: Codec<readonly Message[]>;
  /** Without it all messages to a peer keep their order, and wait for a large one before them. */
  readonly order?: MessageOrder<Message>;
  readonly log: Log;
  /**
   * This process cannot take part, because another one with the same node id does: it should end. Called at most once.
   */
  readonly onRejected?: (reason: string) => void;
  /** Releases that know this version are welcome, until `endPreviousProtocol`. The current version when absent. */
  readonly clusterVersion?: ClusterVersion;
  /** This node has finalized an upgrade in an earlier run. */
  readonly isUpgraded?: boolean;
  /** The same as `clusterVersion: 1`. */
  readonly speaksPreviousProtocol?: boolean;
  /** A peer at the first cluster version was reached, while this node has a later one. */
  readonly onPendingPeer?: (peer: NodeId) => void;
  /** Larger frames are neither sent nor read. */
  readonly maxFrameBytes?: number;
  /** The bytes that may wait for one slow peer; one frame may always wait. */
  readonly maxQueuedBytes?: number;
  /** The first wait before a lost connection is tried again; it doubles from there. */
  readonly firstReconnectMs?: number;
  readonly longestReconnectMs?: number;
  /** Both sides of a connection send a sign of life this often. */
  readonly beatMs?: number;
  /** A connection on which nothing is heard for so long is replaced, unless it is heard again before that. */
  readonly silenceMs?: number;
}

/** Which messages may overtake others. */
export interface MessageOrder<Message> {
  /**
   * Messages of one series arrive in the order in which they were sent. Those of different series, and those of none
   * (undefined), may overtake each other.
   */
  readonly seriesOf: (message: Message) => number | undefined;
  /** Whether a message is too large to go in front of small ones; a guess will do. */
  readonly isLarge: (message: Message) => boolean;
}

/** The largest value of a client, base64 aside, with room for what goes around it. */
export const MAX_FRAME_BYTES = 80 << 20;
const MAX_QUEUED_BYTES = 256 << 20;
const BEAT_MS = 200;
const SILENCE_MS = 1_500;
const TWIN_INTERVAL_MS = 30_000;
/** A process that has been connected to a peer for so long is not ended because another peer took in its double. */
const SETTLED_MS = 3_000;
/** The series of large messages that need no order. */
const NO_SERIES = -1;

/**
 * Opens the TCP connections between nodes. It listens at once, so that a port in use shows early, and connects to its peers at
 * `start`.
 *
 * @throws StartRefused when the address cannot be listened on.
 */
export async function openTransport<Message>(
  options: TransportOptions<Message>,
): Promise<Transport<Message>> {
  const { cluster, node, partitions, codec, log, maxFrameBytes = MAX_FRAME_BYTES } = options;
  const outgoing = new Map<NodeId, { readonly address: Address; readonly link: Outgoing }>();
  const seeking = new Set<Outgoing>();
  /** The peers that this node is told of, those met as seeds, and those that came by themselves. */
  let told = options.peers;
  const met = new Map<NodeId, Address>();
  const heard = new Map<NodeId, Address>();
  const clientUrls = new Map<NodeId, string>();
  const handshake = options.auth && handshakeOf(options.auth);
  const run = randomUUID();
  const pulse = startPulse(options.beatMs ?? BEAT_MS);
  const silenceMs = options.silenceMs ?? SILENCE_MS;
  const twins = saySeldom(TWIN_INTERVAL_MS);
  /** What the peer said to which this node sends. */
  const greetings = new Map<NodeId, Hello>();
  let clusterVersion =
    options.clusterVersion ??
    (options.speaksPreviousProtocol === true ? FIRST_CLUSTER_VERSION : CLUSTER_VERSION);
  let isUpgraded = options.isUpgraded === true;
  let isRejected = false;
  let isStarted = false;
  let receive: ((from: NodeId, messages: readonly Message[]) => void) | undefined;

  // The port may be known only once it is listened on; nobody is greeted before that.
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

  /** What a peer says of itself; one that is still starting has nothing to say to clients yet. */
  function learn(said: Hello): void {
    if (said.client !== '') clientUrls.set(nodeId(said.node), said.client);
  }

  /** Hands over what a frame holds. Gives the reason where it cannot be read. */
  function deliver(from: NodeId, body: Uint8Array): string | undefined {
    const decoded = decodeSafely(codec, body);
    if (!decoded.ok) return decoded.reason;
    receive?.(from, decoded.value);
    return undefined;
  }

  /** Messages of this node to itself go through the same bytes, without a socket. */
  function deliverToItself(messages: readonly Message[]): void {
    if (!isStarted) return;
    const problem = deliver(node, codec.encode(messages));
    if (problem !== undefined) log.error({}, `a message of this node to itself cannot be read: ${problem}`);
  }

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
      const id = nodeId(said.node);
      const reachable = parseAddress(said.address);
      // Kept even of one that is told, which may be told no more while it still has to be answered.
      if (options.isOpen === true && reachable !== undefined) heard.set(id, reachable);
      const known = outgoing.get(id);
      if (known === undefined) reach();
      else known.link.tryNow();
    },
    left(peer) {
      if (heard.delete(nodeId(peer))) reach();
    },
    received: (peer, body) => deliver(nodeId(peer), body),
  });
  const address = await listen(incoming.server, options.listen, 'the other nodes', '--listen').catch(
    (error: unknown) => {
      pulse.stop();
      throw error;
    },
  );
  reachableAt = options.advertised ?? address;

  /** Opens what is missing, and closes what nobody names any more. */
  function reach(): void {
    if (!isStarted) return;
    const wanted = new Map([...heard, ...met, ...told]);
    for (const [peer, known] of outgoing) {
      const now = wanted.get(peer);
      if (now !== undefined && formatAddress(now) === formatAddress(known.address)) continue;
      known.link.close();
      outgoing.delete(peer);
    }
    for (const [peer, where] of wanted) {
      if (peer === node || outgoing.has(peer)) continue;
      outgoing.set(peer, { address: where, link: openOutgoing(linkTo(peer, where)) });
    }
  }

  function linkTo(peer: NodeId | undefined, where: Address): OutgoingOptions {
    return {
      peer,
      address: where,
      hello,
      handshake,
      pulse,
      silenceMs,
      maxFrameBytes,
      maxQueuedBytes: options.maxQueuedBytes ?? MAX_QUEUED_BYTES,
      firstDelayMs: options.firstReconnectMs ?? 20,
      longestDelayMs: options.longestReconnectMs ?? 500,
      log,
      met(said) {
        learn(said);
        greetings.set(nodeId(said.node), said);
        if (clusterVersion !== FIRST_CLUSTER_VERSION && clusterVersionIn(said) === FIRST_CLUSTER_VERSION)
          options.onPendingPeer?.(nodeId(said.node));
      },
      rejected,
      noticed({ twin }) {
        if (twin === undefined) return;
        twins.about('refused', (leftOut) =>
          log.error(
            { peer, twin, repeats: leftOut },
            `another process that says that it is node ${node} was refused by ${peer === undefined ? 'a peer' : `node ${peer}`}: ` +
              `it is at ${twin}. Stop it, or give it an --id and a data folder of its own`,
          ),
        );
      },
    };
  }

  /** A peer is connected to another process with this node's id. Whoever is connected to nobody is the second one. */
  function rejected(twin: string): void {
    const reason =
      `another process runs as node ${node}, at ${twin}: two cannot have the same --id. ` +
      'Stop one of them, or give this one an --id and a data folder of its own';
    const isSettled = [...outgoing.values()].some(({ link }) => link.openMs() > SETTLED_MS);
    if (isSettled || options.onRejected === undefined) {
      twins.about('rejected', (leftOut) => log.error({ twin, repeats: leftOut }, reason));
    } else if (!isRejected) {
      isRejected = true;
      options.onRejected(reason);
    }
  }

  /** Who a seed is, is known once it answers; then it is a peer like the others. */
  function seek(seed: Address): void {
    const link: Outgoing = openOutgoing({
      ...linkTo(undefined, seed),
      met(said) {
        learn(said);
        seeking.delete(link);
        link.close();
        met.set(nodeId(said.node), seed);
        reach();
      },
    });
    seeking.add(link);
  }

  /** Small messages go together and at once; each that is large, or follows a large one of its series, goes by itself. */
  function send(to: NodeId, messages: readonly Message[]): void {
    if (to === node) return deliverToItself(messages);
    const link = outgoing.get(to)?.link;
    if (link === undefined || !link.isOpen()) return;
    const { order } = options;
    if (order === undefined) return sendTogether(to, link, messages, 0);
    let rest: Message[] | undefined;
    for (let at = 0; at < messages.length; at += 1) {
      const message = messages[at] as Message;
      const series = order.seriesOf(message);
      if ((series !== undefined && link.holds(series)) || order.isLarge(message)) {
        rest ??= messages.slice(0, at);
        sendAlone(to, link, message, series ?? NO_SERIES);
      } else rest?.push(message);
    }
    const small = rest ?? messages;
    if (small.length > 0) sendTogether(to, link, small, undefined);
  }

  function sendAlone(to: NodeId, link: Outgoing, message: Message, series: number): void {
    const load = loadOf([message]);
    if (load.bytes <= maxFrameBytes) return link.sendLarge(series, load);
    log.error({ peer: to, bytes: load.bytes }, `a message of ${load.bytes} bytes is too large to be sent`);
  }

  /**
   * Messages that together are too large for a frame go in several; one that is too large alone goes nowhere.
   *
   * @param series in which all of them have to keep their order; undefined where they need not.
   */
  function sendTogether(
    to: NodeId,
    link: Outgoing,
    messages: readonly Message[],
    series: number | undefined,
  ): void {
    const load = loadOf(messages);
    if (load.bytes <= Math.min(LARGE_BYTES, maxFrameBytes) && (series === undefined || !link.holds(series))) {
      return link.sendSmall(
        load.pieces.length === 1 ? (load.pieces[0] as Uint8Array) : Buffer.concat(load.pieces),
      );
    }
    if (load.bytes <= maxFrameBytes) return link.sendLarge(series ?? NO_SERIES, load);
    if (messages.length === 1) return sendAlone(to, link, messages[0] as Message, NO_SERIES);
    const half = messages.length >> 1;
    sendTogether(to, link, messages.slice(0, half), series);
    sendTogether(to, link, messages.slice(half), series);
  }

  function loadOf(messages: readonly Message[]): Load {
    const pieces = codec.encodePieces?.(messages) ?? [codec.encode(messages)];
    return { pieces, bytes: pieces.reduce((sum, piece) => sum + piece.length, 0) };
  }

  return {
    address,
    start(receiver) {
      receive = receiver;
      isStarted = true;
      reach();
      for (const seed of options.seeds ?? []) seek(seed);
    },
    setPeers(peers) {
      told = peers;
      // Who knows the peers by name need seek nobody any more.
      for (const link of seeking) link.close();
      seeking.clear();
      reach();
    },
    clientUrlOf: (peer) => clientUrls.get(peer),
    endPreviousProtocol(finalized = CLUSTER_VERSION) {
      clusterVersion = finalized;
      isUpgraded = true;
      incoming.closeOutdated();
      for (const [peer, said] of greetings) {
        if (versionConflict(hello(), said) === undefined) continue;
        outgoing.get(peer)?.link.close();
        outgoing.delete(peer);
      }
      reach();
    },
    send,
    async close() {
      isStarted = false;
      for (const link of [...seeking, ...[...outgoing.values()].map((known) => known.link)]) link.close();
      await incoming.close();
      pulse.stop();
    },
  };
}
