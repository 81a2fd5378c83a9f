/** Finds the tool that a folder of migrations belongs to, and which of its files run. */

import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { many } from '../../../../../sim/story/rows.js';
import { reasonOf } from '../../../../adapter/support/reason.js';
import { archiveProblem, shownPath, type Target } from '../psql.js';
import type { Schema } from '../sql-file.js';
import { codeIn, codeProblem, type CodeMigrations } from './code.js';
import { dbmate } from './dbmate.js';
import { drizzle } from './drizzle.js';
import { flyway } from './flyway.js';
import { folderAt, isSql, named, type Folder, type Plan, type Tool } from './folder.js';
import { nodePgMigrate } from './node-pg-migrate.js';
import { plain } from './plain.js';
import { postgrator } from './postgrator.js';
import { LOCK, prisma } from './prisma.js';
import { sqitch } from './sqitch.js';

/** A `reason` is the whole error that `postgres({ schema })` would give. */
export type Recognition =
  | { readonly type: 'none' }
  /** The folder can be given as `schema`. */
  | { readonly type: 'sql'; readonly tool: string }
  /** The migrations are code, so they need `prepare`. */
  | ({ readonly type: 'code'; readonly reason: string } & CodeMigrations)
  | { readonly type: 'unclear'; readonly reason: string };

interface Migrations {
  readonly folder: Folder;
  readonly tool: Tool;
}

const NAMES_SHOWN = 8;

class NeedsProgram extends Error {
  constructor(readonly code: CodeMigrations) {
    super(codeProblem(code));
  }
}

/** Checks whether a path is a folder of migrations, and of which tool. It runs nothing, and never throws. */
export function recognizeMigrations(path: string): Recognition {
  try {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return { type: 'none' };
    const read = readMigrations(path, { user: 'postgres', database: 'postgres' });
    return read === undefined ? { type: 'none' } : { type: 'sql', tool: read.tool };
  } catch (error) {
    const [{ cause }, reason] = [error as Error, reasonOf(error)];
    return cause instanceof NeedsProgram
      ? { type: 'code', reason, ...cause.code }
      : { type: 'unclear', reason };
  }
}

/** Reads the migrations in a folder; undefined if it has none. @throws Error that says what is unclear. */
export function readMigrations(
  path: string,
  target: Target,
): (Schema & { readonly tool: string }) | undefined {
  let subject = `the schema ${shownPath(path)}`;
  try {
    const found = migrationsIn(folderAt(resolve(path)));
    if (found === undefined) return undefined;
    const { folder, tool } = found;
    subject += ` (${tool.name})`;
    const plan = tool.plan(folder, target);
    return {
      tool: tool.name,
      scripts: plan.scripts,
      notes: [...notesOf(found, plan), ...(plan.notes ?? [])],
    };
  } catch (error) {
    throw new Error(`${subject} cannot run: ${reasonOf(error)}`, { cause: error });
  }
}

function migrationsIn(folder: Folder): Migrations | undefined {
  if (folder.files.includes('toc.dat')) throw new Error(archiveProblem(folder.path));
  const tool = toolOf(folder);
  if (tool !== undefined) return { folder, tool };
  const names = new Set(folder.files.flatMap((file) => /^[^/]+(?=\/)/.exec(file) ?? []));
  for (const name of names) {
    const isBelow = (file: string): boolean => file.startsWith(`${name}/`);
    const files = folder.files.filter(isBelow).map((file) => file.slice(name.length + 1));
    const below = migrationsIn({ path: join(folder.path, name), files });
    if (below === undefined || below.tool === plain) continue;
    const other = folder.files.find((file) => isSql(file) && !isBelow(file));
    if (other === undefined) return below;
    throw new Error(
      `${shownPath(below.folder.path)} has migrations of ${below.tool.name}, and ${other} is none of them. Name that folder, or list in \`schema\` what should run`,
    );
  }
  return plain.evidence(folder) === undefined ? undefined : { folder, tool: plain };
}

/** Finds the tool of a folder. A plan, a journal or a lock file is decisive; evidence from names and markers must be unambiguous. */
function toolOf(folder: Folder): Tool | undefined {
  const claims = (tools: readonly Tool[]): Tool | undefined => {
    const all = tools.flatMap((tool) => [tool.evidence(folder) ?? []].flat().map((file) => ({ tool, file })));
    if (all.length < 2) return all[0]?.tool;
    const both = all.map(({ tool, file }) => `${file} belongs to ${tool.name}`).join(', but ');
    throw new Error(`${both}. Give each tool a folder of its own, or list the files in \`schema\``);
  };
  const declared = claims([sqitch, drizzle, ...(folder.files.includes(LOCK) ? [prisma] : [])]);
  if (declared !== undefined) return declared;
  const [operations] = named(folder, /^[^/]+\/ops\.json$/);
  if (operations !== undefined)
    throw new Error(
      `${operations} is a migration of Prisma 8, which has no files of SQL. Give a dump as the schema`,
    );
  const code = codeIn(folder);
  if (code !== undefined) throw new NeedsProgram(code);
  // Try node-pg-migrate last, because its markers can also occur as ordinary SQL comments in the files of other tools.
  return claims([prisma, dbmate, flyway, postgrator]) ?? claims([nodePgMigrate]);
}

function notesOf({ folder, tool }: Migrations, { ran, whyNot }: Plan): readonly string[] {
  const [others, hasRun] = [new Map<string, string[]>(), new Set(ran)];
  for (const file of folder.files.filter((each) => isSql(each) && !hasRun.has(each))) {
    const reason = whyNot(file);
    if (others.get(reason)?.push(file) === undefined) others.set(reason, [file]);
  }
  const subject = `${shownPath(folder.path)} (${tool.name})`;
  const left = [...others].map(([reason, files]) => `${listOf(files)} (${reason})`);
  return [
    `${subject}: ${ran.length === 0 ? 'no file ran' : `${many(ran.length, 'file')} ran: ${listOf(ran)}`}`,
    ...(left.length === 0 ? [] : [`${subject}: not run: ${left.join('; ')}`]),
  ];
}

function listOf(files: readonly string[]): string {
  const shown =
    files.length <= NAMES_SHOWN
      ? files
      : [...files.slice(0, 2), `… ${files.length - 4} more …`, ...files.slice(-2)];
  return shown.join(', ');
}
