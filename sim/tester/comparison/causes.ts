/** Finds the cause of a finding among the statements of the tour, which alone has their source lines. */

import type { Trial } from '../../scenario/comparison.js';
import { ownLineOf } from '../processes/story/own-line.js';
import type { Visit } from './plan.js';
import { pointsOf } from './points.js';
import { byCodes } from './rows.js';

export interface Cause {
  /** As `FILE:LINE`. */
  readonly source?: string;
  /** Findings of one property are the same if they share a key: that of their statement, or of their pair of routes. */
  readonly keys: readonly string[];
}

export function causeOf({ calls, at }: Trial, visits: ReadonlyMap<number, Visit>): Cause {
  const all = [...visits.values()].flatMap(({ outcome }) => outcome.statements);
  const points = pointsOf(visits.get(calls[0]?.step ?? -1)?.outcome.statements ?? [], at?.of);
  const place = points.findIndex((each) => each.shape === at?.shape && each.at.nth === at.nth);
  // A commit is the same in all routes, so its last write stands for it.
  const hit =
    points[place]?.tables.length === 0
      ? points.slice(0, place).findLast(({ writes }) => writes)
      : points[place];
  const shown = [hit, ...points.filter(({ writes }) => writes)].find((each) => each?.lines !== undefined);
  const source = shown && ownLineOf(shown, all);
  const routes = [...new Set(calls.map(({ step }) => visits.get(step)?.step.route ?? ''))].sort(byCodes);
  const sender = at?.of ?? (shown === hit ? source : undefined);
  return {
    ...(source !== undefined && { source }),
    keys: [
      ...(sender === undefined ? [] : [`${sender} ${(hit ?? at)?.shape}`]),
      ...(routes.length > 1 ? [routes.join(' with ')] : []),
    ],
  };
}
