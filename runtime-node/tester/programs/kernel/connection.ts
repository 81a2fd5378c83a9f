/**
 * One end of a TCP connection, over messages that are lost, duplicated and reordered. Segments are numbered and retransmitted
 * with backoff, so a partition looks like a stall. The kernel owns the connection: it outlives its socket and its process until
 * the other end has all data.
 */

import { BROKEN, type Segment } from '../../../../sim/tester/processes/protocol.js';
import { invariant } from '../own-fault.js';
import type { Alarm } from './alarms.js';
import type { ErrorCode, KernelBasics } from './basics.js';
import type { Causes } from './causes.js';
import { splitPlace, type Cut, type NetworkFaults } from './network-faults.js';
import { KNOWN_VALUES } from '../../../adapter/support/private/known-values.js';

export interface Wire {
  readonly kernel: KernelBasics;
  readonly faults: NetworkFaults;
  /** Whether the data of this turn is sent and read in pieces. */
  readonly splitsWrites: boolean;
  transmit(to: number, segment: Segment): void;
  /** Schedules a flush of the connection for the end of the turn. */
  flushLater(connection: Connection): void;
  forget(connection: Connection): void;
  /** Set only in runs that produce a story. */
  readonly socketListener: SocketListener | undefined;
  /** Set only in runs of the comparison. */
  readonly causes: Causes | undefined;
}

export interface SocketListener {
  opens(connection: Connection): void;
  /** @param offset the number of bytes before this write. */
  writes(connection: Connection, offset: number, data: string): void;
  /** Wraps a read, and must call `handle`. @param offset the number of bytes up to the end of this read. */
  reads(connection: Connection, offset: number, handle: () => void): void;
}

export interface Ends {
  readonly peer: number;
  readonly id: number;
  readonly isClient: boolean;
  readonly localPort: number;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly remoteAddress: string;
  /** Both ends are on one host. */
  readonly isLocal: boolean;
}

