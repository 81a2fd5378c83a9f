/** Finds the prefix that the service puts before its paths, and that its tests left out. The code gives candidates, and a run decides. */

import { STEPS_PER_SEQUENCE, type Visit } from '../../../../sim/tester/comparison/plan.js';
import type { RequestStep } from '../../../../sim/scenario/comparison.js';
import { prefixed, type Prefix } from '../../comparison/prefix.js';
import { missedRoutes, replays, shouldSucceed } from '../../comparison/replay.js';
import type { StepRequest } from '../../comparison/steps.js';
import type { Project } from '../project.js';
import type { Variables } from '../saved-variables.js';

const PATH = String.raw`\/?([a-zA-Z][\w-]{0,30}(?:\/[\w.-]{1,30}){0,3})\/?`;
const QUOTED = `['"\`]${PATH}(?:['"\`]|\\$\\{)`;
/** The places in the code, the likeliest first. */
const PLACES = [
  new RegExp(String.raw`(?:prefix|base_?(?:path|url)|root_?path|endpoint)[^\n]{0,60}?${QUOTED}`, 'gi'),
  new RegExp(String.raw`\b(?:use|route|mount|register|group)\(\s*${QUOTED}`, 'g'),
  new RegExp(String.raw`[=:?|]\s*(?=.\/)${QUOTED}`, 'g'),
];
const VERSION = /version\w*['"]?\s*[:=(][\s[]*['"`]?v?(\d{1,2})['"`;,\s]/gi;
const MOST = { candidates: 40, leastCandidates: 6, steps: 600, versions: 2, versioned: 3 };
const NOT_FOUND = 404;

export function candidatesOf({ code, settings }: Project, variables: Variables): readonly string[] {
  const text = [
    ...Object.entries(variables).map(([name, value]) => `${name} = '${value}'`),
    code,
    settings,
  ].join('\n');
  const found = (pattern: RegExp): readonly string[] => [
    ...new Set([...text.matchAll(pattern)].map(([, each = '']) => each)),
  ];
  const paths = [...new Set(PLACES.flatMap(found))].map((path) => `/${path}`);
  const first = [...new Set([...paths.slice(0, MOST.versioned), '/api'])];
  const versions = [...new Set([...found(VERSION), '1'])].slice(0, MOST.versions);
  const versioned = versions.flatMap((version) => [...first, ''].map((path) => `${path}/v${version}`));
  const nested = paths.slice(1).map((path) => `${first[0]}${path}`);
  return [...new Set([...first, ...versioned, ...paths, ...nested])].slice(0, MOST.candidates);
}

const statusOf = ({ outcome }: Visit): number => outcome.answers[0]?.status ?? NOT_FOUND;

/**
 * Sends one request of each route that is not found, with each candidate. Undefined if none helps.
 *
 * @param send runs steps, and returns their visits in order.
 */
export async function findPrefix(
  visits: readonly Visit[],
  candidates: readonly string[],
  send: (steps: readonly RequestStep[]) => Promise<readonly Visit[]>,
): Promise<Prefix | undefined> {
  const lost = [...missedRoutes(visits).values()]
    .filter((visit) => shouldSucceed(visit.step) && visit.outcome.answers[0]?.status === NOT_FOUND)
    .slice(0, MOST.steps / MOST.leastCandidates);
  const tries = lost.flatMap(({ step }) =>
    candidates.slice(0, MOST.steps / lost.length).map((prefix) => ({ step, prefix })),
  );
  if (tries.length === 0) return undefined;
  const results = await send(
    tries.map(({ step, prefix }, place) => {
      const number = (place + 1) * STEPS_PER_SEQUENCE;
      return { ...step, number, from: number, recorded: prefixed(step.recorded as StepRequest, prefix) };
    }),
  );
  const hits = (isHit: (visit: Visit) => boolean): typeof tries =>
    tries.filter((_, place) => results[place] !== undefined && isHit(results[place]));
  // A refusal also shows that the route exists. But a guard may refuse every path below it, so successes decide if there are any.
  const good = hits(replays).length > 0 ? hits(replays) : hits((visit) => statusOf(visit) !== NOT_FOUND);
  const countOf = (prefix: string): number => good.filter((each) => each.prefix === prefix).length;
  const ranked = good.toSorted((a, b) => countOf(b.prefix) - countOf(a.prefix));
  const usual = ranked[0]?.prefix;
  if (usual === undefined) return undefined;
  const byRoute = new Map(ranked.toReversed().map(({ step, prefix }) => [step.route, prefix]));
  for (const { step } of visits.filter((visit) => statusOf(visit) !== NOT_FOUND))
    if (!byRoute.has(step.route) && prefixed(step.recorded as StepRequest, usual) !== step.recorded)
      byRoute.set(step.route, '');
  const others = [...byRoute].filter(([, prefix]) => prefix !== usual);
  return others.length === 0 ? usual : { '*': usual, ...Object.fromEntries(others) };
}
