/** Searches data folders. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
}

export function holds(folder: string, bytes: Uint8Array): boolean {
  // Search for parts of the value, because a record may be cut at the end of a block.
  const parts = [bytes.subarray(0, 16), bytes.subarray(-16)];
  try {
    return filesIn(folder).some(
      (file) =>
        statSync(file).isFile() && parts.some((part) => readFileSync(file).includes(Buffer.from(part))),
    );
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || !existsSync(folder)) throw error;
    // A running node has removed a file. Its data may now be in a file that was already searched, so start again.
    return holds(folder, bytes);
  }
}
