/** Reads the files that `wavetank view` is given. They are read once, because a running node deletes old parts of its recording. */

import { existsSync, statSync } from 'node:fs';
import type { GivenFile } from '../../../sim/page/protocol.js';
import { MAX_FILE_BYTES, requireSmallEnough } from '../../tools/page/limits.js';
import { readRecording, recordingFiles } from '../../adapter/recorder/files.js';

/** If the recordings are too large, only the newest files are read. @throws Error with the cause and the remedy. */
export function readViewFiles(paths: readonly string[], say: (note: string) => void): readonly GivenFile[] {
  const missing = paths.find((path) => !existsSync(path));
  if (missing !== undefined)
    throw new Error(`there is no file ${missing}. \`wavetank sim --seed 1 --trace FILE\` writes a trace`);
  const found = paths.flatMap(recordingFiles).map((name) => ({ name, stats: statSync(name) }));
  for (const { name, stats } of found) requireSmallEnough(name, stats.size);
  let bytes = 0;
  const newest = found
    .toSorted((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)
    .filter(({ stats }) => (bytes += stats.size) <= MAX_FILE_BYTES);
  if (newest.length < found.length)
    say(
      `only the newest ${newest.length} of ${found.length} files fit into the page. Name other files to see an earlier part`,
    );
  return readRecording(found.filter((file) => newest.includes(file)).map(({ name }) => name));
}
