/** Decides whether a build could help a service that does not start. A missing file alone is no evidence, because another script may make it. */

import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { builtFile } from '../entry.js';
import { ownFiles } from '../own-files.js';
import { fieldsOf } from '../packages.js';
import { complaintsOf } from './evidence.js';
import { sourcesMissFile, type Round } from './round.js';

const ASKS_FOR_BUILD = /(?<![/\w.])build\b(?![/(]|\.\w)/i;
const STACK_FRAME = /^\s*at /;
const MISSES = /Cannot find|ENOENT|no such file/i;
/** A quoted text, or else a word with a slash. */
const [QUOTED, WITH_SLASH] = [/['"]([^'"]+)['"]/, /(\S*\/\S*)/];
const OUTPUT_FOLDER = /^(?:.*\/)?(?:dist|out|\.next|\.output)(?=\/)/;

/** The service asks for a build, its output folder does not exist, or the build script makes the missing file. */
export function needsBuild(round: Round): boolean {
  const { folder, manifest } = round.project;
  const { prebuild, build, postbuild } = fieldsOf(manifest['scripts']);
  const script = [prebuild, build, postbuild].filter((each) => typeof each === 'string').join(' ');
  const isOfBuild = (path: string): boolean => {
    const output = OUTPUT_FOLDER.exec(path)?.[0];
    return (
      (output !== undefined && !existsSync(resolve(folder, output))) ||
      (/\bgenerated\//.test(path) && /generate|codegen/.test(script)) ||
      script.split(/[\s/'"=]/).includes(basename(path))
    );
  };
  return linesOf(round).some((line) => ASKS_FOR_BUILD.test(line)) || missingPaths(round).some(isOfBuild);
}

/** The sources are not built, and they miss a file that the project has in another place. */
export function buildMayFindFile(round: Round): boolean {
  const { project, guess } = round;
  if (!sourcesMissFile(round) || builtFile(project.folder, guess.entry) !== undefined) return false;
  const names = new Set(ownFiles(project.folder).flatMap((file) => file.split('/')));
  return missingPaths(round).some((path) => names.has(basename(path)));
}

function missingPaths(round: Round): readonly string[] {
  return linesOf(round).flatMap((line) => {
    const rest = line.slice(line.search(MISSES));
    return MISSES.test(line) ? ((QUOTED.exec(rest) ?? WITH_SLASH.exec(rest))?.[1] ?? []) : [];
  });
}

function linesOf({ evidence }: Round): readonly string[] {
  return complaintsOf(evidence)
    .split('\n')
    .filter((line) => !STACK_FRAME.test(line));
}
