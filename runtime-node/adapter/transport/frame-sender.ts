/** Puts the messages for a peer into frames, so that large ones do not delay small ones. */

import type { NodeId } from '../../../core/machine/units.js';
import type { Load } from './bulk.js';
import type { TransportOptions } from './options.js';
import type { Outgoing } from './outgoing.js';
import { LARGE_BYTES } from './sending.js';

/** The series number for large messages that may be delivered in any order. */
const NO_SERIES = -1;
/** The series of large requests, and of large answers. */
const REQUESTS = -2;
const ANSWERS = -3;

export function createFrameSender<Message>(
  { codec, order, log, maxRepeatedBytes = Infinity }: TransportOptions<Message>,
  maxFrameBytes: number,
): (to: NodeId, link: Outgoing, messages: readonly Message[]) => void {
  /**
   * Small messages are sent together and at once. A message is sent separately if it is large, or must stay behind a large
   * message that is still queued.
   */
  function send(to: NodeId, link: Outgoing, messages: readonly Message[]): void {
    if (order === undefined) return sendTogether(to, link, messages, 0);
    let rest: Message[] | undefined;
    for (let at = 0; at < messages.length; at += 1) {
      const message = messages[at] as Message;
      const series = order.seriesOf(message);
      if ((series !== undefined && link.holds(series)) || order.isLarge(message)) {
        rest ??= messages.slice(0, at);
        const request = order.requestOf?.(message);
        if (request === undefined) sendOnce(to, link, message, series ?? NO_SERIES, order.placeOf?.(message));
        else sendIfRoom(to, link, message, request.isAnswer ? ANSWERS : REQUESTS, request.id);
      } else rest?.push(message);
    }
    const small = rest ?? messages;
    if (small.length > 0) sendTogether(to, link, small, undefined);
  }

  /**
   * A request is repeated while it or its answer is queued. Further copies would make it wait longer, and would leave no room for
   * the log. So they are dropped before they are encoded, and so is whatever exceeds the share of its series.
   */
  function sendIfRoom(to: NodeId, link: Outgoing, message: Message, series: number, request: string): void {
    const queued = link.queued(series);
    const bytes = queued.reduce((sum, { load }) => sum + load.bytes, 0);
    if (bytes < maxRepeatedBytes && !queued.some(({ load }) => load.request === request))
      sendAlone(to, link, message, series, request);
  }

  /** Drops a message while an earlier copy of it is queued. */
  function sendOnce(
    to: NodeId,
    link: Outgoing,
    message: Message,
    series: number,
    place: string | undefined,
  ): void {
    if (place === undefined || !link.queued(series).some(({ load }) => load.request === place))
      sendAlone(to, link, message, series, place);
  }

  function sendAlone(to: NodeId, link: Outgoing, message: Message, series: number, request?: string): void {
    const load = { ...loadOf([message]), ...(request !== undefined && { request }) };
    if (load.bytes <= maxFrameBytes) return link.sendLarge(series, load);
    log.error({ peer: to, bytes: load.bytes }, `a message of ${load.bytes} bytes is too large to be sent`);
  }

  /**
   * Messages that together are too large for a frame are split over several; one that is too large by itself is dropped.
   *
   * @param series the series in which they must keep their order; undefined if they need not.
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

  return send;
}
