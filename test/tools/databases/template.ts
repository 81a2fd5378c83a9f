/** A project of `wavetank new` with Postgres, with the packages of this checkout. */

import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { projectFiles } from '../../../runtime-node/cli/sim/new-files.js';
import { packageFolder } from '../../../runtime-node/adapter/support/package-folder.js';

/** The folder is removed afterwards. */
export async function withTemplate<Result>(
  use: (folder: string) => Promise<Result>,
  example: 'postgres' | 'tickets' = 'postgres',
): Promise<Result> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank-template-')));
  const packages = join(packageFolder(), 'node_modules');
  try {
    for (const [name, text] of Object.entries(projectFiles('accounts', example, '*'))) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    mkdirSync(join(folder, 'node_modules'));
    for (const name of readdirSync(packages))
      symlinkSync(join(packages, name), join(folder, 'node_modules', name));
    symlinkSync(packageFolder(), join(folder, 'node_modules/wavetank'));
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
