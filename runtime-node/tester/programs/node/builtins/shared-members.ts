/** The places where Node's otherwise pure modules and globals use the real clock, randomness, memory or process. */

import { Blob, File } from 'node:buffer';
import crypto from 'node:crypto';
import realProcess from 'node:process';
import Stream from 'node:stream';
import { lineOverrides } from '../../node-internals/readline.js';
import { zlibOverrides } from '../../node-internals/zlib.js';
import { coded } from '../arguments.js';
import { exportKey } from '../crypto/key-export.js';
import { uuid } from '../crypto/random.js';
import { HIGH_WATER_MARKS } from '../patches.js';
import { current } from '../process.js';
import { sinceStart, wallClock } from '../timers.js';
import { emitWarning } from '../warnings.js';
import { dateOverrides } from './date.js';
import { installOverrides, override, type Override } from './override.js';

const times = new WeakMap<object, number>();

/**
 * The `timeStamp` of an event. Node creates events without a call that we could intercept, so it is the simulated time at which
 * the program first reads it.
 */
function timeOfEvent(event: Event): number {
  const time = times.get(event) ?? sinceStart();
  times.set(event, time);
  return time;
}

export const SimulatedFile = new Proxy(File, {
  construct(_, args: unknown[], Class) {
    const options = args[2] as { lastModified?: number } | undefined;
    const dated = [...args.slice(0, 2), { ...options, lastModified: options?.lastModified ?? wallClock() }];
    const file = Reflect.construct(File, args.length < 2 ? args : dated, Class) as File;
    datedFiles.add(file);
    return file;
  },
});
const datedFiles = new WeakSet<File>();

/** Gives `lastModified` a simulated time, also for the files that `FormData` creates with the real `File` class. */
function timeOfFile(real: () => unknown, file: File): unknown {
  if (datedFiles.has(file)) return real();
  if (!times.has(file)) times.set(file, wallClock());
  return times.get(file);
}

/** Replaces `Blob.prototype.stream`, which in newer versions of Node waits for a real `setImmediate` between chunks. */
function streamOf(blob: Blob): ReadableStream {
  return new ReadableStream({
    type: 'bytes',
    async pull(controller) {
      if (blob.size > 0) controller.enqueue(new Uint8Array(await Blob.prototype.arrayBuffer.call(blob)));
      controller.close();
      (controller.byobRequest as { respond(count: number): void } | undefined)?.respond(0);
    },
  });
}

export const objectUrls = (): Map<string, Blob> => new Map();

function createObjectUrl(blob: unknown): string {
  if (!(blob instanceof Blob))
    throw coded(TypeError, 'ERR_INVALID_ARG_TYPE', 'The "obj" argument must be an instance of Blob');
  const url = `blob:nodedata:${uuid(4)}`;
  current().local(objectUrls).set(url, blob);
  return url;
}

/** Node emits these warnings only once in the life of the real process, so a run would depend on earlier ones. */
const GIVEN_ONCE = /^(Deprecation|Experimental)Warning$/;

function forwardWarning(warning: unknown, kind?: string | { type?: string }, code?: unknown): void {
  const name = warning instanceof Error ? warning.name : typeof kind === 'object' ? kind.type : kind;
  if (!GIVEN_ONCE.test(String(name))) emitWarning(warning, kind, code);
}

function allOverrides(): Override[] {
  const privateKeys = Object.getPrototypeOf(crypto.generateKeyPairSync('x25519').privateKey) as object;
  return [
    ...dateOverrides(),
    ...zlibOverrides(),
    ...lineOverrides(),
    override(privateKeys, 'export', (real, _, options?: object) => exportKey(real, options)),
    ...['allocUnsafe', 'allocUnsafeSlow'].map((key) =>
      override(Buffer, key, (real, _, size) => Uint8Array.prototype.fill.call(real(size), 0)),
    ),
    override(
      Stream,
      'setDefaultHighWaterMark',
      (real, _, ...args) => (current().patches.announce(HIGH_WATER_MARKS), real(...args)),
    ),
    override(Event.prototype, 'timeStamp', (_, event) => timeOfEvent(event)),
    override(File.prototype, 'lastModified', timeOfFile),
    override(Blob.prototype, 'stream', (_, blob) => streamOf(blob)),
    override(URL, 'createObjectURL', (_real, _, blob) => createObjectUrl(blob)),
    override(URL, 'revokeObjectURL', (_real, _, url) => void current().local(objectUrls).delete(String(url))),
    // `pipe` does not end the standard output, but recognizes only the real one.
    override(
      Stream.Readable.prototype,
      'pipe',
      (real, _, target?: { _isStdio?: boolean }, options?: object) =>
        real(target, target?._isStdio === true ? { end: false } : options),
    ),
    override(realProcess, 'cwd', () => current().cwd),
    override(realProcess, 'emitWarning', (_real, _, ...args: [unknown]) => forwardWarning(...args)),
  ];
}

let overrides: readonly Override[] | undefined;

/** Returns a function that restores the real members. */
export function overrideSharedMembers(): () => void {
  return installOverrides((overrides ??= allOverrides()));
}
