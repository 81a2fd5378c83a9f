/** Distinguishes recordings from traces on the command line, and finds the code that they need. */

import { closeSync, openSync, readSync, statSync } from 'node:fs';

import { isRecording, MAGIC } from '../../../sim/recording/format.js';
import { readHeader, type RecordingFile } from '../../../sim/recording/segment.js';
import { EXTENSION } from '../../adapter/recorder/files.js';
import { hasChanged, systemFileOf } from '../../service/modules/trace-source.js';

export function isRecordingPath(path: string): boolean {
  const stats = statSync(path);
  if (stats.isDirectory() || path.endsWith(EXTENSION)) return true;
  // Do not look for the magic bytes in a pipe, because it can be read only once.
  if (!stats.isFile()) return false;
  const start = new Uint8Array(MAGIC.length);
  const file = openSync(path, 'r');
  try {
    readSync(file, start);
  } finally {
    closeSync(file);
  }
  return isRecording(start);
}

/**
 * The file that exports the machine or entities of a recording; undefined if none is needed or known.
 *
 * @param named the value of `--system`.
 * @throws Error when the file that the recording names is gone, or outside the project.
 */
export function recordedSystem(
  files: readonly RecordingFile[],
  named: string | undefined,
): { readonly systemFile: string | undefined; readonly isChanged: boolean } {
  // The newest code comes first, because the timeline shows the end of a recording.
  for (const file of files.toSorted(
    (a, b) => (readHeader(b)?.originMs ?? 0) - (readHeader(a)?.originMs ?? 0),
  )) {
    const { machine, source } = readHeader(file) ?? {};
    if (machine === undefined || source === undefined || machine.type === 'Redacted') continue;
    const origin = {
      source,
      scenario: { system: machine.type === 'System' ? machine.name : machine.entities.join(', ') },
    };
    const systemFile = named ?? systemFileOf(file.name, origin);
    return { systemFile, isChanged: systemFile !== undefined && hasChanged(systemFile, origin) };
  }
  return { systemFile: named, isChanged: false };
}
