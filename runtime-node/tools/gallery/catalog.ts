/**
 * Reads the gallery of known bugs from `examples/gallery`. Each folder there has `bugs.ts` and saved failures. The bugs of a
 * protocol share its code and its `system.ts`. In `services`, each bug has a folder of its own.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { BugNotes, Excerpt } from '../../../sim/story/bug-notes.js';
import { importFile } from '../../service/modules/load-module.js';
import { excerptsOf } from './excerpts.js';

const GALLERY = join(import.meta.dirname, '../../../../runtime-node/examples/gallery');
const SERVICES = 'services';

export interface ListedBug {
  readonly notes: BugNotes;
  readonly variant: string;
  /** The file that exports the system. */
  readonly systemFile: string;
  /** The shrunk scenario. */
  readonly scenarioFile: string;
  /** The recorded report of the failing scenario. Only bugs in `services` have one, because a browser cannot run them. */
  readonly reportFile: string | undefined;
}

export async function readCatalog(): Promise<readonly ListedBug[]> {
  const protocols = readdirSync(GALLERY, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== SERVICES)
    .map(({ name }) => name)
    .sort();
  return (await Promise.all([SERVICES, ...protocols].map(bugsOf))).flat();
}

/** Whether a bug needs the package `pg`, and it is not installed. The example would then fail for that reason, not by its bug. */
export function lacksDriver({ notes, systemFile }: ListedBug): boolean {
  if (notes.needs === undefined) return false;
  try {
    createRequire(systemFile).resolve('pg');
    return false;
  } catch {
    return true;
  }
}

async function bugsOf(group: string): Promise<readonly ListedBug[]> {
  const { BUGS } = await importFile(join(GALLERY, group, 'bugs.ts'));
  return Object.entries(BUGS as Record<string, Omit<BugNotes, 'id' | 'excerpts'>>).map(([variant, words]) => {
    const id = `${group}/${variant}`;
    const code = group === SERVICES ? id : group;
    const saved = join(GALLERY, group, 'failures', variant);
    return {
      notes: { id, ...words, excerpts: excerptsIn(code, variant) },
      variant,
      systemFile: join(GALLERY, code, 'system.ts'),
      scenarioFile: `${saved}.json`,
      reportFile: group === SERVICES ? `${saved}.report.json` : undefined,
    };
  });
}

function excerptsIn(folder: string, variant: string): readonly Excerpt[] {
  return readdirSync(join(GALLERY, folder))
    .filter((name) => name.endsWith('.ts'))
    .sort()
    .flatMap((name) =>
      excerptsOf(`${folder}/${name}`, readFileSync(join(GALLERY, folder, name), 'utf8'), variant),
    );
}
