/** Finds the reads that can explain a race. The SQL of a join does not show which rows it reads, but its answers do. */

import type { Failing } from './experiment.js';
import type { Outcome } from './outcome.js';
import { pointsOf, type Point } from './points.js';
import { outcomeNamed } from './verdict.js';

const pointsOfCall = ({ statements }: Outcome, call: number): readonly Point[] =>
  pointsOf(statements.filter((each) => each.call === call));

/**
 * For A and for B, the shapes of the reads that get another answer if the other request comes first. If only one request then gets
 * another status, the reads of the other have decided nothing. Undefined unless two requests overlap.
 */
export function staleReadsOf({
  trial,
  outcome,
  references,
}: Failing): readonly (readonly string[])[] | undefined {
  if (trial.type === 'fault' || trial.at?.of === 'job') return undefined;
  const sides = ['B then A', 'A then B'].map((order, call) => {
    const serial = outcomeNamed(references, order);
    const later = new Map(pointsOfCall(serial, 1).map((each) => [`${each.at.nth} ${each.shape}`, each]));
    const stale = pointsOfCall(outcome, call).filter(({ at, shape, writes, digest }) => {
      const other = later.get(`${at.nth} ${shape}`);
      return !writes && other !== undefined && (digest === undefined || digest !== other.digest);
    });
    return {
      shapes: [...new Set(stale.map(({ shape }) => shape))],
      isMisled: serial.answers[1]?.status !== outcome.answers[call]?.status,
    };
  });
  const hasMisled = sides.some(({ isMisled }) => isMisled);
  return sides.map(({ shapes, isMisled }) => (isMisled || !hasMisled ? shapes : []));
}
