/** Keeps other users of the computer out of a data folder. The mode of the folder protects every file in it. */

import { chmodSync, statSync } from 'node:fs';

import { StartRefused } from '../support/start-refused.js';
import { codeOf, reasonOf } from './trouble.js';

const PRIVATE = 0o700;
const OF_GROUP = 0o070;
const OF_OTHERS = 0o007;

/** @throws StartRefused if every user can enter the folder, and this user cannot change that. */
export function makePrivate(folder: string): void {
  const { mode } = statSync(folder);
  if ((mode & (OF_GROUP | OF_OTHERS)) === 0) return;
  try {
    chmodSync(folder, PRIVATE);
  } catch (error) {
    if (codeOf(error) !== 'EPERM' && codeOf(error) !== 'ENOTSUP') throw error;
    // Another user owns the folder, and has given it to the node through its group, as Kubernetes does with a volume.
    if ((mode & OF_OTHERS) === 0) return;
    throw new StartRefused(
      `every user of this computer can enter the data folder ${folder}, and this user cannot change that (${reasonOf(error)}). ` +
        "Give the folder to the node's user with `chown`, or let its owner run `chmod o-rwx` on it.",
    );
  }
}
