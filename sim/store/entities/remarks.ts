/** The remarks after the verdict of a sweep of entities: the coverage points that it never reached. */

import type { Effect } from '../../../core/machine/effect.js';
import type { Entity } from '../../../core/machine/entity.js';
import { ATTEMPT } from '../../system/fakes.js';
import { neverJudged } from './caller-rules.js';
import { ANSWERS, AWAITS_SIGNAL, FAILS, IDLE, WORKS } from './coverage.js';
import { IS_CANCELLED, OPERATOR_CANCELS } from './cancellations.js';
import { neverPassed } from './deadlines.js';
import { expectedKinds, type DeclaredKinds } from './expected-kinds.js';

export interface Remarked {
  readonly entities: readonly Entity[];
  readonly effects: readonly Effect[];
  readonly kinds: DeclaredKinds;
}

/** @param reached for each coverage point, the number of seeds that reached it. */
export function entityRemarks(
  { entities, effects, kinds }: Remarked,
  reached: Readonly<Record<string, number>>,
): readonly string[] {
  const features = Object.keys(reached).filter((feature) => !feature.includes(' · '));
  const declared = new Map(Object.entries(kinds));
  const hasFeatures = ({ name }: Entity): boolean =>
    features.some((feature) => feature.startsWith(`${name}: `));
  const isHandled = (name: string, kind: string): boolean =>
    ['', 'timer '].some((source) =>
      [IDLE, WORKS, FAILS].some((end) => `${name}: ${source}${kind}${end}` in reached),
    );
  const unreached = entities.filter(hasFeatures).flatMap((entity) => {
    const { name } = entity;
    const listed = [...(declared.get(name) ?? []), ...(name + AWAITS_SIGNAL in reached ? ['signal'] : [])];
    return expectedKinds(entity, listed).flatMap((kind) => (isHandled(name, kind) ? [] : `${name}: ${kind}`));
  });
  const uncalled = effects.filter(
    ({ name }) => !features.some((feature) => feature.startsWith(name + ATTEMPT)),
  );
  const questions = features
    .filter((feature) => feature.endsWith(ANSWERS))
    .map((feature) => feature.slice(0, -ANSWERS.length))
    .filter((kind) => reached[kind + WORKS] === undefined);
  const uncancelled = entities.filter(
    (entity) => entity.isWorkflow && hasFeatures(entity) && !(entity.name + IS_CANCELLED in reached),
  );
  const isOperated = ({ name }: Entity): boolean => name + OPERATOR_CANCELS in reached;
  return [
    ...line('never got a message', namesOf(entities.filter((entity) => !hasFeatures(entity)))),
    ...line('never reached', unreached),
    ...line('`authorize` never allowed', neverJudged(entities, reached, true)),
    ...line('`authorize` never refused', neverJudged(entities, reached, false)),
    ...line('never called', namesOf(uncalled)),
    ...line('deadlines that never passed', neverPassed(reached)),
    ...line(
      'never cancelled (see `cancels` of entitySystem)',
      namesOf(uncancelled.filter((entity) => !isOperated(entity))),
    ),
    ...line(
      'cancelled only by the operator, which switches the properties off (see `cancels` of entitySystem)',
      namesOf(uncancelled.filter(isOperated)),
    ),
    ...line('replied, but never changed anything', questions),
  ];
}

function namesOf(parts: readonly { readonly name: string }[]): readonly string[] {
  return parts.map(({ name }) => name);
}

function line(title: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [`${title}: ${items.join('; ')}`];
}
