/**
 * One connection on which a peer sends to this node. An unknown client gets no further than its hello: any mismatch is logged
 * with its reason, and the connection is closed. No bytes from the network can do more than that.
 */

import type { Socket } from 'node:net';

import { createAssembly } from './assembly.js';
import { PART_BYTES } from './bulk.js';
import { createFrameReader, frameHeader } from './frame.js';
import { decodeHello, encodeHello, MAX_HELLO_BYTES, type Hello } from './hello.js';
import { createLateness } from './lateness.js';
import {
  noticeFrame,
  packetFrame,
  PacketKind,
  PART_FIELDS_BYTES,
  PREFIX_BYTES,
  readPacket,
  type Notice,
  type Packet,
} from './packet.js';
import type { Pulse } from './pulse.js';
import { LOST_MS } from './sending.js';
import { whyNotNode } from './sockets.js';

export interface InboundOptions {
  readonly pulse: Pulse;
  /** Messages that were held up for longer than this are dropped. */
  readonly staleMs: number;
  readonly maxFrameBytes: number;
  /** Called with the peer's hello. It must call `welcome` or `refuse`, now or soon. */
  readonly greeted: (inbound: InboundConnection, theirs: Hello) => void;
  /** Called at the first packet after the hello, which shows that the peer has chosen this connection. */
  readonly chosen: (inbound: InboundConnection) => void;
  /** Delivers messages. Returns the reason if they cannot be decoded, which ends the connection. */
  readonly received: (peer: number, body: Uint8Array) => string | undefined;
  /** Called when messages arrived so late that they were dropped. */
  readonly late: (peer: number, lateMs: number) => void;
  readonly refused: (inbound: InboundConnection, why: string) => void;
  readonly closed: (inbound: InboundConnection) => void;
}

export interface InboundConnection {
  /** Where the connection comes from. */
  readonly from: string;
  readonly host: string;
  /** The peer's hello; undefined until it has arrived. */
  theirs(): Hello | undefined;
  isWelcome(): boolean;
  /** Answers the hello, and accepts the peer's messages from now on. */
  welcome(mine: Hello): void;
  /** Closes the connection. If `mine` is given, it is sent first, so that the other side learns whom it has reached. */
  refuse(why: string, mine?: Hello): void;
  notify(notice: Notice): void;
  /** Like `notify`, for the whole frame of a notice. It allocates no buffer. */
  sendNotice(frame: Uint8Array): void;
  /** Sends a probe, and calls back once when the other side has answered it. */
  probe(answered: () => void): void;
  close(): void;
}

const GREETING_TIMEOUT_MS = 5_000;
/** The reason for any unreadable first bytes, because a client of another protocol may begin with anything. */
const STRANGE = 'it does not speak the protocol of Wavetank nodes';

