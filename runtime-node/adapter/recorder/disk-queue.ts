/** Writes and deletes files in order, one operation at a time and off the event loop, so that a slow disk holds up nothing else. */

import { closeSync, constants, openSync, rmSync, writeSync } from 'node:fs';
import { mkdir, open, rm, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';

import { diskSpaceOf } from '../storage/disk-space.js';

interface Write {
  readonly type: 'Write';
  readonly path: string;
  readonly position: number;
  readonly bytes: Uint8Array;
}

type Job = Write | { readonly type: 'Delete'; readonly path: string };

export interface DiskQueue {
  add(job: Job): void;
  waitingBytes(): number;
  /** Waits for all jobs. */
  close(): Promise<void>;
  /** Writes synchronously, for a process that is about to exit. Writes have positions, so repeating the one in progress is harmless. */
  drainNow(): void;
}

const FLAGS = constants.O_WRONLY | constants.O_CREAT;
const OWNER_ONLY = 0o600;
const LOOK_EVERY_BYTES = 8 << 20;

/**
 * @param reserveBytes is left free, or half of a small disk: the node's data may be on the same one.
 * @param onError is called after the waiting writes have been dropped.
 */
export function createDiskQueue(reserveBytes: number, onError: (error: unknown) => void): DiskQueue {
  let jobs: Job[] = [];
  let running: Promise<void> | undefined;
  let current: { readonly path: string; readonly file: FileHandle } | undefined;
  let bytesSinceLook = 0;

  async function write({ path, position, bytes }: Write): Promise<void> {
    if (position === 0) await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    bytesSinceLook += bytes.length;
    if (position === 0 || bytesSinceLook >= LOOK_EVERY_BYTES) {
      bytesSinceLook = 0;
      const { freeBytes, totalBytes } = await diskSpaceOf(dirname(path));
      if (freeBytes - bytes.length < Math.min(reserveBytes, totalBytes / 2)) {
        throw new Error(
          `only ${Math.round(freeBytes / 1e6)} MB are free on its disk; free some space, or record to another disk`,
        );
      }
    }
    if (current?.path !== path) {
      await closeFile();
      current = { path, file: await open(path, FLAGS, OWNER_ONLY) };
    }
    for (let done = 0; done < bytes.length;)
      done += (await current.file.write(bytes, done, bytes.length - done, position + done)).bytesWritten;
  }

  async function closeFile(): Promise<void> {
    const closing = current?.file.close();
    current = undefined;
    await closing;
  }

  async function run(): Promise<void> {
    for (let job = jobs[0]; job !== undefined; job = jobs[0]) {
      try {
        await (job.type === 'Write' ? write(job) : rm(job.path, { force: true }));
        jobs.shift();
      } catch (error) {
        jobs = jobs.slice(1).filter(({ type }) => type === 'Delete');
        onError(error);
      }
    }
    running = undefined;
  }

  return {
    add(job) {
      jobs.push(job);
      running ??= run();
    },
    waitingBytes: () => jobs.reduce((sum, job) => sum + (job.type === 'Write' ? job.bytes.length : 0), 0),
    async close() {
      await running;
      await closeFile().catch(onError);
    },
    drainNow() {
      for (const job of jobs.splice(0)) {
        if (job.type === 'Write') writeNow(job);
        else rmSync(job.path, { force: true });
      }
    },
  };
}

function writeNow({ path, position, bytes }: Write): void {
  const file = openSync(path, FLAGS, OWNER_ONLY);
  try {
    for (let done = 0; done < bytes.length;)
      done += writeSync(file, bytes, done, bytes.length - done, position + done);
  } finally {
    closeSync(file);
  }
}
