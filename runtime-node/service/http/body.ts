/**
 * Reads the body of a REST request. A body whose declared length is too large is refused before any of it is read. A body without
 * a declared length is read up to the limit. In both cases the error states the limit.
 */

import { isAscii } from 'node:buffer';
import type { IncomingMessage } from 'node:http';

import type { FastifyInstance } from 'fastify';

import { NOTHING } from '../../../core/machine/refusals.js';
import type { PortLimits } from './client-port.js';
import { OBJECT_BYTES, ROW_BYTES, type Reservation } from './parsing.js';
import type { ClientLimitName, ClientLimits } from './limits.js';
import { MIN_MOVED_BYTES, type AbortReason, type Transfer } from './transfers.js';
import { parsedJsonBytes } from './json-size.js';
import { createLifter, NO_LARGE_STRINGS, type LargeStrings, type Lifter } from './large-strings.js';
import { createPieces } from './pieces.js';
import { decoderFor, encodingOf } from '../../adapter/support/decode-text.js';
import { BadRequest } from '../../adapter/support/problem.js';

export interface Bodies {
  /** The largest body that a request to this URL may have. */
  limitOf(url: string): BodyLimit;
  /** The large strings that were taken out of the request's body; its text has placeholders for them. */
  largeStringsOf(request: IncomingMessage): LargeStrings;
  /** Releases the memory that is counted for the body, once the request is answered. */
  answered(request: IncomingMessage): void;
}

export interface BodyLimit {
  readonly bytes: number;
  readonly setting: ClientLimitName;
}

/**
 * The options of a route that takes a user's data. Large strings are not decoded out of its body, because no field of the body is
 * known to be base64.
 */
export const DATA_ROUTE: { readonly config: { readonly isData: true } } = { config: { isData: true } };

/** The routes that carry many keys. */
const MANY = /-many\/?(?:\?|$)/;
/** A body of up to this size is not tracked as a transfer. */
const SMALL_BODY_BYTES = 64 << 10;
/** A body up to this size is parsed without estimating and reserving memory for its JSON elements. */
const FEW_ELEMENTS_BYTES = 2 << 10;
/** In a body of this size or more, values are decoded as they arrive. */
const LARGE_BODY_BYTES = 256 << 10;

/** Passes JSON bodies to the handlers as unparsed text, because each route parses by its own rules. Other media types get status 415. */
export function acceptJsonBodies(
  app: FastifyInstance,
  { settings: limits, receiving, parsing }: PortLimits,
): Bodies {
  const reservations = new WeakMap<IncomingMessage, Reservation>();
  const unanswered = new WeakMap<IncomingMessage, Transfer>();
  const largeStrings = new WeakMap<IncomingMessage, LargeStrings>();

  function limitOf(url: string): BodyLimit {
    const setting = MANY.test(url) ? 'maxBodyBytes' : 'maxSingleBodyBytes';
    return { bytes: limits[setting], setting };
  }

  app.removeAllContentTypeParsers();
  app.addContentTypeParser('application/json', (request, payload: IncomingMessage, done) => {
    const isData = 'isData' in request.routeOptions.config;
    const limit: BodyLimit = isData
      ? { bytes: limits.maxDataBodyBytes, setting: 'maxDataBodyBytes' }
      : limitOf(request.url);
    const declared = declaredLength(payload);
    if (declared !== undefined && declared > limit.bytes) return done(tooLarge(limit, declared));
    let pieces = createPieces();
    let length = 0;
    let lifter: Lifter | undefined;
    const transfer = receiving.begin((reason) => finish(givenUp(reason, limits)));

    function finish(error: Error | null, text?: string): void {
      payload.removeListener('data', take).removeListener('end', end).removeListener('error', fail);
      payload.on('error', ignore);
      if (error !== null || length <= SMALL_BODY_BYTES) transfer.end();
      else unanswered.set(payload, transfer);
      done(error, text);
    }
    function take(chunk: Buffer): void {
      length += chunk.length;
      if (length > limit.bytes) return finish(tooLarge(limit));
      if (lifter !== undefined) lifter.push(chunk);
      else pieces.add(chunk);
      if (length > LARGE_BODY_BYTES && lifter === undefined && !isData && !isUtf16(pieces.all)) {
        lifter = createLifter(declared);
        for (const each of pieces.all) lifter.push(each);
        pieces = createPieces();
      }
      transfer.move(chunk.length);
      if (length > SMALL_BODY_BYTES || pieces.all.length > 1) transfer.hold(chunk.length);
    }
    function end(): void {
      transfer.complete();
      try {
        if (lifter === undefined) return admit(pieces.all);
        const { chunks: rest, strings } = lifter.end();
        largeStrings.set(payload, strings);
        admit(rest);
      } catch (error) {
        if (!(error instanceof BadRequest)) throw error;
        finish(error);
      }
    }
    function admit(chunks: readonly Buffer[]): void {
      const text = textOf(chunks);
      if (text.length <= FEW_ELEMENTS_BYTES) return finish(null, text);
      const bytes = parsedJsonBytes(text, isData ? OBJECT_BYTES : ROW_BYTES, parsing.maxBytes);
      // Some routes keep the text until the answer, beside the strings that are parsed from it.
      const textBytes = 2 * text.length;
      const taken = parsing.take(bytes, textBytes);
      if (taken.type === 'Reserved') {
        reservations.set(payload, taken);
        return finish(null, text);
      }
      const room = taken.type === 'Full' ? parsing.wait(bytes, textBytes) : undefined;
      if (room === undefined) throw new BadRequest(taken.reason, taken.type === 'Full' ? 503 : 413);
      payload.removeListener('error', fail).on('error', ignore);
      // The text is made again, so that it takes no heap meanwhile.
      void room.then((reservation) => resume(chunks, reservation));
    }
    function resume(chunks: readonly Buffer[], reservation: Reservation): void {
      if (payload.socket.destroyed) {
        reservation.release();
        return finish(new BadRequest(`the client has gone; ${NOTHING.executed}`));
      }
      reservations.set(payload, reservation);
      finish(null, textOf(chunks));
    }
    function fail(error: Error): void {
      finish(new BadRequest(`the body was cut off: ${error.message}`));
    }
    payload.on('data', take).on('end', end).on('error', fail);
  });

  return {
    limitOf,
    largeStringsOf: (request) => largeStrings.get(request) ?? NO_LARGE_STRINGS,
    answered(request) {
      unanswered.get(request)?.end();
      reservations.get(request)?.release();
    },
  };
}

