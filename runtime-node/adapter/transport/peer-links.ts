/**
 * The connections on which a node sends: one to each peer whose address it knows, and one to each seed (an address given for
 * joining) until the seed answers.
 */

import { nodeId, type NodeId } from '../../../core/machine/units.js';
import type { CallNews } from '../host/supervisor.js';
import { formatAddress, type Address } from '../support/address.js';
import { saySeldom } from '../support/rate-limited-log.js';
import { versionConflict, type Hello } from './hello.js';
import type { TransportOptions } from './options.js';
import { openOutgoing, type Outgoing, type OutgoingOptions } from './outgoing.js';
import { whyRefused } from './refusal.js';

const MAX_QUEUED_BYTES = 256 << 20;
const TWIN_INTERVAL_MS = 30_000;
/**
 * A process that has been connected to some peer for this long keeps running, even if another peer has accepted a second process
 * with the same node id.
 */
const SETTLED_MS = 3_000;

export interface PeerLinks {
  start(): void;
  to(peer: NodeId): Outgoing | undefined;
  setPeers(peers: ReadonlyMap<NodeId, Address>): void;
  /** A peer has connected to this node. `address` is where it may be answered, if that is allowed. */
  came(peer: NodeId, address: Address | undefined): void;
  left(peer: NodeId): void;
  /** Connects anew to the peers whose version this node no longer accepts. */
  closeOutdated(): void;
  /** Connects anew to all peers. */
  renew(): void;
  /** The hello of the process that the open link to a peer reaches. */
  helloOf(peer: NodeId): Hello | undefined;
  whyRefused(): string | undefined;
  tried(): Promise<void>;
  close(): void;
}

export interface LinkContext extends Pick<
  OutgoingOptions,
  'hello' | 'handshake' | 'pulse' | 'silenceMs' | 'maxFrameBytes'
> {
  /** A peer or a seed has answered the handshake. */
  readonly learn: (said: Hello) => void;
  readonly heardNews: (peer: NodeId, news: CallNews) => void;
}

export function createPeerLinks<Message>(
  options: TransportOptions<Message>,
  { learn, heardNews, ...shared }: LinkContext,
): PeerLinks {
  const { node, log } = options;
  const outgoing = new Map<NodeId, { readonly address: Address; readonly link: Outgoing }>();
  const seeking = new Set<Outgoing>();
  /** The addresses of peers from three sources: `setPeers`, seeds that have answered, and peers that connected by themselves. */
  let told = options.peers;
  const met = new Map<NodeId, Address>();
  const heard = new Map<NodeId, Address>();
  const twins = saySeldom(TWIN_INTERVAL_MS);
  /** The hellos of the peers to which this node sends. */
  const greetings = new Map<NodeId, Hello>();
  let isRejected = false;
  let isStarted = false;

  /** Opens the missing links, and closes those whose peer is no longer known or has a new address. */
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
      ...shared,
      maxQueuedBytes: options.maxQueuedBytes ?? MAX_QUEUED_BYTES,
      firstDelayMs: options.firstReconnectMs ?? 20,
      longestDelayMs: options.longestReconnectMs ?? 500,
      log,
      met(said) {
        learn(said);
        greetings.set(nodeId(said.node), said);
      },
      rejected,
      noticed({ twin, ...news }) {
        if (peer !== undefined) heardNews(peer, news);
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

  /**
   * Handles a peer that is connected to another process with this node's id. A process without a settled connection takes itself
   * for the duplicate.
   */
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

  /** Connects to a seed. Its id is known once it answers; from then on it is an ordinary peer. */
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

  function allLinks(): readonly Outgoing[] {
    return [...seeking, ...[...outgoing.values()].map(({ link }) => link)];
  }

  return {
    whyRefused: () => whyRefused(allLinks()),
    tried: async () => void (await Promise.all(allLinks().map(({ tried }) => tried))),
    helloOf: (peer) => (outgoing.get(peer)?.link.isOpen() === true ? greetings.get(peer) : undefined),
    renew() {
      for (const { link } of outgoing.values()) link.close();
      outgoing.clear();
      reach();
    },
    start() {
      isStarted = true;
      reach();
      for (const seed of options.seeds ?? []) seek(seed);
    },
    to: (peer) => outgoing.get(peer)?.link,
    setPeers(peers) {
      told = peers;
      // A node that knows its peers needs no seeds.
      for (const link of seeking) link.close();
      seeking.clear();
      reach();
    },
    came(peer, address) {
      // Store the address even for a known peer, which may be removed from the list of peers while it still needs answers.
      if (address !== undefined) heard.set(peer, address);
      const known = outgoing.get(peer);
      if (known === undefined) reach();
      else known.link.tryNow();
    },
    left(peer) {
      if (heard.delete(peer)) reach();
    },
    closeOutdated() {
      for (const [peer, said] of greetings) {
        if (versionConflict(shared.hello(), said) === undefined) continue;
        outgoing.get(peer)?.link.close();
        outgoing.delete(peer);
      }
      reach();
    },
    close() {
      isStarted = false;
      for (const link of allLinks()) link.close();
    },
  };
}
