/** Tries a guess, and corrects it while the evidence is clear. Each correction gets a run of its own, and stays only if it does no harm. */

import { existsSync } from 'node:fs';
import { ONE_SERVER } from '../deployment/deployment.js';
import type { Guess } from '../guess.js';
import { fieldsOf } from '../packages.js';
import { localPath, type Project } from '../project.js';
import { correctionsOf, settled } from './corrections.js';
import { tryDeployed } from './deployed.js';
import { NO_EVIDENCE, progressOf, type Evidence } from './evidence.js';

export interface Trial {
  readonly guess: Guess;
  /** The evidence from the run of that guess. */
  readonly evidence: Evidence;
  /** Descriptions of the corrections. */
  readonly corrections: readonly string[];
  readonly runs: number;
}

export const MAX_RUNS = 10;

export async function tryGuess(
  project: Project,
  first: Guess,
  attempt: (guess: Guess) => Promise<Evidence>,
  obstacle: string | undefined = obstacleOf(project),
): Promise<Trial> {
  if (obstacle !== undefined)
    return { guess: first, evidence: { ...NO_EVIDENCE, obstacle }, corrections: [], runs: 0 };
  // The corrections need only one server, whose runs are shorter.
  const alone = { ...first, deployment: ONE_SERVER };
  const tried = new Set([JSON.stringify(alone)]);
  const corrections: string[] = [];
  let [guess, evidence] = [alone, await attempt(alone)];
  while (tried.size < MAX_RUNS) {
    const next = correctionsOf({ project, guess, evidence }).find(
      (each) => !tried.has(JSON.stringify(each.guess)),
    );
    if (next === undefined) break;
    tried.add(JSON.stringify(next.guess));
    const found = await attempt(next.guess);
    const holds = next.holds?.(found) ?? progressOf(found) >= progressOf(evidence);
    if (!(found.lacksServer === true ? next.isCertain === true : holds)) continue;
    [guess, evidence] = [next.guess, found];
    corrections.push(next.text);
  }
  let runs = tried.size;
  const deployed = await tryDeployed(
    { guess: settled(guess, evidence), evidence },
    first.deployment,
    (each) => {
      runs += 1;
      return attempt(each);
    },
  );
  return { ...deployed, corrections, runs };
}

function obstacleOf(project: Project): string | undefined {
  const { uninstalled, entry, tool, manifest, folder } = project;
  if (uninstalled.length > 0)
    return tool.name === 'yarn' && existsSync(`${tool.root}/.pnp.cjs`)
      ? "programs cannot load packages by Yarn's Plug'n'Play. Run `yarn config set nodeLinker node-modules` and `yarn install`"
      : `${uninstalled[0]} is not installed. Run \`${tool.name} install\``;
  if (existsSync(entry.file)) return undefined;
  return `there is no ${localPath({ folder }, entry.file)}. Run \`${tool.name} ${'build' in fieldsOf(manifest['scripts']) ? 'run build' : 'install'}\``;
}
