/** A socket with the option `onread` passes its bytes to a private callback, and not to its stream. */

import type { Socket } from 'node:net';

export type ReadCallback = (size: number, buffer: Uint8Array) => unknown;

/** Wraps the `onread` callback of a socket, if it has one. */
export function wrapReadCallback(socket: Socket, wrap: (original: ReadCallback) => ReadCallback): void {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'kBufferCb');
  const original = key && (Reflect.get(socket, key) as ReadCallback | null);
  if (key !== undefined && typeof original === 'function')
    Reflect.set(socket, key, wrap(original.bind(socket)));
}
