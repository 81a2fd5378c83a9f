/** The entries of `failOn` and `idempotent` that have no effect, because they name nothing in the service. */

import type { Visit } from '../../../sim/comparison/plan.js';
import { closestName } from '../../../sim/scenario/shape.js';
import { routesOf } from './examiner.js';

/** Such an entry could hide a failure, so it makes the verdict `unknown`. */
export function unmatchedFailOn(failOn: readonly string[], routes: readonly string[]): readonly string[] {
  return failOn.flatMap((entry) => {
    const place = /: (.*)/s.exec(entry)?.[1];
    if (place === undefined) return [];
    const named = [...new Set(routes)].filter((route) => place.includes(route));
    const places = named.flatMap((route, step) => [
      `${route} with a job`,
      ...named.map((_, other) => routesOf({ calls: [{ step }, { step: other }] }, (at) => named[at])),
    ]);
    return places.some((each) => place === each || place.startsWith(`${each} (`))
      ? []
      : `"${entry}" in \`failOn\` matches no route of the requests. ${adviceFor(place, routes)}`;
  });
}

export function unmatchedIdempotent(
  idempotent: readonly string[],
  visits: readonly Visit[],
): readonly string[] {
  const called = visits
    .flatMap(({ outcome }) => outcome.statements)
    .flatMap(({ kind, shape }) => (kind === 'call' ? shape : []));
  return idempotent
    .filter((entry) => !called.includes(entry))
    .map(
      (entry) => `"${entry}" in \`idempotent\` matches no call without faults. ${adviceFor(entry, called)}`,
    );
}

function adviceFor(written: string, names: readonly string[]): string {
  const closest = closestName(written, [...new Set(names)]);
  return closest === undefined ? 'Copy it from a report, or remove it' : `Did you mean "${closest}"?`;
}
