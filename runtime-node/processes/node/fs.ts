/** The modules `fs` and `fs/promises`. Every form of a call does its work at once; the forms differ in how they wait for a sync. */

import fs from 'node:fs';
import { createInterface, type Interface } from 'node:readline';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { fileError } from '../kernel/basics.js';
import { exists, FILE_CALLS, openFiles } from './file-calls.js';
import { current } from './process.js';

type Call = (...args: unknown[]) => unknown;
type Callback = (error: unknown, ...results: unknown[]) => void;

const CALLS = FILE_CALLS as Readonly<Record<string, Call>>;

function blocking(call: Call): Call {
  return (...args) => {
    const process = current();
    const result = call(...args);
    const entry = process.local(openFiles).toSync.splice(0)[0];
    if (entry !== undefined) process.kernel.block(entry);
    return result;
  };
}

function start(call: Call, args: readonly unknown[], done: Callback): void {
  const process = current();
  let result: unknown;
  try {
    result = call(...args);
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return process.soon(() => done(error));
  }
  const entry = process.local(openFiles).toSync.splice(0)[0];
  if (entry === undefined) return process.soon(() => done(null, result));
  let failure: Error | undefined;
  const finish = process.bind(() => done(failure ?? null, result));
  const handle = { hasRef: () => true };
  process.handles.add(handle);
  process.kernel.files.sync(entry, (code) => {
    failure = code && fileError(code, 'fsync');
    process.handles.delete(handle);
    process.post(finish);
  });
}

/** These give the count and the buffer. */
const TRANSFERS: Readonly<Record<string, readonly [count: string, buffer: string]>> = {
  read: ['bytesRead', 'buffer'],
  readv: ['bytesRead', 'buffers'],
  write: ['bytesWritten', 'buffer'],
  writev: ['bytesWritten', 'buffers'],
};

/** `read` may get its buffer in an object, or none. */
function withBuffer(name: string, args: readonly unknown[]): readonly unknown[] {
  if (name !== 'read' || ArrayBuffer.isView(args[1])) return args;
  const options = (args[1] ?? {}) as { readonly buffer?: unknown };
  return [args[0], options.buffer ?? Buffer.alloc(16 << 10), options];
}

function promised(name: string, call: Call): (...args: unknown[]) => Promise<unknown> {
  const fields = TRANSFERS[name];
  return (...given) =>
    new Promise((resolve, reject) => {
      const args = withBuffer(name, given.with(0, given[0] instanceof FileHandle ? given[0].fd : given[0]));
      start(call, args, (error, result) => {
        if (error !== null) reject(error as Error);
        else resolve(fields === undefined ? result : { [fields[0]]: result, [fields[1]]: args[1] });
      });
    });
}

function calledBack(name: string, call: Call): Call {
  const form = (...given: unknown[]): void => {
    const done = (typeof given.at(-1) === 'function' ? given.pop() : () => undefined) as Callback;
    const args = withBuffer(name, given);
    start(call, args, (error, result) =>
      name in TRANSFERS ? done(error, result, args[1]) : done(error, result),
    );
  };
  return Object.assign(form, { [promisify.custom]: promised(name, call) });
}

function formsOf<Form>(make: (name: string, call: Call) => Form, suffix = ''): Record<string, Form> {
  return Object.fromEntries(Object.entries(CALLS).map(([name, call]) => [name + suffix, make(name, call)]));
}

const withCallbacks = formsOf(calledBack);
const withPromises = formsOf(promised);

// These also take their data from a stream or another iterable.
for (const name of ['writeFile', 'appendFile']) {
  const whole = withPromises[name] as ReturnType<typeof promised>;
  withPromises[name] = (file, data, options) =>
    isIterable(data)
      ? buffer(Readable.from(data)).then((bytes) => whole(file, bytes, options))
      : whole(file, data, options);
}

function isIterable(data: unknown): data is Iterable<unknown> | AsyncIterable<unknown> {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return false;
  return Symbol.iterator in data || Symbol.asyncIterator in data;
}

/** Node's own streams take the functions that they call as an option. */
function streamOptions(options: unknown): object {
  const given = (typeof options === 'string' ? { encoding: options } : (options ?? {})) as {
    readonly fd?: unknown;
  };
  const all = { highWaterMark: 64 << 10, ...given, fs: withCallbacks };
  const handle = given.fd;
  if (!(handle instanceof FileHandle)) return all;
  // The handle must know that the stream has closed it.
  const close = (_fd: number, done: Callback): void => void handle.close().then(() => done(null), done);
  return { ...all, fd: handle.fd, fs: { ...withCallbacks, close } };
}

/** Not a class, because `graceful-fs` calls it on an object of its own. */
function streamClass<Stream>(real: {
  readonly prototype: Stream;
}): (this: unknown, path: string, options?: unknown) => Stream {
  function make(this: unknown, path: string, options?: unknown): Stream {
    return Reflect.apply(real as unknown as Call, this, [path, streamOptions(options)]) as Stream;
  }
  return Object.assign(make, { prototype: real.prototype });
}

const createReadStream = streamClass(fs.ReadStream);
const createWriteStream = streamClass(fs.WriteStream);

class FileHandle {
  constructor(public fd: number) {}

  async close(): Promise<void> {
    const { fd } = this;
    this.fd = -1;
    if (fd >= 0) await withPromises['close']?.(fd);
  }

  createReadStream(options?: object): fs.ReadStream {
    return createReadStream('', { ...options, fd: this });
  }

  createWriteStream(options?: object): fs.WriteStream {
    return createWriteStream('', { ...options, fd: this });
  }

  readLines(options?: object): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Infinity });
  }

  readableWebStream(): never {
    return current().refuse('readableWebStream of a file handle', 'Use createReadStream.');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

const HANDLE_METHODS = {
  ...Object.fromEntries(
    ['read', 'readv', 'write', 'writev', 'readFile', 'writeFile', 'appendFile'].map((name) => [name, name]),
  ),
  ...{
    sync: 'fsync',
    datasync: 'fdatasync',
    stat: 'fstat',
    truncate: 'ftruncate',
    chmod: 'fchmod',
    chown: 'fchown',
    utimes: 'futimes',
  },
};
for (const [method, name] of Object.entries(HANDLE_METHODS)) {
  Object.defineProperty(FileHandle.prototype, method, {
    writable: true,
    value(this: FileHandle, ...args: unknown[]) {
      return this.fd < 0 ? Promise.reject(fileError('EBADF', name)) : withPromises[name]?.(this.fd, ...args);
    },
  });
}

export const filePromises = {
  ...Object.fromEntries(Object.entries(withPromises).filter(([name]) => name in fs.promises)),
  open: async (...args: unknown[]) => new FileHandle((await withPromises['open']?.(...args)) as number),
};

export const fileFunctions = {
  ...withCallbacks,
  ...formsOf((_, call) => blocking(call), 'Sync'),
  existsSync: exists,
  ReadStream: createReadStream,
  WriteStream: createWriteStream,
  createReadStream,
  createWriteStream,
};
