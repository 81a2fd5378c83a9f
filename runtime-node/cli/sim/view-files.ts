/** Reads the files that `wavetank view` is given. */

import { existsSync, statSync } from 'node:fs';
import type { GivenFile } from '../../../sim/page/protocol.js';
import { isRecording } from '../../../sim/recording/format.js';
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

/**
 * Gives the files as they are now, or as they last were if they are gone. Recordings stay as they were read first, because the
 * numbers of their steps change while a node runs.
 */
export function rereading(first: readonly GivenFile[]): () => readonly GivenFile[] {
  const names = first.map(({ name }) => name);
  let files = first;
  return () => {
    const areFiles = names.every((name) => statSync(name, { throwIfNoEntry: false })?.isFile() === true);
    if (areFiles && !first.some(({ bytes }) => isRecording(bytes)))
      files = readViewFiles(names, () => undefined);
    return files;
  };
}
