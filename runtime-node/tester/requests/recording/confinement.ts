/** Keeps a test script that nobody has named on this computer, because it may be aimed at a deployed server. */

import { spawnSync } from 'node:child_process';
import { quoted } from '../../../adapter/support/quoted.js';
import { Unavailable } from '../../databases/errors.js';
import { libraryFile } from '../../databases/real/library.js';

/** The line for a shell that runs a simple command in that way. Undefined if this computer cannot ensure it. */
export function confined(command: string): string | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    const guard = libraryFile({ folder: 'requests/recording/local-only', user: command, isProgram: true });
    // A proxy on this computer would lead to others.
    const unset = Object.keys(process.env).flatMap((name) => (/^\w+_proxy$/i.test(name) ? ['-u', name] : []));
    return spawnSync(guard, ['true']).status === 0
      ? [quoted(guard), 'env', ...unset, command].join(' ')
      : undefined;
  } catch (error) {
    if (error instanceof Unavailable) return undefined;
    throw error;
  }
}
