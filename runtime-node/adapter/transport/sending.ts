/**
 * An open connection on which this node sends to a peer. Small frames are sent at once, all of one turn of the event loop in one
 * write. Large ones are sent in parts (`bulk.ts`), so that nothing waits behind them. The peer sends back heartbeats, and
 * acknowledges the parts.
 */

import { createBulkQueue, PART_BYTES, type BulkQueue, type Load } from './bulk.js';
import { HEADER_BYTES } from './frame.js';
import type { Greeted } from './attempt.js';
import { messageFrames, packetFrame, PacketKind, PREFIX_BYTES, readPacket, type Notice } from './packet.js';
import type { Pulse } from './pulse.js';
import { watchSilence } from './silence.js';
import { reset } from './sockets.js';

export interface SendingOptions {
  readonly pulse: Pulse;
  readonly silenceMs: number;
  readonly maxFrameBytes: number;
  readonly maxQueuedBytes: number;
  /** Called once, when the connection is gone. */
  readonly closed: (why: string) => void;
  /** Called when nothing is received any more, so nothing is sent: the network may be down, or the other process paused. */
  readonly silent: (why: string) => void;
  /** Called when a silent connection receives data again. */
  readonly resumed: () => void;
  readonly noticed: (notice: Notice) => void;
  /** Called when a frame was dropped because the queue is full. */
  readonly dropped: (queuedBytes: number) => void;
}

export interface Sending {
  /** Whether new messages of this series (messages that must keep their order) must wait for earlier ones. */
  holds(series: number): boolean;
  readonly queued: BulkQueue['queued'];
  /** Sends a frame that may overtake others. It must be small enough to go whole. */
  sendSmall(body: Uint8Array): void;
  sendLarge(series: number, load: Load): void;
  close(): void;
  /** Closes the connection, and discards the data that has not been delivered yet. */
  abandon(): void;
}

/** The maximum size of a frame that the peer sends back. */
const ANSWER_BYTES = 64 << 10;
/** The number of parts that are written in one turn of the event loop. */
const PARTS_A_TURN = 4;
/** If a live peer acknowledges no part for this long, the parts count as lost. */
const STALL_MS = 30_000;

/** A connection that is silent for this long is closed, even if no other one could be made. */
export const LOST_MS = 15_000;

export function openSending({ socket, reader }: Greeted, options: SendingOptions): Sending {
  const { pulse, maxQueuedBytes } = options;
  const bulk = createBulkQueue(options.maxFrameBytes);
  const silence = watchSilence(pulse, options.silenceMs);
  let isSilent = false;
  let small: Uint8Array[] = [];
  let smallBytes = 0;
  let isPumping = false;
  let beats = 0;
  let heardBeat = 0;
  let answeredBeat = 0;
  let isOver = false;

  function end(why: string): void {
    if (isOver) return;
    abandon();
    options.closed(why);
  }

  function abandon(): void {
    isOver = true;
    unfollow();
    // Reset the socket, so that the data in the kernel's buffer does not arrive when the network is back.
    reset(socket);
  }

  let farewell: string | undefined;
  socket.on('error', (error) => end(farewell ?? error.message));
  socket.on('close', () => end(farewell ?? 'it closed the connection'));
  socket.on('data', (bytes) => {
    silence.heard();
    reader.push(bytes);
    readPackets();
    if (!isSilent || isOver || silence.ms() > options.silenceMs) return;
    isSilent = false;
    options.resumed();
    pump();
  });

  function readPackets(): void {
    while (!isOver) {
      const frame = reader.next(ANSWER_BYTES);
      if (frame.type === 'Incomplete') return;
      const packet = frame.type === 'Frame' ? readPacket(frame.body) : 'its answer was damaged on the way';
      if (typeof packet === 'string') return end(`it sent what cannot be read: ${packet}`);
      switch (packet.type) {
        case 'Beat':
          heardBeat = packet.number;
          if (packet.heard !== answeredBeat) silence.answered();
          answeredBeat = packet.heard;
          break;
        case 'Taken':
          if (!bulk.taken(packet.parts, performance.now())) return end('it took more than was sent');
          pump();
          break;
        case 'Notice':
          farewell = packet.notice.closing === undefined ? farewell : `it says: ${packet.notice.closing}`;
          // A busy peer answers no heartbeats, but the connection must stay for its next notice.
          if (packet.notice.busyMs !== undefined) silence.answered();
          options.noticed(packet.notice);
          break;
        default:
          return end('it sent messages on a connection that it should only read');
      }
    }
  }

  function beat(): void {
    const silentMs = silence.ms();
    const problem = `nothing was heard from it for ${(silentMs / 1_000).toFixed(1)} s`;
    if (silentMs > LOST_MS) return end(problem);
    if (performance.now() - (bulk.oldestAt() ?? Infinity) > STALL_MS)
      return end('it takes nothing of a large message');
    if (silentMs > options.silenceMs && !isSilent) {
      isSilent = true;
      options.silent(problem);
    }
    beats += 1;
    write(packetFrame(PacketKind.beat, performance.now(), [beats, heardBeat], []));
  }

  function write(buffers: readonly Uint8Array[]): void {
    if (buffers.length === 1) return void socket.write(buffers[0] as Uint8Array);
    socket.cork();
    for (const buffer of buffers) socket.write(buffer);
    socket.uncork();
  }

  function flush(): void {
    const bodies = small;
    const bytes = smallBytes;
    small = [];
    smallBytes = 0;
    if (isOver) return;
    socket.write(messageFrames(performance.now(), bodies, bytes));
  }

  function pump(): void {
    if (isOver || isPumping || isSilent) return;
    for (let count = 0; count < PARTS_A_TURN; count += 1) {
      const now = performance.now();
      const part = bulk.next(now);
      if (part === undefined) return;
      write(packetFrame(PacketKind.part, now, [part.id, part.total], part.pieces));
    }
    isPumping = true;
    setImmediate(() => {
      isPumping = false;
      pump();
    });
  }

  function hasCapacity(bytes: number): boolean {
    const queued = socket.writableLength + smallBytes + bulk.waitingBytes();
    if (queued === 0 || queued + bytes <= maxQueuedBytes) return true;
    options.dropped(queued);
    return false;
  }

  const unfollow = pulse.follow(beat);
  beat();
  // Deferred, because the caller does not have the returned object yet.
  queueMicrotask(readPackets);
  return {
    holds: bulk.holds,
    queued: (series) => bulk.queued(series),
    sendSmall(body) {
      if (isOver || isSilent || !hasCapacity(body.length)) return;
      small.push(body);
      smallBytes += HEADER_BYTES + PREFIX_BYTES + body.length;
      if (small.length === 1) process.nextTick(flush);
    },
    sendLarge(series, load) {
      if (isOver || isSilent || !hasCapacity(load.bytes)) return;
      bulk.add(series, load);
      pump();
    },
    close() {
      isOver = true;
      unfollow();
      socket.destroy();
    },
    abandon,
  };
}

/** Frames above this size are sent in several parts. */
export const LARGE_BYTES = PART_BYTES;
