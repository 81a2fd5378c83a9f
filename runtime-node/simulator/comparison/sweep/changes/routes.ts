/** Chooses the routes that run changed code. A change that the tour cannot give to some routes concerns all. */

import { parse } from 'node:path';
import type { Visit } from '../../../../../sim/comparison/plan.js';
import type { Selection } from '../../../../../sim/sweep/comparison-summary.js';
import { changedFunctions, isOwnLine, type Unit } from './functions.js';
import type { ChangedFile, Difference } from '../../../sweep/git.js';

const CODE = /\.[cm]?[jt]sx?$/;
/** Any other file may reach the service unseen, through a build or a migration. */
const DOC_OR_TEST = /\.md$|\.(?:test|spec)\.[cm]?[jt]sx?$/;

/** @param ofJobs the lines that have run without a request. @param used the files that the service has loaded or read. */
export function selectRoutes(
  { revision, files }: Difference,
  visits: readonly Visit[],
  ofJobs: readonly string[],
  used: readonly string[],
): Selection {
  // A build changes the folder and the extension.
  const usedNames = new Set(used.map((path) => parse(path).name));
  const changed = new Set<string>();
  for (const file of files) {
    const routes = routesOf(file, visits, ofJobs, usedNames.has(parse(file.path).name));
    if (typeof routes === 'string') return { revision, unclear: routes };
    for (const route of routes) changed.add(route);
  }
  return { revision, changed: [...changed].sort() };
}

/** The routes, or why they are unclear. */
function routesOf(
  { path, texts }: ChangedFile,
  visits: readonly Visit[],
  ofJobs: readonly string[],
  isUsed: boolean,
): readonly string[] | string {
  const linesIn = (all: readonly string[] = []): readonly number[] =>
    all.flatMap((each) => (each.startsWith(`${path}:`) ? Number(each.slice(path.length + 1)) : []));
  const runs = visits.map(({ step, outcome }) => ({ route: step.route, lines: linesIn(outcome.ran) }));
  if (DOC_OR_TEST.test(path) && !isUsed && runs.every(({ lines }) => lines.length === 0)) return [];
  const both = CODE.test(path) ? texts() : undefined;
  if (both === undefined) return `${path} is new, deleted or no code`;
  let changes: readonly (readonly Unit[])[];
  try {
    changes = changedFunctions(path, ...both);
  } catch {
    return `${path} cannot be parsed`;
  }
  const routes: string[] = [];
  for (const units of changes) {
    if (units.length === 0) return `${path} has changed outside its functions`;
    // A callback that never waits is on no stack, so the function around it counts.
    const seen = [...linesIn(ofJobs), ...runs.flatMap(({ lines }) => lines)];
    const visited = units.filter((each) => seen.some((line) => isOwnLine(each, line)));
    const [innermost] = visited;
    if (innermost === undefined) return `no request was seen in the function at ${path}:${units[0]?.first}`;
    const unit = visited.find(({ mayPassUnseen }) => !mayPassUnseen);
    if (unit === undefined)
      return `a request can pass unseen through the function at ${path}:${innermost.first}, which is not async`;
    const isInside = (line: number): boolean => line >= unit.first && line <= unit.last;
    if (linesIn(ofJobs).some(isInside))
      return `the function at ${path}:${unit.first} also runs without a request`;
    routes.push(...runs.filter(({ lines }) => lines.some(isInside)).map(({ route }) => route));
  }
  return routes;
}
