/**
 * One end of a TCP connection, over messages that are lost, repeated and reordered. Segments are numbered and sent again with backoff, so a
 * partition is a stall. The kernel owns it: it outlives its socket and its process until the other end has everything.
 */

import type { Segment } from '../../../sim/processes/protocol.js';
import type { Alarm } from './alarms.js';
import type { ErrorCode, KernelBasics } from './basics.js';

export interface Wire {
  readonly kernel: KernelBasics;
  transmit(to: number, segment: Segment): void;
  /** The connection has something to send at the end of the turn. */
  flushLater(connection: Connection): void;
  forget(connection: Connection): void;
}

export interface Ends {
  readonly peer: number;
  readonly id: number;
  readonly isClient: boolean;
  readonly localPort: number;
  readonly remotePort: number;
}

const RESEND = { firstMs: 200, mostMs: 6_400, times: 20, segments: 64 };
const CONNECT_RESEND = { firstMs: 1_000, times: 6 };
const ACK_DELAY_MS = 40;
/** How long a closed socket waits for the other side to close. */
const LINGER_MS = 60_000;
const SEGMENT_BYTES = 64 << 10;
/** A writer waits while the reader is so far behind. */
const WINDOW_BYTES = 256 << 10;

export class Connection {
  /** Called whenever something has changed for the socket. */
  onChange: (() => void) | undefined;
  token = 0;
  isEstablished = false;
  /** The other side has closed, and all its data has arrived. */
  hasEnded = false;
  error: ErrorCode | undefined;
  /** Data that has arrived and is not read yet. */
  readonly unread: string[] = [];

  #outgoing = '';
  #closing: 'no' | 'due' | 'sent' = 'no';
  #hasSocket = true;
  #isGone = false;
  #owesAck = false;
  readonly #unacknowledged: Pick<Segment, 'type' | 'sequence' | 'data'>[] = [];
  readonly #early = new Map<number, Segment>();
  #sent = 0;
  #received = 0;
  #resends = 0;
  #written = 0;
  #readByPeer = 0;
  #read = 0;
  #reportedRead = 0;
  #keepAliveMs = 0;
  readonly #resendAlarm: Alarm = { at: undefined, fire: () => this.#resend() };
  readonly #ackAlarm: Alarm = { at: undefined, fire: () => this.#transmit('Ack') };
  readonly #idleAlarm: Alarm = { at: undefined, fire: () => this.#idle() };

  constructor(
    readonly wire: Wire,
    readonly ends: Ends,
  ) {}

  /** Sends the first segment. */
  open(): void {
    if (!this.ends.isClient) this.#received = 1;
    this.#send(this.ends.isClient ? 'Connect' : 'Accept');
  }

  /** The writes of one turn leave together, so the segments do not depend on how a stream cuts its data. */
  write(data: string): void {
    this.#outgoing += data;
    this.#written += data.length;
    this.wire.flushLater(this);
  }

  isFull(): boolean {
    return this.#written - this.#readByPeer > WINDOW_BYTES;
  }

