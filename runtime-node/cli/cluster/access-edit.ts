/** Reads and changes the access file for `wavetank access`. A file that a node would refuse is never written. */

import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import type { Command } from 'commander';

import { formatAccessFile, parseAccessFile, type AccessFile } from '../../service/security/access-file.js';
import { BadAccessFile } from '../../service/security/access-json.js';
import { systemUser } from '../../service/security/system-user.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { refuse, refuseArguments } from '../shared/refuse.js';
import { replaceFile } from '../shared/replace-file.js';

const LOCK_TIMEOUT_MS = 3_000;
const LOCK_PAUSE_MS = 20;

export function readAccess(path: string): AccessFile {
  if (!existsSync(path))
    refuse(`there is no ${path}: name the file with --file, or make one with \`wavetank access init\`.`);
  try {
    return parseAccessFile(readTextFile(path));
  } catch (error) {
    return refuse(`${path} cannot be used: ${reasonOf(error)}.`);
  }
}

/**
 * Rewrites the access file under a lock, so that a concurrent command cannot undo a revocation. @param next reads the file, and
 * returns its new content.
 */
export async function writeAccess(path: string, command: Command, next: () => AccessFile): Promise<void> {
  const lock = await takeLock(`${path}.lock`);
  try {
    const text = formatAccessFile({
      ...next(),
      lastChange: { ...systemUser(), at: new Date().toISOString() },
    });
    try {
      parseAccessFile(text);
      replaceFile(path, text, 0o644);
    } catch (error) {
      if (error instanceof BadAccessFile) refuseArguments(command, `${error.message}. Nothing was changed.`);
      refuse(`cannot write ${path}: ${reasonOf(error)}. Nothing was changed.`);
    }
  } finally {
    rmSync(lock, { force: true });
  }
}

async function takeLock(lock: string): Promise<string> {
  const deadline = performance.now() + LOCK_TIMEOUT_MS;
  for (;;) {
    try {
      closeSync(openSync(lock, 'wx'));
      return lock;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
        refuse(
          `cannot write beside the access file: ${reasonOf(error)}. Its folder must exist and be writable.`,
        );
      if (performance.now() > deadline)
        refuse(`another command is changing the file. If none runs, remove ${lock}.`);
    }
    await delay(LOCK_PAUSE_MS);
  }
}
