/**
 * The connections on which peers send to this node: which are accepted, and which is the current one of each peer.
 *
 * A peer has one connection. A new one from the same process replaces the old one, which that process has given up. A new one
 * from another process is either a restarted node, or a second node with the same id, which would act and vote in the name of the
 * first. So the old connection is probed, and the newcomer is refused if it answers.
 */

import type { Server, Socket } from 'node:net';

import type { Log } from '../support/log.js';
import { saySeldom } from '../support/rate-limited-log.js';
import { receiveInbound, type InboundConnection, type InboundOptions } from './inbound-connection.js';
import { disagreement, versionConflict, type Hello } from './hello.js';
import type { Handshake } from './node-auth.js';
import { noticeFrame, type Notice } from './packet.js';
import { createListener } from './sockets.js';

export interface IncomingOptions extends Pick<
  InboundOptions,
  'pulse' | 'staleMs' | 'maxFrameBytes' | 'received'
> {
  /** Returns this node's current hello. */
  readonly hello: () => Hello;
  /** The nodes that may connect; undefined for any node of this cluster. */
  readonly peers: readonly number[] | undefined;
  readonly handshake?: Handshake | undefined;
  readonly log: Log;
  /** Called when a peer has sent its hello. */
  readonly greeted: (hello: Hello) => void;
  /** Called when the last connection from a peer is gone. */
  readonly left: (peer: number) => void;
}

const COMPLAINT_INTERVAL_MS = 30_000;
/**
 * The maximum number of connections that are not accepted yet. A cluster has few; each further one closes the oldest, so that
 * unknown clients cannot take all sockets.
 */
const MAX_UNGREETED = 64;
/** How long a process may take to answer a probe before another one takes its place. */
const SIGN_OF_LIFE_MS = 1_000;

/** Creates the server for inbound connections. It is not listening yet. */
export function createIncoming(options: IncomingOptions): {
  readonly server: Server;
  /** Closes the connections of peers whose version is no longer compatible with this node's. */
  closeOutdated(): void;
  /** Closes all connections. The peers connect again, and get the current hello. */
  renew(): void;
  /** Sends this notice to all peers. */
  tellAll(notice: Notice): void;
  close(): Promise<void>;
} {
  const { log } = options;
  const complaints = saySeldom(COMPLAINT_INTERVAL_MS);
  const inbounds = new Set<InboundConnection>();
  /** The current connection of each peer. */
  const current = new Map<number, InboundConnection>();

  function greeted(inbound: InboundConnection, theirs: Hello): void {
    const mine = options.hello();
    const why = disagreement(mine, theirs, options.peers);
    if (why !== undefined) return inbound.refuse(why, mine);
    const known = current.get(theirs.node);
    if (known === undefined || known.theirs()?.run === theirs.run) return welcome(inbound, theirs);
    const { pulse } = options;
    const deadline = pulse.awakeMs() + SIGN_OF_LIFE_MS;
    const unfollow = pulse.follow(() => {
      if (inbounds.has(known) && pulse.awakeMs() < deadline) return;
      unfollow();
      known.close();
      welcome(inbound, theirs);
    });
    known.probe(() => {
      unfollow();
      refuseTwin(inbound, theirs, known);
    });
  }

  function welcome(inbound: InboundConnection, theirs: Hello): void {
    if (!inbounds.has(inbound)) return;
    if (!current.has(theirs.node)) current.set(theirs.node, inbound);
    inbound.welcome(options.hello());
    options.greeted(theirs);
  }

  function refuseTwin(inbound: InboundConnection, theirs: Hello, known: InboundConnection): void {
    const first = known.theirs()?.address ?? known.from;
    // The second process with this node id may advertise the same peer address as the first, so its client URL identifies it
    // better.
    const place = theirs.client === '' ? theirs.address : theirs.client;
    known.notify({ twin: `${place} (from ${inbound.host})` });
    inbound.refuse(
      `it says that it is node ${theirs.node}, which runs already at ${first}: two processes have the same --id`,
      { ...options.hello(), twin: first },
    );
  }

  /** Closes the oldest unaccepted connection, to admit another. */
  function closeOldestStranger(): void {
    const strangers = [...inbounds].filter((inbound) => !inbound.isWelcome());
    const [oldest] = strangers;
    if (oldest === undefined || strangers.length < MAX_UNGREETED) return;
    inbounds.delete(oldest);
    oldest.close();
    complaints.about('strangers', (leftOut) =>
      log.warn(
        { from: oldest.from, max: MAX_UNGREETED, repeats: leftOut },
        `closed a connection from ${oldest.from}: ${MAX_UNGREETED} connections to the port for nodes have not said who they are. ` +
          'Only nodes should be able to reach this port',
      ),
    );
  }

  function accepted(socket: Socket): void {
    closeOldestStranger();
    inbounds.add(
      receiveInbound(socket, {
        ...options,
        greeted,
        chosen(inbound) {
          const peer = inbound.theirs()?.node;
          const before = peer === undefined ? undefined : current.get(peer);
          if (peer === undefined || before === inbound) return;
          current.set(peer, inbound);
          before?.close();
        },
        late(peer, lateMs) {
          complaints.about(`late messages of ${peer}`, (leftOut) =>
            log.info(
              { peer, lateMs: Math.round(lateMs), repeats: leftOut },
              `dropped messages of node ${peer} that were held up for ${(lateMs / 1_000).toFixed(1)} s on the way`,
            ),
          );
        },
        refused(inbound, why) {
          const peer = inbound.theirs()?.node;
          const who = peer === undefined ? inbound.host : `node ${peer}`;
          complaints.about(`${who} ${why}`, (leftOut) =>
            log.warn(
              { from: inbound.from, peer, repeats: leftOut },
              `closed a connection from ${who} (${inbound.from}): ${why}`,
            ),
          );
        },
        closed(inbound) {
          inbounds.delete(inbound);
          const peer = inbound.theirs()?.node;
          if (peer === undefined || current.get(peer) !== inbound) return;
          // The peer's attempts may have overlapped, so it may still choose another of its connections.
          const other = [...inbounds].find((each) => each.isWelcome() && each.theirs()?.node === peer);
          if (other !== undefined) return void current.set(peer, other);
          current.delete(peer);
          options.left(peer);
        },
      }),
    );
  }

  const { server, endHandshakes } = createListener(options.handshake, accepted, (from, why) =>
    complaints.about(`handshake of ${from}`, (leftOut) =>
      log.warn({ from, repeats: leftOut }, `closed a connection from ${from}: ${why}`),
    ),
  );

  return {
    server,
    closeOutdated() {
      for (const inbound of inbounds) {
        const theirs = inbound.theirs();
        if (theirs !== undefined && versionConflict(options.hello(), theirs) !== undefined) inbound.close();
      }
    },
    renew() {
      for (const inbound of inbounds) inbound.close();
    },
    tellAll(notice) {
      const frame = noticeFrame(performance.now(), notice);
      for (const inbound of inbounds) if (inbound.isWelcome()) inbound.sendNotice(frame);
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        endHandshakes();
        for (const inbound of inbounds) inbound.close();
      }),
  };
}
