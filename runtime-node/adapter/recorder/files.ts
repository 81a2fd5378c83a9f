/** The names of the files of recordings, and where they are. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import type { RecordingFile } from '../../../sim/recording/segment.js';

export interface FileName {
  readonly node: number;
  readonly run: number;
  /** The number of the segment, from 1 in each run. */
  readonly segment: number;
  readonly isRedacted: boolean;
}

export const EXTENSION: string = '.wtrec';

export function formatFileName({ node, run, segment, isRedacted }: FileName): string {
  return `node-${node}-run-${String(run).padStart(4, '0')}-${String(segment).padStart(6, '0')}${isRedacted ? '-redacted' : ''}${EXTENSION}`;
}

export function parseFileName(name: string): FileName | undefined {
  const match = /^node-(\d{1,15})-run-(\d{1,15})-(\d{1,15})(-redacted)?\.wtrec$/.exec(name);
  return match === null
    ? undefined
    : {
        node: Number(match[1]),
        run: Number(match[2]),
        segment: Number(match[3]),
        isRedacted: match[4] !== undefined,
      };
}

/** The file itself, or the recordings in a folder and in its direct subfolders. @throws Error when there are none. */
export function recordingFiles(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const files = readdirSync(path, { withFileTypes: true })
    .flatMap((entry) => {
      const inner = join(path, entry.name);
      // Skip `lost+found`: a mounted disk has it at its top, and only root may read it.
      return entry.isDirectory() && entry.name !== 'lost+found'
        ? readdirSync(inner).map((name) => join(inner, name))
        : [inner];
    })
    .filter((file) => file.endsWith(EXTENSION));
  if (files.length > 0) return files.sort();
  throw new Error(
    `there are no ${EXTENSION} files in ${path}. \`wavetank serve --record\` writes them beside the data folder, into DATA-recording`,
  );
}

/** Reads the files of a recording for `openRecording`. It skips a file that a running node deletes meanwhile. */
export function readRecording(paths: readonly string[]): readonly RecordingFile[] {
  return paths.flatMap(recordingFiles).flatMap((name) => {
    try {
      return [{ name, bytes: readFileSync(name) }];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  });
}
