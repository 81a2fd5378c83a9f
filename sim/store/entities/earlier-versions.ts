/** The versions with which the nodes of a run begin. `previous` may have several of one entity, and each seed takes one of them. */

import { problemWithEntities, type Entity } from '../../../core/machine/entity.js';

/** Newest first. */
function versionsNamed(previous: readonly Entity[], name: string): readonly Entity[] {
  return previous.filter((entity) => entity.name === name).toSorted((a, b) => b.version - a.version);
}

/** The highest number of earlier versions that an entity has. */
export function countEarlierVersions(previous: readonly Entity[]): number {
  return Math.max(0, ...previous.map(({ name }) => versionsNamed(previous, name).length));
}

/** @param back 1 for the newest version in `previous`. An entity that has fewer begins with its oldest. */
export function firstEntities(
  entities: readonly Entity[],
  previous: readonly Entity[],
  back: number,
): readonly Entity[] {
  return entities.map((entity) => versionsNamed(previous, entity.name).slice(0, back).at(-1) ?? entity);
}

export function problemWithPrevious(previous: readonly Entity[]): string | undefined {
  const problem = previous.map((entity) => problemWithEntities([entity])).find(Boolean);
  if (problem !== undefined) return problem;
  const twice = previous.find(
    ({ name, version }, i) =>
      previous.findIndex((each) => each.name === name && each.version === version) < i,
  );
  return twice && `previous has version ${twice.version} of "${twice.name}" twice: leave one out`;
}
