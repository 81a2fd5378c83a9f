/** The TCP connections of a recorded run: the bytes of each direction, when they left and arrived, and how each connection ended. */

import { firstWhere } from '../../../core/collections/binary-search.js';
import type { Timeline } from '../../trace/timeline.js';
import { BROKEN, type HostState, type Origin, type Segment } from './protocol.js';

interface Piece {
  /** The offset after the piece's last byte. */
  readonly end: number;
  readonly sentIn: number;
  arrivedIn: number;
}

/** The bytes of one direction of a connection. A time is given as the number of a trace line, and `Infinity` means never. */
export class Stream {
  /** One character for each byte. */
  data = '';
  readonly pieces: Piece[] = [];
  /** For each write to the socket, in order: its offset in the stream, and the request and source lines that made it. */
  readonly writes: { readonly offset: number; readonly origin: Origin }[] = [];

  sentIn(offset: number): number {
    return this.#pieceAt(offset)?.sentIn ?? Infinity;
  }

  /** The trace line by which the byte at `offset` and all bytes before it had arrived. */
  arrivedIn(offset: number): number {
    return this.#pieceAt(offset)?.arrivedIn ?? Infinity;
  }

  writeAt(offset: number): Stream['writes'][number] | undefined {
    return this.writes[firstWhere(this.writes, (write) => write.offset > offset) - 1];
  }

  #pieceAt(offset: number): Piece | undefined {
    return this.pieces[firstWhere(this.pieces, ({ end }) => end > offset)];
  }
}

/** When (as a trace line) and how one side has ended a connection. */
export interface End {
  readonly line: number;
  readonly how: 'close' | 'reset' | 'fault' | 'process ends' | 'power cut';
}

export interface RecordedConnection {
  readonly id: number;
  readonly client: number;
  readonly server: number;
  readonly port: number;
  readonly openedIn: number;
  readonly opener: Origin | undefined;
  readonly toServer: Stream;
  readonly toClient: Stream;
  /**
   * For each range of bytes that the client has read: the origins (request and source lines) of the promises that were settled in
   * response.
   */
  readonly settled: { readonly start: number; readonly end: number; readonly origins: Origin[] }[];
  /** The data that session faults have withheld from the client, with the offset at which it belongs. */
  readonly withheld: { readonly line: number; readonly offset: number; readonly data: string }[];
  isAccepted: boolean;
  readonly ends: { client?: End; server?: End };
  /** The trace line in which the client got a close or a reset. */
  brokenIn?: number;
}

/** A request on a connection, and its answer. Each is a range of bytes. */
export interface Call {
  readonly start: number;
  readonly end: number;
  answer?: { readonly start: number; readonly end: number };
}

export function connectionsOf({ moments }: Timeline): ReadonlyMap<number, RecordedConnection> {
  const all = new Map<number, RecordedConnection>();
  const open = new Set<RecordedConnection>();
  const pieces = new Map<string, Piece>();
  const openers = new Map<number, Origin>();
  const keyOf = ({ connection, toClient, sequence }: Segment): string =>
    `${connection} ${toClient} ${sequence}`;

  function endAll(node: number, end: End): void {
    for (const each of open) {
      if (each.client === node) each.ends.client ??= end;
      if (each.server === node && each.isAccepted) each.ends.server ??= end;
      if (each.ends.client && each.ends.server) open.delete(each);
    }
  }

  function send(segment: Segment, line: number, from: number, to: number): void {
    const { type, connection: id, toClient, data } = segment;
    if (type === 'Connect' && !all.has(id)) {
      const [toServer, opener] = [new Stream(), openers.get(id)];
      const made = { id, client: from, server: to, port: segment.toPort, openedIn: line, opener };
      const empty = { toClient: new Stream(), settled: [], withheld: [], isAccepted: false, ends: {} };
      const connection = { ...made, toServer, ...empty };
      all.set(id, connection);
      open.add(connection);
    }
    const connection = all.get(id);
    if (connection === undefined) return;
    if (type === 'Accept') connection.isAccepted = true;
    if (type === 'Close' || type === 'Reset')
      connection.ends[toClient ? 'server' : 'client'] ??= {
        line,
        how: data === BROKEN ? 'fault' : type === 'Close' ? 'close' : 'reset',
      };
    if (type !== 'Data' || pieces.has(keyOf(segment))) return;
    const stream = toClient ? connection.toClient : connection.toServer;
    const piece = { end: (stream.data += data).length, sentIn: line, arrivedIn: Infinity };
    stream.pieces.push(piece);
    pieces.set(keyOf(segment), piece);
  }

  function receive(segment: Segment, line: number): void {
    const { type, toClient } = segment;
    const connection = all.get(segment.connection);
    if (connection === undefined || connection.ends[toClient ? 'client' : 'server'] !== undefined) return;
    if (toClient && (type === 'Close' || type === 'Reset')) connection.brokenIn ??= line;
    const piece = type === 'Data' ? pieces.get(keyOf(segment)) : undefined;
    if (piece !== undefined) piece.arrivedIn = Math.min(piece.arrivedIn, line);
  }

  for (const { line, events, effects, after } of moments) {
    const { n, node } = line;
    if ('crash' in line) endAll(node, { line: n, how: 'power cut' });
    for (const event of events) if (event.type === 'MessageReceived') receive(event.message as Segment, n);
    for (const notice of (after as HostState | undefined)?.notices ?? []) {
      if (notice.type === 'Ended') endAll(node, { line: n, how: 'process ends' });
      if (!('connection' in notice)) continue;
      const connection = all.get(notice.connection);
      if (notice.type === 'Settled') {
        const { start, end, origin } = notice;
        // A read without bytes is the end of the connection. It rejects the next call, and says nothing about the last answer.
        if (start === end) continue;
        const last = connection?.settled.at(-1);
        if (last?.end === end) last.origins.push(origin);
        else connection?.settled.push({ start, end, origins: [origin] });
      } else if (notice.type === 'Withheld')
        connection?.withheld.push({ line: n, offset: connection.toClient.data.length, data: notice.data });
      else if (notice.type === 'Source' && notice.offset < 0) openers.set(notice.connection, notice.origin);
      else if (notice.type === 'Source')
        (connection?.client === node ? connection.toServer : connection?.toClient)?.writes.push(notice);
    }
    for (const effect of effects)
      if (effect.type === 'Send')
        for (const message of effect.messages) send(message as Segment, n, node, effect.to);
  }
  for (const { toServer, toClient } of all.values())
    for (const stream of [toServer, toClient])
      stream.pieces.forEach((piece, i) => {
        piece.arrivedIn = Math.max(piece.arrivedIn, stream.pieces[i - 1]?.arrivedIn ?? 0);
      });
  return all;
}
