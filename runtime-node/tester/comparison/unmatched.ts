/** The entries of `idempotent` that have no effect, because they name nothing in the service. */

import type { Visit } from '../../../sim/tester/comparison/plan.js';
import { closestName } from '../../../sim/scenario/shape.js';
import { finding, type Finding } from '../../../sim/system/findings/finding.js';

export function unmatchedIdempotent(
  idempotent: readonly string[],
  visits: readonly Visit[],
): readonly Finding[] {
  const called = visits
    .flatMap(({ outcome }) => outcome.statements)
    .flatMap(({ kind, shape }) => (kind === 'call' ? shape : []));
  return idempotent
    .filter((entry) => !called.includes(entry))
    .map((entry) =>
      finding(
        'an entry matches nothing',
        `"${entry}" in \`idempotent\` matches no call without faults. ${adviceFor(entry, called)}`,
      ),
    );
}

function adviceFor(written: string, names: readonly string[]): string {
  const closest = closestName(written, [...new Set(names)]);
  return closest === undefined ? 'Copy it from a report, or remove it' : `Did you mean "${closest}"?`;
}
