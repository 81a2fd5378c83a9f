/** Lets the filter of private values look for the variables of the shell. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';
import { localFilesOf } from './local-imports.js';

/** @param files the user's system file or test. What these, their imports or the command line spell out is no secret of the shell. */
export function noteShell(files: readonly string[]): void {
  KNOWN_VALUES.noteShell(process.env);
  const { shell } = KNOWN_VALUES;
  shell.noteCode(
    'the command',
    () => `${process.argv.join(' ')}\n${orEmpty(() => readFileSync('package.json', 'utf8'))}`,
  );
  for (const file of files.map((each) => resolve(each)))
    shell.noteCode(file, () =>
      orEmpty(() =>
        localFilesOf(file)
          .map(({ path, bytes }) => `${path}\n${decodeLeniently(bytes)}`)
          .join('\n'),
      ),
    );
}

function orEmpty(read: () => string): string {
  try {
    return read();
  } catch {
    // Without the text, more is hidden.
    return '';
  }
}
