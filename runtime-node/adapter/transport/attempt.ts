/**
 * One attempt to reach a peer: connects and sends the hello. It ends with a connection whose peer has answered the hello, or with
 * a reason.
 */

import type { LookupFunction, Socket } from 'node:net';

import type { Address } from '../support/address.js';
import type { Decoded } from '../host/codec.js';
import { createFrameReader, frameHeader, type FrameReader, type FrameResult } from './frame.js';
import { decodeHello, encodeHello, MAX_HELLO_BYTES, type Hello } from './hello.js';
import type { Handshake } from './node-auth.js';
import { dial, isDistrust, whyNotNode } from './sockets.js';

export interface AttemptOptions {
  readonly address: Address;
  readonly handshake?: Handshake | undefined;
  readonly lookup?: LookupFunction;
  readonly hello: Hello;
  /** The reason why the answering node is not the expected one; undefined if it is. */
  readonly refuse: (theirs: Hello) => string | undefined;
  readonly greeted: (connection: Greeted) => void;
  /**
   * Called once, unless the attempt succeeded or was cancelled.
   *
   * @param isRefused the other side runs, and one of the two does not accept the other.
   */
  readonly failed: (why: string, isRefused: boolean) => void;
}

export interface Greeted {
  readonly socket: Socket;
  /** The frame reader. It may already hold data that came after the hello. */
  readonly reader: FrameReader;
  readonly theirs: Hello;
}

/** An attempt whose hello is not answered within this time is given up. */
const GREETING_TIMEOUT_MS = 3_000;

/** @returns a function that cancels the attempt. */
export function attempt(options: AttemptOptions): () => void {
  const { address, hello } = options;
  let isAuthenticated = false;
  const greet = (): void => {
    isAuthenticated = options.handshake !== undefined;
    const body = encodeHello(hello);
    socket.write(Buffer.concat([frameHeader(body), body]));
  };
  const socket = dial(address, options.handshake, greet, options.lookup);
  const reader = createFrameReader();
  const timeout = setTimeout(
    () => fail(`it did not answer within ${GREETING_TIMEOUT_MS} ms`, false),
    GREETING_TIMEOUT_MS,
  );

  function letGo(): void {
    clearTimeout(timeout);
    socket.off('error', onError).off('close', onClose).off('data', onData);
    socket.on('error', () => undefined);
  }
  function fail(why: string, isRefused: boolean): void {
    letGo();
    socket.destroy();
    options.failed(why, isRefused);
  }

  const onError = (error: Error): void => fail(error.message, isDistrust(error));
  // A peer that does not trust this node's certificate closes the connection after the handshake.
  const onClose = (): void => fail('it closed the connection without greeting', isAuthenticated);
  const onData = (bytes: Buffer): void => {
    reader.push(bytes);
    const greeting = reader.next(MAX_HELLO_BYTES);
    if (greeting.type === 'Incomplete') return;
    const theirs = readGreeting(greeting);
    const why = theirs.ok
      ? (whyNotNode(socket, theirs.value.node) ?? options.refuse(theirs.value))
      : theirs.reason;
    if (!theirs.ok || why !== undefined) return fail(why ?? 'it did not greet', greeting.type !== 'Damaged');
    letGo();
    options.greeted({ socket, reader, theirs: theirs.value });
  };
  socket.on('error', onError).on('close', onClose).on('data', onData);

  return () => {
    letGo();
    socket.destroy();
  };
}

function readGreeting(greeting: FrameResult): Decoded<Hello> {
  if (greeting.type === 'Damaged')
    return { ok: false, reason: 'its greeting was damaged on the way: its checksum does not match' };
  if (greeting.type !== 'Frame')
    return { ok: false, reason: 'it does not speak the protocol of Wavetank nodes' };
  return decodeHello(greeting.body);
}
