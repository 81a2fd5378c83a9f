/**
 * The protocol of the first cluster version. It has the same hello. After that each frame holds only messages: there are no parts
 * and no heartbeats, and nothing comes back. Two nodes of the current code never use it with each other.
 */

import type { Address } from '../support/address.js';
import { attempt, type Greeted } from './attempt.js';
import { frameHeader } from './frame.js';
import type { Hello } from './hello.js';
import type { Handshake } from './node-auth.js';
import type { Sending, SendingOptions } from './sending.js';
import { reset } from './sockets.js';

/** After this time the kernel probes for a vanished peer, and a peer that reads nothing is given up. */
const STALL_MS = 5_000;

/** A connection on which this node sends to a node of the first release. */
export function openPlainSending({ socket }: Greeted, options: SendingOptions): Sending {
  let isOver = false;
  let movedAt = performance.now();

  function abandon(): void {
    isOver = true;
    reset(socket);
  }

  function end(why: string): void {
    if (isOver) return;
    abandon();
    options.closed(why);
  }

  function send(body: Uint8Array): void {
    if (isOver) return;
    const queued = socket.writableLength;
    if (queued === 0) movedAt = performance.now();
    else if (queued + body.length > options.maxQueuedBytes) {
      options.dropped(queued);
      if (performance.now() - movedAt > STALL_MS) end('it reads nothing');
      return;
    }
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    socket.write(frameHeader(body));
    socket.write(body);
  }

  socket.setKeepAlive(true, STALL_MS);
  socket.on('drain', () => (movedAt = performance.now()));
  socket.on('data', () => end('it sent more than a greeting on a connection that it should only read'));
  socket.on('error', (error) => end(error.message));
  socket.on('close', () => end('it closed the connection'));
  return {
    holds: () => false,
    queued: () => [],
    sendSmall: send,
    sendLarge: (_series, { pieces }) => send(Buffer.concat(pieces)),
    close() {
      isOver = true;
      socket.destroy();
    },
    abandon,
  };
}

/** Exchanges hellos with the node at an address once, and returns its hello; undefined if it does not answer. */
export function greetOnce(
  address: Address,
  hello: Hello,
  handshake: Handshake | undefined,
): Promise<Hello | undefined> {
  return new Promise((resolve) => {
    attempt({
      address,
      handshake,
      hello,
      refuse: () => undefined,
      greeted({ socket, theirs }) {
        socket.destroy();
        resolve(theirs);
      },
      failed: () => resolve(undefined),
    });
  });
}
