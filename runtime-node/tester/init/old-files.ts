/**
 * Writes the files of `wavetank init`, and keeps those that they replace. The newest copy is `NAME.old`. An older copy moves to
 * `NAME.old.1` and so on, but only if it may hold an edit that no other file has. So the copies grow only with the user's edits.
 */

import { lstatSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isUnedited } from '../requests/seal.js';

export function exists(folder: string, name: string): boolean {
  return lstatSync(join(folder, name), { throwIfNoEntry: false }) !== undefined;
}

export function moveAway(folder: string, name: string): void {
  if (!exists(folder, name)) return;
  const old = `${name}.old`;
  if (exists(folder, old)) {
    const others = [name];
    while (exists(folder, `${old}.${others.length}`)) others.push(`${old}.${others.length}`);
    const [text, ...kept] = [old, ...others].map((each) =>
      lstatSync(join(folder, each)).isFile() ? readFileSync(join(folder, each), 'utf8') : undefined,
    );
    const isSpare = text !== undefined && (kept.includes(text) || isUnedited(text));
    if (!isSpare) renameSync(join(folder, old), join(folder, `${old}.${others.length}`));
  }
  renameSync(join(folder, name), join(folder, old));
}

export function replace(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    moveAway(folder, name);
    writeFileSync(join(folder, name), text, { flag: 'wx' });
  }
}
