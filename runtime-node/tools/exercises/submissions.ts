/**
 * Finds the submissions in a teacher's folder, and copies one into a project of its own. Code and JSON keep their places, so
 * imports work as in the student's project. A student's `node_modules` plays no part in a grade.
 *
 * Paths are bytes, because a name from an archive need not be UTF-8.
 */

import { isUtf8 } from 'node:buffer';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { packageFolder } from '../../adapter/support/package-folder.js';

/** An entry of the teacher's folder: a student's folder, or a single file. */
export interface Submission {
  readonly student: string;
  readonly path: Buffer;
}

/** The file of the solution in the new project, or why there is none. */
export type Unpacked = { readonly solution: string } | { readonly problem: string };

interface Entry {
  readonly name: string;
  readonly path: Buffer;
  readonly stats: Stats;
}

type Named = Omit<Entry, 'stats'>;

export const SUBMISSION_LIMITS = { entries: 2_000, bytes: 10_000_000 } as const;

const CODE = /\.m?[jt]s$/i;
/** What a solution can import. */
const COPIED = /\.(?:[cm]?[jt]s|[jt]sx|json)$/i;
const SOLUTION = /^solution\.m?[jt]s$/i;
/** Code that a student has, and that is no solution. */
const NO_SOLUTION = /^exercise\.m?[jt]s$|\.(?:test|config|d)\.m?[jt]s$/i;
/** What tools and archives leave behind. */
const OF_TOOLS = /^\.|^(?:node_modules|vendor|__MACOSX|[Tt]humbs\.db|[Dd]esktop\.ini)$/;

/**
 * The submissions in the order of their names.
 *
 * @param except a folder that is no submission.
 * @throws Error if there are none, or if the folder is the project of one student.
 */
export function submissionsIn(folder: string, except: string): readonly Submission[] {
  const root = Buffer.from(resolve(folder));
  const found = namesIn(root).filter(({ path }) => !path.equals(Buffer.from(resolve(except))));
  const own = found.find(({ name }) => SOLUTION.test(name));
  if (own !== undefined)
    throw new Error(
      `${folder} is one submission. Name its file ${join(folder, own.name)}, or a folder that has a folder for each student`,
    );
  if (found.length === 0)
    throw new Error(`${folder} has no submissions. Give each student a folder or a file in it`);
  return withoutTopFolder(found).map(({ name, path }) => ({ student: name, path }));
}

/** An archive of the whole class may unpack into one folder. Its entries then take its place. */
function withoutTopFolder(found: readonly Named[]): readonly Named[] {
  try {
    const [top, other] = found.filter(({ name, path }) => CODE.test(name) || !lstatSync(path).isFile());
    if (top === undefined || other !== undefined || !lstatSync(top.path).isDirectory()) return found;
    const inner = withoutTopFolder(namesIn(top.path));
    return isClass(inner) ? found.flatMap((each) => (each === top ? inner : each)) : found;
  } catch {
    // `unpack` reports what cannot be read.
    return found;
  }
}

/** A student's project has one solution, or a `package.json`. A class has several folders with a solution, or only several files. */
function isClass(entries: readonly Named[]): boolean {
  if (entries.some(({ name }) => SOLUTION.test(name) || name === 'package.json')) return false;
  const folders = entries.filter(
    ({ path }) =>
      lstatSync(path).isDirectory() &&
      codeIn(path)?.some(({ name }) => SOLUTION.test(basename(name))) === true,
  );
  const files = entries.filter(({ name }) => CODE.test(name) && !NO_SOLUTION.test(name));
  return (folders.length > 0 ? folders : files).length > 1;
}

/** @param project an empty folder. */
export function unpack({ student, path }: Submission, project: string): Unpacked {
  let files: readonly Entry[] | undefined;
  try {
    const stats = statSync(path);
    if (!stats.isDirectory() && !(stats.isFile() && CODE.test(student)))
      return { problem: 'It is no folder, and no .ts, .js or .mjs file. Unpack an archive first.' };
    files = stats.isDirectory()
      ? codeIn(path)
      : [{ name: `solution${student.slice(student.lastIndexOf('.')).toLowerCase()}`, path, stats }];
    if (
      files === undefined ||
      files.reduce((sum, { stats }) => sum + stats.size, 0) > SUBMISSION_LIMITS.bytes
    )
      return {
        problem: `It has more than ${SUBMISSION_LIMITS.entries} files, or more than ${SUBMISSION_LIMITS.bytes} bytes of code.`,
      };
  } catch (error) {
    return { problem: `It cannot be read: ${(error as NodeJS.ErrnoException).code ?? String(error)}.` };
  }
  const chosen = chooseSolution(files.map(({ name }) => name).filter((name) => CODE.test(name)));
  if ('problem' in chosen) return chosen;
  const solution = chosen.solution.replace(CODE, (ending) => ending.toLowerCase());
  const write = (name: string, content: string | Buffer): void => {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), content);
  };
  for (const { name, path } of files) write(name === chosen.solution ? solution : name, readFileSync(path));
  // Without these, the files above the temporary folder would count.
  for (const [name, text] of Object.entries({
    'package.json': '{ "type": "module" }\n',
    'tsconfig.json': '{}\n',
  }))
    if (!existsSync(join(project, name))) write(name, text);
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(packageFolder(), join(project, 'node_modules/wavetank'), 'junction');
  return { solution };
}

/** Takes the topmost `solution` file, and TypeScript before its compiled form. Without one, it takes the only file that can be one. */
function chooseSolution(paths: readonly string[]): Unpacked {
  const depthOf = (path: string): number => path.split('/').length;
  const named = paths.filter((path) => SOLUTION.test(basename(path)));
  const typed = named.filter((path) => /ts$/i.test(path));
  const best = typed.length > 0 ? typed : named;
  const least = Math.min(...best.map(depthOf));
  const candidates =
    best.length > 0
      ? best.filter((path) => depthOf(path) === least)
      : paths.filter((path) => !NO_SOLUTION.test(basename(path)));
  const [solution, other] = candidates;
  if (solution === undefined) return { problem: 'It has no solution.ts.' };
  if (other === undefined) return { solution };
  return {
    problem: `It needs one solution.ts, but has ${candidates.slice(0, 5).join(', ')}${candidates.length > 5 ? ', …' : ''}.`,
  };
}

/** The code and JSON below a folder, named by their paths in it. Links are not followed. Undefined if it has too many entries. */
function codeIn(root: Buffer): readonly Entry[] | undefined {
  const all = namesIn(root);
  const files: Entry[] = [];
  for (const { name, path } of all) {
    if (all.length > SUBMISSION_LIMITS.entries) return undefined;
    const stats = lstatSync(path);
    if (stats.isFile() && COPIED.test(name)) files.push({ name, path, stats });
    if (stats.isDirectory())
      for (const inner of namesIn(path)) all.push({ ...inner, name: `${name}/${inner.name}` });
  }
  return files;
}

function namesIn(folder: Buffer): Named[] {
  return readdirSync(folder, { encoding: 'buffer' })
    .sort((a, b) => a.compare(b))
    .map((bytes) => ({
      name: bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1'),
      path: Buffer.concat([folder, Buffer.from(sep), bytes]),
    }))
    .filter(({ name }) => !OF_TOOLS.test(name));
}