export function receiveInbound(socket: Socket, options: InboundOptions): InboundConnection {
  const { pulse, staleMs, maxFrameBytes } = options;
  const host = socket.remoteAddress ?? 'unknown';
  const reader = createFrameReader();
  // Larger frames arrive in parts.
  const maxPacketBytes = Math.min(maxFrameBytes, PART_BYTES) + PREFIX_BYTES + PART_FIELDS_BYTES;
  const assembly = createAssembly(maxFrameBytes);
  const lateness = createLateness(staleMs);
  let theirs: Hello | undefined;
  let heardAt = 0;
  let isWelcome = false;
  let isChosen = false;
  let beats = 0;
  let heardBeat = 0;
  let parts = 0;
  let partsTold = 0;
  let probes: { readonly beat: number; readonly answered: () => void }[] = [];
  let unfollow = (): void => undefined;
  const timeout = setTimeout(() => inbound.refuse('it did not greet'), GREETING_TIMEOUT_MS);

  function write(buffers: readonly Uint8Array[]): void {
    writeFrame(Buffer.concat(buffers));
  }

  function writeFrame(frame: Uint8Array): void {
    if (!socket.writableEnded) socket.write(frame);
  }

  function greet(hello: Hello): void {
    const body = encodeHello(hello);
    write([frameHeader(body), body]);
  }

  function beat(): void {
    // The sender replaces a silent connection itself. This only cleans up after a sender that is gone.
    if (pulse.awakeMs() - heardAt > LOST_MS) return void socket.destroy();
    beats += 1;
    write(packetFrame(PacketKind.beat, performance.now(), [beats, heardBeat], []));
  }

  function readFrames(): void {
    while (!socket.writableEnded && !socket.destroyed) {
      // A peer sends nothing after its hello until it gets ours.
      if (theirs !== undefined && !isWelcome) return;
      const limit = theirs === undefined ? MAX_HELLO_BYTES : maxPacketBytes;
      const frame = reader.next(limit);
      if (frame.type === 'Incomplete') return;
      if (frame.type === 'TooLarge') {
        return inbound.refuse(
          theirs === undefined
            ? STRANGE
            : `it announced a frame of ${frame.length} bytes; at most ${limit} are allowed`,
        );
      }
      if (frame.type === 'Damaged') {
        return inbound.refuse(
          `a frame of ${frame.length} bytes was damaged on the way: its checksum does not match` +
            (theirs === undefined ? `, or ${STRANGE}` : ''),
        );
      }
      const why = theirs === undefined ? readGreeting(frame.body) : take(theirs.node, frame.body);
      if (why !== undefined) return inbound.refuse(why);
    }
  }

  function readGreeting(body: Uint8Array): string | undefined {
    const hello = decodeHello(body);
    if (!hello.ok) return hello.reason;
    const impostor = whyNotNode(socket, hello.value.node);
    if (impostor !== undefined) return impostor;
    theirs = hello.value;
    options.greeted(inbound, theirs);
    return undefined;
  }

  function take(peer: number, frame: Uint8Array): string | undefined {
    const packet = readPacket(frame);
    const malformed = (why: string): string => `it sent a malformed frame of ${frame.length} bytes: ${why}`;
    if (typeof packet === 'string') return malformed(packet);
    if (!isChosen) {
      isChosen = true;
      options.chosen(inbound);
    }
    const lateMs = lateness.of(packet.sentAt, performance.now());
    const body = bodyOf(packet);
    if (typeof body === 'string') return body;
    if (body === undefined) return undefined;
    // Only small messages are dropped when late. Dropping a large one would only make the peer send it again.
    if (lateMs > staleMs && packet.type === 'Messages') {
      options.late(peer, lateMs);
      return undefined;
    }
    const why = options.received(peer, body);
    return why === undefined ? undefined : malformed(why);
  }

  /** The messages that a packet brings or completes; undefined if there are none, and a string with the reason if it is invalid. */
  function bodyOf(packet: Packet): Uint8Array | string | undefined {
    switch (packet.type) {
      case 'Messages':
        return packet.body;
      case 'Part': {
        parts = (parts + 1) >>> 0;
        const result = assembly.take(packet);
        if (result.type === 'Wrong') return result.reason;
        return result.type === 'Whole' ? result.body : undefined;
      }
      case 'Beat':
        heardBeat = packet.number;
        for (const probe of probes) if (packet.heard >= probe.beat) probe.answered();
        probes = probes.filter((probe) => packet.heard < probe.beat);
        return undefined;
      default:
        return `it sent a ${packet.type.toLowerCase()}, which only the receiver of messages sends`;
    }
  }

  const inbound: InboundConnection = {
    from: `${host}:${socket.remotePort ?? 0}`,
    host,
    theirs: () => theirs,
    isWelcome: () => isWelcome,
    welcome(mine) {
      if (socket.destroyed || theirs === undefined) return;
      clearTimeout(timeout);
      isWelcome = true;
      heardAt = pulse.awakeMs();
      greet(mine);
      unfollow = pulse.follow(beat);
      queueMicrotask(readFrames);
    },
    refuse(why, mine) {
      if (socket.writableEnded) return;
      if (mine !== undefined) greet(mine);
      else if (isWelcome) writeFrame(noticeFrame(performance.now(), { closing: why }));
      options.refused(inbound, why);
      // Data that was written is still delivered, so that the other side learns whom it has reached.
      socket.destroySoon();
    },
    notify: (notice) => writeFrame(noticeFrame(performance.now(), notice)),
    sendNotice: writeFrame,
    probe(answered) {
      beat();
      probes.push({ beat: beats, answered });
    },
    close: () => void socket.destroy(),
  };

  socket.on('data', (bytes) => {
    if (socket.writableEnded) return;
    heardAt = pulse.awakeMs();
    reader.push(bytes);
    readFrames();
    if (parts === partsTold) return;
    partsTold = parts;
    write(packetFrame(PacketKind.taken, performance.now(), [parts], []));
  });
  // The reason is in the 'close' that follows.
  socket.on('error', () => undefined);
  socket.on('close', () => {
    clearTimeout(timeout);
    unfollow();
    options.closed(inbound);
  });
  return inbound;
}
