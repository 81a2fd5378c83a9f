/** The pipe by which `respondWithFile` and `respondWithFD` send a file of the simulated disk. */

import type fs from 'node:fs';
import { promisify } from 'node:util';
import { ownModule } from '../../per-process.js';
import { LATER, textOf } from '../stream-handle.js';
import type { Http2Stream } from './stream.js';

const CHUNK_BYTES = 64 << 10;
const INTERNAL_ERROR = 2;
const files = (): typeof fs => ownModule('fs') as unknown as typeof fs;

export class FileSource {
  declare stream: { close(code: number): void };

  /** A negative offset is the file's position, and a negative length has no limit. */
  constructor(
    readonly fd: number,
    readonly offset: number,
    readonly length: number,
  ) {}

  close(): Promise<void> {
    return promisify(files().close)(this.fd);
  }

  releaseFD(): void {}
}

export class FilePipe {
  declare onunpipe: () => void;

  constructor(
    readonly source: FileSource,
    readonly sink: Http2Stream,
  ) {}

  start(sent = 0): void {
    const { fd, offset, length, stream } = this.source;
    const buffer = Buffer.alloc(Math.min(CHUNK_BYTES, length < 0 ? Infinity : length - sent));
    files().read(fd, buffer, 0, buffer.length, offset < 0 ? null : offset + sent, (error, bytes) => {
      const next = (result: number): void => (result === 0 ? this.start(sent + bytes) : this.onunpipe());
      if (error !== null) stream.close(INTERNAL_ERROR);
      else if (bytes === 0) this.sink.shutdown();
      else if (this.sink.send(textOf(buffer.subarray(0, bytes)), next) === LATER) return;
      this.onunpipe();
    });
  }
}
