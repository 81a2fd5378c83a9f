/** Reads the gallery from its examples. Each folder there is a protocol with `system.ts`, `bugs.ts` and saved failures. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BugNotes } from '../../sim/page/protocol.js';
import { importFile } from '../modules/load-module.js';
import { excerptsOf } from './excerpts.js';

const GALLERY = join(import.meta.dirname, '../../../runtime-node/examples/gallery');

export interface ListedBug {
  readonly notes: BugNotes;
  readonly variant: string;
  /** Exports the system. */
  readonly systemFile: string;
  /** The shrunk scenario that the page runs. */
  readonly scenarioFile: string;
}

export async function readCatalog(): Promise<readonly ListedBug[]> {
  const folders = readdirSync(GALLERY, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return (
    await Promise.all(
      folders
        .map(({ name }) => name)
        .sort()
        .map(bugsOf),
    )
  ).flat();
}

async function bugsOf(protocol: string): Promise<readonly ListedBug[]> {
  const folder = join(GALLERY, protocol);
  const { BUGS } = await importFile(join(folder, 'bugs.ts'));
  const sources = readdirSync(folder)
    .filter((name) => name.endsWith('.ts'))
    .sort()
    .map((name) => ({ file: `${protocol}/${name}`, text: readFileSync(join(folder, name), 'utf8') }));
  return Object.entries(BUGS as Record<string, Omit<BugNotes, 'id' | 'excerpts'>>).map(
    ([variant, words]) => ({
      notes: {
        id: `${protocol}/${variant}`,
        ...words,
        excerpts: sources.flatMap(({ file, text }) => excerptsOf(file, text, variant)),
      },
      variant,
      systemFile: join(folder, 'system.ts'),
      scenarioFile: join(folder, 'failures', `${variant}.json`),
    }),
  );
}
