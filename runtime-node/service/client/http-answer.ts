/**
 * Parses one HTTP/1.1 response (RFC 9112): its status and its whole body, which is framed by a length, by chunks or by the end of
 * the connection. For malformed input it returns a description of the problem.
 */

import { AVOID_HEADER } from '../../adapter/support/avoid-header.js';

export type Reading =
  /** More bytes are needed. */
  | { readonly type: 'Incomplete' }
  | { readonly type: 'Whole'; readonly answer: HttpAnswer }
  | { readonly type: 'Malformed'; readonly reason: string };

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
  /** How long the connection may be reused, in milliseconds from now; 0 if it must be closed. */
  readonly keepsMs: number;
  /** The node asks its clients to prefer another one. */
  readonly isAvoided?: true;
}

/** Receives the body of a response with status 200 as it arrives. The complete response then has an empty body. */
export type TakePiece = (piece: Buffer, head: Pick<HttpAnswer, 'keepsMs'>) => void;

export interface AnswerReader {
  push(bytes: Buffer, take?: TakePiece): Reading;
  /** Called when the server has closed its side of the connection. */
  end(): Reading;
}

interface Head {
  readonly status: number;
  readonly keepsMs: number;
  readonly isAvoided: boolean;
  /** How the end of the body is known. */
  readonly framing:
    { readonly type: 'Length'; readonly bytes: number } | { readonly type: 'Chunked' | 'UntilEnd' };
}

const INCOMPLETE: Reading = { type: 'Incomplete' };
const END_OF_HEAD = Buffer.from('\r\n\r\n');
const END_OF_LINE = Buffer.from('\r\n');
const AVOIDED = new RegExp(`\r\n${AVOID_HEADER}:`, 'i');
const MAX_HEAD_BYTES = 64 << 10;
/** The keep-alive time assumed for a server that announces none. It may close an idle connection at any time, but most wait longer. */
const USUAL_KEEP_MS = 4_000;
/** The client drops an idle connection this much earlier than the server, so that no request races with the server's close. */
const MARGIN_MS = 1_000;

export function createAnswerReader(): AnswerReader {
  let head: Head | undefined;
  /** Bytes that are not parsed yet: of the head, or of a body without a declared length. */
  let rest: Buffer = Buffer.alloc(0);
  let parts: Buffer[] = [];
  let held = 0;
  let takePiece: TakePiece | undefined;

  function keep(known: Head, piece: Buffer): void {
    if (takePiece !== undefined && known.status === 200) takePiece(piece, known);
    else parts.push(piece);
  }

  function push(bytes: Buffer, take?: TakePiece): Reading {
    takePiece = take;
    if (head !== undefined) return readBody(head, bytes);
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    for (;;) {
      const end = rest.indexOf(END_OF_HEAD);
      if (end < 0) return rest.length > MAX_HEAD_BYTES ? malformed('its head has no end') : INCOMPLETE;
      const text = rest.toString('latin1', 0, end);
      const body = rest.subarray(end + END_OF_HEAD.length);
      const read = readHead(text);
      if (read === undefined) return malformed('it does not speak HTTP/1.1');
      rest = Buffer.alloc(0);
      if (read.status >= 200) {
        head = read;
        return readBody(read, body);
      }
      // An informational (1xx) response; the real one follows.
      rest = body;
    }
  }

  function readBody(known: Head, bytes: Buffer): Reading {
    switch (known.framing.type) {
      case 'Length': {
        held += bytes.length;
        // Bytes after the declared length belong to no request.
        if (held > known.framing.bytes) return malformed('it has data after the end of the body');
        keep(known, bytes);
        return held < known.framing.bytes ? INCOMPLETE : whole(known);
      }
      case 'UntilEnd':
        keep(known, bytes);
        return INCOMPLETE;
      case 'Chunked':
        rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
        return readChunks(known);
    }
  }

  function readChunks(known: Head): Reading {
    for (;;) {
      const line = rest.indexOf(END_OF_LINE);
      if (line < 0) return rest.length > MAX_HEAD_BYTES ? malformed('a chunk has no length') : INCOMPLETE;
      const digits = /^[0-9a-f]{1,8}(?=[;\s]|$)/i.exec(rest.toString('latin1', 0, line));
      if (digits === null) return malformed('the length of a chunk is no number');
      const length = Number.parseInt(digits[0], 16);
      const from = line + END_OF_LINE.length;
      if (length === 0) {
        // The last chunk is followed by optional trailer lines, and then by an empty line.
        const isOver = rest.subarray(from, from + 2).equals(END_OF_LINE) || rest.includes(END_OF_HEAD, line);
        return isOver ? whole(known) : INCOMPLETE;
      }
      const next = from + length + END_OF_LINE.length;
      if (rest.length < next) return INCOMPLETE;
      keep(known, rest.subarray(from, from + length));
      rest = rest.subarray(next);
    }
  }

  function whole({ status, keepsMs, isAvoided }: Head): Reading {
    const [only] = parts;
    const body = parts.length === 1 && only !== undefined ? only : Buffer.concat(parts);
    const answer = { status, body: body.toString('utf8'), keepsMs, ...(isAvoided && { isAvoided }) };
    head = undefined;
    parts = [];
    held = 0;
    takePiece = undefined;
    rest = Buffer.alloc(0);
    return { type: 'Whole', answer };
  }

  return {
    push,
    end() {
      if (head?.framing.type === 'UntilEnd') return whole(head);
      return malformed(
        head === undefined && rest.length === 0 ? 'it closed the connection' : 'its answer is cut off',
      );
    },
  };
}

function malformed(reason: string): Reading {
  return { type: 'Malformed', reason };
}

/** Returns undefined if the text is not a response head. */
function readHead(text: string): Head | undefined {
  const line = /^HTTP\/1\.([01]) (\d{3})(?: |\r|$)/.exec(text);
  if (line === null) return undefined;
  const status = Number(line[2]);
  const isChunked = /\r\ntransfer-encoding:.*\bchunked[ \t]*(?:\r|$)/i.test(text);
  const length = /\r\ncontent-length:[ \t]*(\d{1,15})[ \t]*(?:\r|$)/i.exec(text);
  const isEmpty = status === 204 || status === 304;
  const isClosing = line[1] === '0' || /\r\nconnection:.*\bclose\b/i.test(text);
  const framing: Head['framing'] = isChunked
    ? { type: 'Chunked' }
    : isEmpty || length !== null
      ? { type: 'Length', bytes: isEmpty ? 0 : Number(length?.[1]) }
      : { type: 'UntilEnd' };
  const keepsMs = isClosing || framing.type === 'UntilEnd' ? 0 : keepOf(text);
  return { status, keepsMs, isAvoided: AVOIDED.test(text), framing };
}

function keepOf(text: string): number {
  const said = /\r\nkeep-alive:.*\btimeout=(\d{1,7})/i.exec(text);
  return said === null ? USUAL_KEEP_MS : Math.max(0, Number(said[1]) * 1_000 - MARGIN_MS);
}
