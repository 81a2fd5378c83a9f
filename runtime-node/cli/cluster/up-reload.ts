/** Notices when the code of `wavetank up --system` changes. */

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';

import { localFilesOf } from '../../service/modules/local-imports.js';

const LOOK_EVERY_MS = 500;
const CHECK_TIMEOUT_MS = 60_000;

/**
 * A script that checks whether the user's file loads. It runs in a new process, because this process has the old code in its
 * module cache.
 */
const CHECK = `const { loadService } = await import(process.argv[1]);
await loadService(process.argv[2]).catch((error) => { console.error(error.message); process.exit(1); });
process.exit(0);`;

/**
 * Calls `reload` after each change of the user's code, if the new code loads; calls do not overlap. The files are polled and not
 * watched, because editors replace files when they save.
 *
 * @param loaded the digest of the code from before the nodes were started, so that a change during their start is noticed.
 * @param refuse is called with the reason if the changed code does not load.
 */
export function followCode(
  file: string,
  loaded: string | undefined,
  reload: () => Promise<void>,
  refuse: (reason: string) => void,
): void {
  let known = loaded;
  const look = async (): Promise<void> => {
    const digest = digestOf(file);
    if (digest !== undefined && digest !== known) {
      known = digest;
      const problem = await problemWithCode(file);
      if (problem === undefined) await reload();
      else refuse(problem);
    }
    lookLater();
  };
  const lookLater = (): void => void setTimeout(() => void look(), LOOK_EVERY_MS).unref();
  lookLater();
}

/** A hash of the file and of the local files that it imports. Undefined if one cannot be read, as while an editor replaces it. */
export function digestOf(file: string): string | undefined {
  try {
    return localFilesOf(file)
      .reduce((hash, { bytes }) => hash.update(bytes), createHash('sha256'))
      .digest('hex');
  } catch {
    return undefined;
  }
}

function problemWithCode(file: string): Promise<string | undefined> {
  const loader = new URL('../../service/modules/service-file.js', import.meta.url).href;
  return new Promise((resolve) =>
    execFile(
      process.execPath,
      ['--input-type=module', '--eval', CHECK, loader, file],
      { timeout: CHECK_TIMEOUT_MS },
      (error, _, stderr) =>
        resolve(error === null ? undefined : stderr.trim() || 'it does not finish loading'),
    ),
  );
}
