/**
 * Runs WebCrypto, which has only asynchronous calls, in another thread, and blocks until it answers. So the real duration of a
 * call cannot affect the simulation.
 */

import { types } from 'node:util';
import { MessageChannel, receiveMessageOnPort, Worker, type MessagePort } from 'node:worker_threads';
import { outside } from '../process.js';

const ANSWERING = `
const { port, signal } = require('node:worker_threads').workerData;
const { subtle } = require('node:crypto');
process.removeAllListeners('warning');
port.on('message', async ({ method, args }) => {
  try {
    port.postMessage({ result: await subtle[method](...args) });
  } catch (error) {
    const { name, message, code } = error;
    port.postMessage({ error: { name, message, code, isDom: error instanceof DOMException } });
  }
  Atomics.store(signal, 0, 1);
  Atomics.notify(signal, 0);
});`;

interface Answer {
  readonly result?: unknown;
  readonly error?: {
    readonly name: string;
    readonly message: string;
    readonly code: unknown;
    readonly isDom: boolean;
  };
}

let thread: { readonly port: MessagePort; readonly signal: Int32Array } | undefined;

function start(): NonNullable<typeof thread> {
  const { port1, port2 } = new MessageChannel();
  const signal = new Int32Array(new SharedArrayBuffer(4));
  new Worker(ANSWERING, {
    eval: true,
    workerData: { port: port2, signal },
    transferList: [port2],
    execArgv: [],
    env: {},
    stdout: true,
    stderr: true,
  }).unref();
  return { port: port1, signal };
}

/** No argument of WebCrypto is nested deeper. */
const MAX_DEPTH = 4;

/** Copies a value for the thread: drops members that cannot be cloned, and includes inherited ones. */
function sendable(value: unknown, depth = 0): unknown {
  if (typeof value === 'function' || typeof value === 'symbol' || depth > MAX_DEPTH) return {};
  if (typeof value !== 'object' || value === null) return value;
  if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value) || types.isCryptoKey(value)) return value;
  if (Symbol.iterator in value)
    return Array.from(value as Iterable<unknown>, (each) => sendable(each, depth + 1));
  const copy: Record<string, unknown> = {};
  for (const key in value) copy[key] = sendable(Reflect.get(value, key), depth + 1);
  return copy;
}

/** Calls a method of the real `crypto.subtle`, and returns its result or throws its error. */
export function callSubtle(method: string, ...given: unknown[]): unknown {
  const args = sendable(given);
  const { result, error } = outside(() => {
    const { port, signal } = (thread ??= start());
    Atomics.store(signal, 0, 0);
    port.postMessage({ method, args });
    while (Atomics.load(signal, 0) === 0) Atomics.wait(signal, 0, 0);
    return receiveMessageOnPort(port)?.message as Answer;
  });
  if (error === undefined) return result;
  const { name, message, code, isDom } = error;
  if (isDom) throw new DOMException(message, name);
  const Class = [TypeError, RangeError, SyntaxError].find((each) => each.name === name) ?? Error;
  throw Object.assign(new Class(message), code !== undefined && { code });
}
