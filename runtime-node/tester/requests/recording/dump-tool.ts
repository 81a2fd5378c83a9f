/** Finds `pg_dump`. The one beside the Postgres that the simulator will run comes first, because it writes SQL for that version. */

import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { POSTGRES } from '../../databases/postgres/cluster.js';
import { outputOf } from '../../databases/real/installation.js';
import type { DumpTool } from './events.js';

export function findDumpTool(): DumpTool | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter).filter(Boolean), ...POSTGRES.folders()];
  const servers = folders.map((folder) => resolve(folder, 'postgres')).filter((file) => existsSync(file));
  for (const folder of [...servers.map((file) => dirname(realpathSync(file))), ...folders]) {
    const file = resolve(folder, 'pg_dump');
    const major = existsSync(file)
      ? parseInt(POSTGRES.versionOf(outputOf(file, '--version'))?.number ?? '')
      : NaN;
    if (major >= POSTGRES.leastMajor) return { file, major };
  }
  return undefined;
}
