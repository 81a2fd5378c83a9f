/** Writes bytes at an offset of a file, and resolves when they are durable. */

import { constants, fdatasync, write, writev } from 'node:fs';

/**
 * Whether a write to a file opened with `O_DSYNC` is durable when it returns, which saves an `fdatasync`. That holds on Linux
 * (open(2)). On other systems the write may only reach the disk's own cache.
 */
const ENDS_DURABLE = process.platform === 'linux';
/** The flags with which a file for `writeAndSync` is opened. */
export const FOR_RECORDS = ENDS_DURABLE ? constants.O_RDWR | constants.O_DSYNC : constants.O_RDWR;

/** This uses the callback API of `node:fs` for speed, because it runs for every write of the node. */
export function writeAndSync(file: number, parts: readonly Uint8Array[], offset: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const sync = (): void =>
      fdatasync(file, (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    writeParts(file, parts, offset, (error) => {
      if (error !== null) reject(error);
      else if (ENDS_DURABLE) resolve();
      else sync();
    });
  });
}

function writeParts(
  file: number,
  parts: readonly Uint8Array[],
  offset: number,
  done: (error: Error | null) => void,
): void {
  const [first] = parts;
  const total = parts.reduce((sum, { length }) => sum + length, 0);
  if (first === undefined) return done(null);
  const written = (error: Error | null, bytes: number): void => {
    if (error !== null) done(error);
    else if (bytes === total) done(null);
    else if (bytes === 0) done(new Error('the disk takes no more bytes'));
    else writeParts(file, behind(parts, bytes), offset + bytes, done);
  };
  if (parts.length === 1) write(file, first, 0, first.length, offset, written);
  else writev(file, parts as Uint8Array[], offset, written);
}

/** The parts without their first `bytes` bytes. */
function behind(parts: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  let left = bytes;
  const rest: Uint8Array[] = [];
  for (const part of parts) {
    if (left >= part.length) left -= part.length;
    else {
      rest.push(part.subarray(left));
      left = 0;
    }
  }
  return rest;
}