  read(): string | undefined {
    const data = this.unread.shift();
    this.#read += data?.length ?? 0;
    if (this.#read - this.#reportedRead >= SEGMENT_BYTES) this.wire.flushLater(this);
    return data;
  }

  /** Ends this direction. */
  shutdown(): void {
    if (this.#closing === 'no') this.#closing = 'due';
    this.wire.flushLater(this);
  }

  /** The socket is gone. As on Linux, unread data makes a reset. */
  close(): void {
    this.onChange = undefined;
    this.#hasSocket = false;
    if (this.#isGone) return;
    if (!this.isEstablished || this.unread.length > 0) return this.reset();
    this.shutdown();
    this.#setIn(this.#idleAlarm, LINGER_MS);
  }

  reset(): void {
    if (this.#isGone) return;
    this.flush();
    this.#transmit('Reset');
    this.#drop();
  }

  /** 0 switches it off. */
  keepAlive(ms: number): void {
    this.#keepAliveMs = ms;
    if (ms === 0) this.wire.kernel.alarms.clear(this.#idleAlarm);
    else if (!this.#isGone) this.#setIn(this.#idleAlarm, ms);
  }

  /** @param isSplit the data arrives in two pieces. */
  flush(isSplit = false): void {
    if (this.#isGone || !this.isEstablished) return;
    const data = this.#outgoing;
    this.#outgoing = '';
    let at = isSplit ? Math.floor(this.wire.kernel.random() * Math.min(data.length, SEGMENT_BYTES)) : 0;
    if (at > 0) this.#send('Data', data.slice(0, at));
    for (; at < data.length; at += SEGMENT_BYTES) this.#send('Data', data.slice(at, at + SEGMENT_BYTES));
    if (this.#read - this.#reportedRead >= SEGMENT_BYTES)
      this.#send('Read', String((this.#reportedRead = this.#read)));
    if (this.#closing === 'due') {
      this.#closing = 'sent';
      this.#send('Close');
    }
    if (this.#owesAck) this.#transmit('Ack');
  }

  receive(segment: Segment): void {
    if (segment.type === 'Reset')
      return this.#drop(!this.isEstablished ? 'ECONNREFUSED' : this.hasEnded ? 'EPIPE' : 'ECONNRESET');
    const waiting = this.#unacknowledged;
    if ((waiting[0]?.sequence ?? Infinity) <= segment.ack) {
      while ((waiting[0]?.sequence ?? Infinity) <= segment.ack) waiting.shift();
      this.#resends = 0;
      this.#armResend();
    }
    if (segment.sequence > 0) {
      if (this.#ackAlarm.at === undefined) this.#setIn(this.#ackAlarm, ACK_DELAY_MS);
      if (segment.sequence > this.#received + 1) this.#early.set(segment.sequence, segment);
      let next = segment.sequence === this.#received + 1 ? segment : undefined;
      for (; next !== undefined && !this.#isGone; next = this.#early.get(this.#received + 1)) {
        this.#early.delete((this.#received += 1));
        this.#deliver(next);
      }
    }
    if (this.hasEnded && this.#closing === 'sent' && waiting.length === 0 && !this.#isGone) {
      if (this.#ackAlarm.at !== undefined) this.#transmit('Ack');
      this.#drop();
    }
  }

  #deliver({ type, data, token }: Segment): void {
    if (type === 'Data' && !this.#hasSocket) return this.reset();
    if (type === 'Data') this.unread.push(data);
    else if (type === 'Close') this.hasEnded = true;
    else if (type === 'Read') this.#readByPeer = Number(data);
    else if (type === 'Accept') {
      this.token = token;
      this.isEstablished = this.#owesAck = true;
      this.wire.flushLater(this);
    }
    this.onChange?.();
  }

  #send(type: Segment['type'], data = ''): void {
    const sequence = (this.#sent += 1);
    this.#transmit(type, sequence, data);
    if (this.#unacknowledged.push({ type, sequence, data }) === 1) this.#armResend();
  }

  #transmit(type: Segment['type'], sequence = 0, data = ''): void {
    const { peer, id, isClient, localPort, remotePort } = this.ends;
    this.wire.kernel.alarms.clear(this.#ackAlarm);
    this.#owesAck = false;
    this.wire.transmit(peer, {
      type,
      connection: id,
      token: this.token,
      toClient: !isClient,
      fromPort: localPort,
      toPort: remotePort,
      sequence,
      ack: this.#received,
      data,
    });
  }

  #armResend(): void {
    if (this.#unacknowledged.length === 0) return this.wire.kernel.alarms.clear(this.#resendAlarm);
    const { firstMs } = this.isEstablished ? RESEND : CONNECT_RESEND;
    this.#setIn(this.#resendAlarm, Math.min(RESEND.mostMs, firstMs * 2 ** this.#resends));
  }

  #resend(): void {
    this.#resends += 1;
    if (this.#resends > (this.isEstablished ? RESEND : CONNECT_RESEND).times) return this.#drop('ETIMEDOUT');
    for (const { type, sequence, data } of this.#unacknowledged.slice(0, RESEND.segments))
      this.#transmit(type, sequence, data);
    this.#armResend();
  }

  #idle(): void {
    if (!this.#hasSocket) return this.#drop();
    if (this.isEstablished && this.#unacknowledged.length === 0) this.#send('Probe');
    this.#setIn(this.#idleAlarm, this.#keepAliveMs);
  }

  #setIn(alarm: Alarm, ms: number): void {
    const { alarms, now } = this.wire.kernel;
    alarms.set(alarm, now.monotonic + ms);
  }

  #drop(error?: ErrorCode): void {
    this.#isGone = true;
    this.error = error;
    for (const alarm of [this.#resendAlarm, this.#ackAlarm, this.#idleAlarm])
      this.wire.kernel.alarms.clear(alarm);
    this.wire.forget(this);
    if (error !== undefined) this.onChange?.();
  }
}
