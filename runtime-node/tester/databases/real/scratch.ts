/** The temporary folder of a real server, and the user who runs in it. */

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  chownSync,
  closeSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  realpathSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { foldersFrom } from '../../../service/modules/manifest.js';

const NAME = /^wavetank-database-(\d+)-\w{12}$/;
const MEMORY = '/dev/shm';
/** The minimum free space for using shared memory. A container often has only 64 MB there. */
const LEAST_FREE_BYTES = 2 ** 31;
const NOBODY = 65_534;

export interface Scratch {
  readonly path: string;
  /** The owner of the files, if Node runs as root. */
  readonly owner: number | undefined;
  /** Options for `spawn`. */
  readonly user: { readonly uid?: number; readonly gid?: number };
  /** Until this is called, a shell removes the folder if Node ends. Afterwards the server's first process does. */
  handOver(): void;
}

/** Makes the temporary folder of a server, and removes such folders that killed processes have left. */
export function makeScratch(server: string): Scratch {
  const parents = [...(existsSync(MEMORY) ? [MEMORY] : []), tmpdir()];
  parents.forEach(removeAbandoned);
  const parent =
    process.env['TMPDIR'] === undefined && parents.length > 1 && hasCapacity(MEMORY) ? MEMORY : tmpdir();
  const path = join(parent, `wavetank-database-${process.pid}-${randomBytes(6).toString('hex')}`);
  const remover = spawn('/bin/sh', ['-c', 'read line; rm -rf -- "$0"', path], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  remover.on('error', () => undefined).unref();
  const handOver = (): void => {
    if (remover.pid === undefined) return;
    remover.kill('SIGKILL');
    remover.stdin.destroy();
  };
  try {
    mkdirSync(path, 0o700);
    return { path, handOver, ...giveAway(path, server) };
  } catch (error) {
    remover.stdin.destroy();
    throw error;
  }
}

function giveAway(path: string, server: string): Pick<Scratch, 'owner' | 'user'> {
  if (process.geteuid?.() !== 0) return { owner: undefined, user: {} };
  const parent = dirname(path);
  chownSync(path, NOBODY, NOBODY);
  const isOpen = (file: string): boolean =>
    foldersFrom(realpathSync(file)).every((each) => (statSync(each).mode & constants.S_IXOTH) !== 0);
  return {
    owner: NOBODY,
    user: isOpen(server) && isOpen(parent) && isForAll(parent) ? { uid: NOBODY, gid: NOBODY } : {},
  };
}

function hasCapacity(folder: string): boolean {
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize >= LEAST_FREE_BYTES && isForAll(folder);
}

function isForAll(folder: string): boolean {
  return (statSync(folder).mode & constants.S_IWOTH) !== 0;
}

function removeAbandoned(parent: string): void {
  for (const name of readdirSync(parent)) {
    const pid = NAME.exec(name)?.[1];
    const path = join(parent, name);
    if (pid === undefined || existsSync(`/proc/${pid}`) || hasReader(join(path, 'down0'))) continue;
    try {
      if (lstatSync(path).isDirectory()) rmSync(path, { recursive: true, force: true });
    } catch {
      // The folder belongs to another user, or another process is removing it.
    }
  }
}

/**
 * Whether a named pipe has a reader, which shows that the folder's owner is alive. A process id would not do, because the owner
 * may be in another container.
 */
function hasReader(pipe: string): boolean {
  try {
    closeSync(openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW));
    return true;
  } catch {
    return false;
  }
}
