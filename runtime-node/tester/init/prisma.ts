/** Finds out whether a project uses Prisma's native engine, and whether that can be swapped. */

import { dirname, join } from 'node:path';
import { installedAt } from '../../service/modules/manifest.js';
import { isForPostgres, isSwappable, PRISMA_REMEDY } from '../programs/prisma/versions.js';
import { ownFiles } from './own-files.js';
import { packageAt } from './packages.js';
import { textIn, type Project } from './project.js';

const FIRST_WITHOUT_ENGINE = 7;

/** `client` is the folder of a `@prisma/client` whose engine can be swapped. The schema may be in another package of a workspace. */
export function nativePrismaOf({ folder, tool: { root } }: Project): {
  readonly client?: string;
  readonly refusal?: string;
} {
  const schema = ownFiles(root).find((name) => name.endsWith('.prisma') && isForPostgres(textIn(root, name)));
  if (schema === undefined) return {};
  const client =
    installedAt(folder, '@prisma/client') ?? installedAt(dirname(join(root, schema)), '@prisma/client');
  if (client === undefined) return {};
  const version = String(packageAt(client)['version']);
  if (isSwappable(version)) return { client };
  return parseInt(version) < FIRST_WITHOUT_ENGINE
    ? { refusal: `The native engine of Prisma ${version} cannot run. ${PRISMA_REMEDY}` }
    : {};
}