const RESEND = { firstMs: 200, mostMs: 6_400, times: 20, segments: 64 };
const CONNECT_RESEND = { firstMs: 1_000, times: 6 };
const ACK_DELAY_MS = 40;
/** How long a closed socket waits for the other side to close. */
const LINGER_MS = 60_000;
const SEGMENT_BYTES = 64 << 10;
/** A writer blocks while the reader is this many bytes behind. Linux gives TCP over loopback larger buffers from the start. */
const WINDOW_BYTES = { usual: 256 << 10, loopback: 2_560 << 10 };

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
  /** The text that the other side has passed to `greet`. */
  greeting: string | undefined;
  /** The number of turns in which this end has sent data. */
  writes = 0;

  #outgoing = '';
  /** The segments that have arrived while the comparison holds the connection; undefined otherwise. */
  #held: Segment[] | undefined;
  #isBroken = false;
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
  /** The number of bytes that have arrived. Each is either read or in `unread`. */
  #arrived = 0;
  #read = 0;
  #reportedRead = 0;
  #keepAliveMs = 0;
  readonly #resendAlarm: Alarm = { at: undefined, fire: () => this.#resend() };
  readonly #ackAlarm: Alarm = { at: undefined, fire: () => this.#transmit('Ack') };
  readonly #idleAlarm: Alarm = { at: undefined, fire: () => this.#idle() };
  readonly #windowAlarm: Alarm = { at: undefined, fire: () => this.#probeWindow() };

  constructor(
    readonly wire: Wire,
    readonly ends: Ends,
  ) {}

  get bytesRead(): number {
    return this.#read;
  }

  /** Sends the first segment. */
  open(): void {
    if (!this.ends.isClient) this.#received = 1;
    this.#send(this.ends.isClient ? 'Connect' : 'Accept');
  }

  /** Buffers the data. All writes of one simulation step are sent together, so the segments do not depend on how a stream cuts its data. */
  write(data: string): void {
    if (this.#isBroken) {
      this.error ??= 'EPIPE';
      return this.onChange?.();
    }
    this.wire.socketListener?.writes(this, this.#written, data);
    this.wire.causes?.writes(this, this.#written);
    this.#outgoing += data;
    this.#written += data.length;
    this.wire.flushLater(this);
  }

  /** Sends a text out of band, for the simulated TLS handshake. */
  greet(text: string): void {
    this.flush();
    if (this.#isGone || this.#isBroken) return;
    const cut = this.wire.faults.cutOf(this, 0);
    if (cut === undefined) this.#send('Probe', text);
    else this.break(cut.how);
  }

  /** How many bytes `write` may be given now. */
  capacity(): number {
    const { isLocal, remotePort } = this.ends;
    return (
      WINDOW_BYTES[isLocal && remotePort > 0 ? 'loopback' : 'usual'] - (this.#written - this.#readByPeer)
    );
  }

  /** Reads all data that has arrived, up to a limit. So a late reader gets several writes as one. */
  read(mostBytes = SEGMENT_BYTES): string {
    const { unread, wire } = this;
    let data = '';
    while (unread.length > 0 && data.length < mostBytes) data += unread.shift() ?? '';
    const isSplit = wire.splitsWrites && wire.kernel.random() < 0.5;
    const bytes = Math.min(mostBytes, isSplit ? splitPlace(data, wire.kernel.random) : Infinity, data.length);
    if (bytes < data.length) unread.unshift(data.slice(bytes));
    this.#read += bytes;
    invariant(
      unread.length > 0 ? this.#read <= this.#arrived : this.#read === this.#arrived,
      () => `A socket has read ${this.#read} of ${this.#arrived} bytes, and has ${unread.length} pieces left`,
    );
    if (this.#read - this.#reportedRead >= SEGMENT_BYTES) wire.flushLater(this);
    return data.slice(0, bytes);
  }

  /** Whether the connection is open, has carried data both ways or repeatedly, and has none in flight. */
  isIdle(): boolean {
    const wasUsed = this.writes > 1 || (this.#read > 0 && (this.writes > 0 || this.ends.isClient));
    const isOpen = this.#closing === 'no' && !this.hasEnded;
    return wasUsed && isOpen && this.unread.length + this.#unacknowledged.length === 0;
  }

  /** Ends the connection as a middlebox would. The other side first gets the data that was sent so far. */
  break(how: Cut['how']): void {
    this.#isBroken = true;
    this.#closing = 'sent';
    this.#send(how === 'reset' ? 'Reset' : 'Close', BROKEN);
    if (how === 'reset') this.error = this.hasEnded ? 'EPIPE' : 'ECONNRESET';
    else {
      this.hasEnded = true;
      if (this.capacity() <= 0) this.error = 'EPIPE';
    }
    this.onChange?.();
  }

  /** Holds, releases or cuts the incoming data. To the other side, a hold looks like a slow network without losses. */
  steer(action: 'hold' | 'release' | 'cut'): void {
    if (action === 'cut') return this.#isBroken ? undefined : this.break('reset');
    const held = this.#held ?? [];
    this.#held = action === 'hold' ? held : undefined;
    if (action === 'release') for (const segment of held) if (!this.#isGone) this.#deliver(segment);
  }

  /** Half-closes the connection: this end sends no more. */
  shutdown(): void {
    if (this.#closing === 'no') this.#closing = 'due';
    this.wire.flushLater(this);
  }

  /** Called when the socket is closed. As on Linux, unread data causes a reset. */
  close(): void {
    this.onChange = undefined;
    this.#hasSocket = false;
    if (this.#isGone) return;
    if (!this.isEstablished || (this.unread.length > 0 && !this.#isBroken)) return this.reset();
    this.shutdown();
    this.#setIn(this.#idleAlarm, LINGER_MS);
  }

  reset(): void {
    if (this.#isGone) return;
    this.flush();
    this.#transmit('Reset');
    this.#drop();
  }

  /** Forgets this end of the connection without closing it. The other end gets a reset only when it sends again. */
  vanish(): void {
    this.flush();
    this.#transmit('Ack');
    this.#drop();
  }

  /** Sets the keep-alive time; 0 turns it off. */
  keepAlive(ms: number): void {
    this.#keepAliveMs = ms;
    if (ms === 0) this.wire.kernel.alarms.clear(this.#idleAlarm);
    else if (!this.#isGone) this.#setIn(this.#idleAlarm, ms);
  }

  flush(): void {
    if (this.#isGone || !this.isEstablished) return;
    if (this.#outgoing !== '') this.#sendData();
    if (this.#isBroken) return;
    if (this.#read - this.#reportedRead >= SEGMENT_BYTES)
      this.#send('Read', String((this.#reportedRead = this.#read)));
    if (this.#closing === 'due') {
      this.#closing = 'sent';
      this.#send('Close');
    }
    if (this.#owesAck) this.#transmit('Ack');
  }

  receive(segment: Segment): void {
    if (segment.type === 'Reset' && segment.sequence === 0) return this.#applyReset();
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
        if (this.#held === undefined) this.#deliver(next);
        else this.#held.push(next);
      }
    }
    if (
      (this.hasEnded || this.#isBroken) &&
      this.#closing === 'sent' &&
      waiting.length === 0 &&
      !this.#isGone
    ) {
      if (this.#ackAlarm.at !== undefined) this.#transmit('Ack');
      this.#drop();
    }
  }

  #sendData(): void {
    const { faults, kernel, splitsWrites } = this.wire;
    const cut = faults.cutOf(this, this.#outgoing.length);
    const data = this.#outgoing.slice(0, cut?.bytes);
    this.#outgoing = '';
    this.writes += 1;
    let at = splitsWrites && data.length > 1 ? splitPlace(data.slice(0, SEGMENT_BYTES), kernel.random) : 0;
    if (at > 0 || data.length > SEGMENT_BYTES) KNOWN_VALUES.noteCut(data);
    if (at > 0) this.#send('Data', data.slice(0, at));
    for (; at < data.length; at += SEGMENT_BYTES) this.#send('Data', data.slice(at, at + SEGMENT_BYTES));
    if (cut !== undefined) this.break(cut.how);
    else if (this.capacity() <= 0 && !this.ends.isLocal) this.#setIn(this.#windowAlarm, RESEND.mostMs);
  }

  #applyReset(): void {
    this.#drop(!this.isEstablished ? 'ECONNREFUSED' : this.hasEnded ? 'EPIPE' : 'ECONNRESET');
  }

  #deliver({ type, data, token }: Segment): void {
    if (this.#isBroken) return;
    if (type === 'Reset') {
      this.#transmit('Ack');
      return this.#applyReset();
    }
    if (type === 'Data' && !this.#hasSocket) return this.reset();
    if (type === 'Data') {
      this.unread.push(data);
      this.#arrived += data.length;
    } else if (type === 'Close') this.hasEnded = true;
    else if (type === 'Read') this.#readByPeer = Number(data);
    else if (type === 'Probe' && data !== '') this.greeting = data;
    else if (type === 'Accept') {
      this.token = token;
      this.isEstablished = this.#owesAck = true;
      this.wire.flushLater(this);
    }
    this.onChange?.();
  }

  #send(type: Segment['type'], data = ''): void {
    invariant(!this.#isGone, () => `A connection that is gone sends ${type}`);
    const sequence = (this.#sent += 1);
    this.#transmit(type, sequence, data);
    if (this.#unacknowledged.push({ type, sequence, data }) === 1) this.#armResend();
  }

  #transmit(type: Segment['type'], sequence = 0, data = ''): void {
    const { peer, id, isClient, isLocal, localAddress, localPort, remoteAddress, remotePort } = this.ends;
    this.wire.kernel.alarms.clear(this.#ackAlarm);
    this.#owesAck = false;
    const segment = {
      type,
      connection: id,
      token: this.token,
      toClient: !isClient,
      fromPort: localPort,
      toPort: remotePort,
      sequence,
      ack: this.#received,
      data,
    };
    this.wire.transmit(
      peer,
      isLocal && type === 'Connect' ? { ...segment, addresses: [localAddress, remoteAddress] } : segment,
    );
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

  /** Probes a full window, so that a blocked writer learns when the reader's host has lost the connection. */
  #probeWindow(): void {
    if (this.capacity() > 0) return;
    if (this.#unacknowledged.length === 0) this.#send('Probe');
    this.#setIn(this.#windowAlarm, RESEND.mostMs);
  }

  #setIn(alarm: Alarm, ms: number): void {
    const { alarms, now } = this.wire.kernel;
    alarms.set(alarm, now.monotonic + ms);
  }

  #drop(error?: ErrorCode): void {
    this.#isGone = true;
    this.error ??= error;
    for (const alarm of [this.#resendAlarm, this.#ackAlarm, this.#idleAlarm, this.#windowAlarm])
      this.wire.kernel.alarms.clear(alarm);
    this.wire.forget(this);
    if (error !== undefined) this.onChange?.();
  }
}