/** The `content-length` of a request; undefined if it has no such header. */
export function declaredLength({ headers }: IncomingMessage): number | undefined {
  const declared = headers['content-length'];
  return declared === undefined ? undefined : Number(declared);
}

export function tooLarge({ bytes, setting }: BodyLimit, declared?: number): BadRequest {
  const size = declared === undefined ? `more than ${bytes}` : `${declared}`;
  return new BadRequest(
    `the body has ${size} bytes, but this route takes at most ${bytes} (${setting}): ` +
      'send smaller values, or fewer keys at a time',
    413,
  );
}

function givenUp(reason: AbortReason, { transferTimeoutMs, maxReceivingBytes }: ClientLimits): BadRequest {
  return reason === 'slow'
    ? new BadRequest(
        `less than ${MIN_MOVED_BYTES} bytes of the body came within ${transferTimeoutMs} ms (transferTimeoutMs)`,
        408,
      )
    : new BadRequest(
        `this node is receiving more than ${maxReceivingBytes} bytes of requests (maxReceivingBytes); ` +
          `${NOTHING.executed}: retry it later`,
        503,
      );
}

/** How long a refused client may keep sending a body that is discarded. */
const DISCARD_MS = 10_000;

/**
 * Discards what is still to come of a refused body. A connection that is closed with bytes unread is reset, and the
 * client would never see the answer.
 */
export function discardRest(request: IncomingMessage): void {
  if (request.complete) return;
  const timer = setTimeout(() => request.socket.destroy(), DISCARD_MS);
  timer.unref();
  request.once('close', () => clearTimeout(timer));
  request.resume();
}

/** Whether the body begins with a UTF-16 byte order mark. */
function isUtf16(chunks: readonly Buffer[]): boolean {
  return encodingOf(Buffer.concat(chunks.slice(0, 2), 2)) !== 'utf-8';
}

/** Decodes the body. Files saved by editors may begin with a byte order mark, and may be UTF-16. */
function textOf(chunks: readonly Buffer[]): string {
  const [first] = chunks;
  const body = chunks.length === 1 && first !== undefined ? first : Buffer.concat(chunks);
  // Node keeps large Latin-1 strings outside the heap.
  if (isAscii(body)) return body.toString('latin1');
  try {
    return decoderFor(body)(body, true);
  } catch {
    throw new BadRequest(`the body is not valid ${encodingOf(body).toUpperCase()}`);
  }
}

/** The connection is closed, so there is nobody to report the error to. */
function ignore(): void {}
