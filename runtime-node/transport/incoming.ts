/**
 * The connections on which peers send to this node: who may come, and which connection of a peer counts.
 *
 * A peer has one connection. A new one of the same process replaces the old one, which is dead to it. A new one of
 * another process is either a node that was started again, or a second node with the same id, which would act and vote
 * in the name of the first: so the old connection is asked for a sign of life, and the newcomer refused if there is one.
 */

import type { Server, Socket } from 'node:net';

import type { Log } from '../support/log.js';
import { saySeldom } from '../support/rate-limited-log.js';
import { receiveGuest, type Guest, type GuestOptions } from './inbound-connection.js';
import { disagreement, isPreviousProtocol, versionConflict, type Hello } from './hello.js';
import type { Handshake } from './node-auth.js';
import { createListener } from './sockets.js';

export interface IncomingOptions extends Pick<
  GuestOptions,
  'pulse' | 'staleMs' | 'maxFrameBytes' | 'received'
> {
  /** What this node says of itself, by the time when somebody comes. */
  readonly hello: () => Hello;
  /** Who may come; undefined for everybody of this cluster. */
  readonly peers: readonly number[] | undefined;
  readonly handshake?: Handshake | undefined;
  readonly log: Log;
  /** A peer has greeted this node. */
  readonly greeted: (hello: Hello) => void;
  /** The last connection from a peer is gone. */
  readonly left: (peer: number) => void;
}

const COMPLAINT_INTERVAL_MS = 30_000;
/** Connections that are not accepted yet. A cluster has few of them; each one more closes the oldest, so that strangers cannot take all sockets. */
const MAX_UNGREETED = 64;
/** How long a process may take for a sign of life before another one takes its place. */
const SIGN_OF_LIFE_MS = 1_000;

/** A server that is not listening yet. */
export function createIncoming(options: IncomingOptions): {
  readonly server: Server;
  /** Closes the connections of those whose version does not fit this node's any more. */
  closeOutdated(): void;
  close(): Promise<void>;
} {
  const { log } = options;
  const complaints = saySeldom(COMPLAINT_INTERVAL_MS);
  const guests = new Set<Guest>();
  /** The connection of each peer that counts. */
  const current = new Map<number, Guest>();

  function greeted(guest: Guest, theirs: Hello): void {
    const mine = options.hello();
    const why = disagreement(mine, theirs, options.peers);
    if (why !== undefined) return guest.refuse(why, mine);
    const known = current.get(theirs.node);
    if (known === undefined || known.theirs()?.run === theirs.run) return welcome(guest, theirs);
    const { pulse } = options;
    const patientUntil = pulse.awakeMs() + SIGN_OF_LIFE_MS;
    const unfollow = pulse.follow(() => {
      if (guests.has(known) && pulse.awakeMs() < patientUntil) return;
      unfollow();
      known.close();
      welcome(guest, theirs);
    });
    known.probe(() => {
      unfollow();
      refuseTwin(guest, theirs, known);
    });
  }

  function welcome(guest: Guest, theirs: Hello): void {
    if (!guests.has(guest)) return;
    if (!current.has(theirs.node)) current.set(theirs.node, guest);
    const mine = options.hello();
    guest.welcome(mine, isPreviousProtocol(mine, theirs));
    options.greeted(theirs);
  }

  function refuseTwin(guest: Guest, theirs: Hello, known: Guest): void {
    const first = known.theirs()?.address ?? known.from;
    // It may well say that it is reached where the first one is, and has a place for clients of its own.
    const place = theirs.client === '' ? theirs.address : theirs.client;
    known.notify({ twin: `${place} (from ${guest.host})` });
    guest.refuse(
      `it says that it is node ${theirs.node}, which runs already at ${first}: two processes have the same --id`,
      { ...options.hello(), twin: first },
    );
  }

  /** Makes room for another connection. */
  function closeOldestStranger(): void {
    const strangers = [...guests].filter((guest) => !guest.isWelcome());
    const [oldest] = strangers;
    if (oldest === undefined || strangers.length < MAX_UNGREETED) return;
    guests.delete(oldest);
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
    guests.add(
      receiveGuest(socket, {
        ...options,
        greeted,
        chosen(guest) {
          const peer = guest.theirs()?.node;
          const before = peer === undefined ? undefined : current.get(peer);
          if (peer === undefined || before === guest) return;
          current.set(peer, guest);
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
        refused(guest, why) {
          const peer = guest.theirs()?.node;
          const who = peer === undefined ? guest.host : `node ${peer}`;
          complaints.about(`${who} ${why}`, (leftOut) =>
            log.warn(
              { from: guest.from, peer, repeats: leftOut },
              `closed a connection from ${who} (${guest.from}): ${why}`,
            ),
          );
        },
        closed(guest) {
          guests.delete(guest);
          const peer = guest.theirs()?.node;
          if (peer === undefined || current.get(peer) !== guest) return;
          // Attempts that overlapped: one of them may be chosen yet.
          const other = [...guests].find((each) => each.isWelcome() && each.theirs()?.node === peer);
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
      for (const guest of guests) {
        const theirs = guest.theirs();
        if (theirs !== undefined && versionConflict(options.hello(), theirs) !== undefined) guest.close();
      }
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        endHandshakes();
        for (const guest of guests) guest.close();
      }),
  };
}
