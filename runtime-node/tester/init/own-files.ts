/** Lists the files of a project that its developers share, which excludes those that git ignores. */

import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const MAX_FILES = 5_000;

/** The files that git does not ignore. Without git, all outside of packages and hidden folders. */
export function ownFiles(folder: string): readonly string[] {
  const isOwn = (name: string): boolean => !/(?:^|\/)node_modules\//.test(name);
  try {
    const listing = execFileSync(
      'git',
      ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--exclude=node_modules'],
      { cwd: folder, encoding: 'utf8', stdio: 'pipe', maxBuffer: 64 << 20 },
    );
    if (listing !== '') return listing.split('\0').filter(isOwn).slice(0, MAX_FILES);
  } catch {
    // The folder is not a git repository, or git is not installed. Its files are then listed directly.
  }
  const [files, places]: [string[], string[]] = [[], ['']];
  for (const place of places)
    for (const entry of files.length + places.length < MAX_FILES
      ? readdirSync(join(folder, place), { withFileTypes: true })
      : [])
      if (entry.isFile()) files.push(place + entry.name);
      else if (entry.isDirectory() && !/^(?:\.|node_modules$)/.test(entry.name))
        places.push(`${place}${entry.name}/`);
  return files.filter((name) => !name.endsWith('.local'));
}

export function isIgnored(folder: string, name: string): boolean {
  return spawnSync('git', ['check-ignore', '--quiet', name], { cwd: folder }).status === 0;
}
