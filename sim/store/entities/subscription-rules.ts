/**
 * The rule for each answer to a subscriber: it has exactly the committed events from the subscriber's revision to the answer's.
 * The next request begins there, so the subscriber gets every event once and in order.
 */

import type { EventPage, PublishedEvent } from '../../../core/entities/event-page.js';
import { isDestroyed } from '../../../core/entities/record.js';
import { FROM_THE_START } from '../../../core/feed/entity-events.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { PropertyBroken } from '../../world/state.js';
import type { NodeSettings } from '../settings.js';
import type { Commit } from './commits.js';
import type { Histories } from './histories.js';
import { mayBeTrimmed } from './retention.js';

export const NO_GAPS = 'subscribers get each event once, and in order';

export interface PageRequest {
  readonly key: string;
  readonly after: number | undefined;
  /** How many records of the entity were committed when the request began. */
  readonly known: number;
}

/** @throws PropertyBroken */
export function checkPage(
  histories: Histories,
  node: NodeSettings,
  request: PageRequest,
  page: EventPage<Uint8Array>,
): void {
  const { key, after } = request;
  const problem = problemWithPage(histories, node, request, page);
  if (problem === undefined) return;
  histories.about(key, () => {
    const from = after === undefined ? 'the newest revision' : `revision ${after}`;
    throw new PropertyBroken(
      NO_GAPS,
      `a subscriber after ${from} is now at ${page.revision}, but ${problem}`,
    );
  });
}

function problemWithPage(
  histories: Histories,
  node: NodeSettings,
  { key, after, known }: PageRequest,
  { events, revision, isEnded, lost }: EventPage<Uint8Array>,
): string | undefined {
  const history = histories.of(key);
  if (revision >= history.length) return 'that revision is not committed';
  const mayBeLost =
    histories.wasRemovable(key, (after ?? known) + 1) || mayBeTrimmed(node, history, revision + 1);
  if (lost !== undefined && !mayBeLost) return `it is told wrongly that ${lost}`;
  if (revision < (after ?? FROM_THE_START)) return 'it must not go back';
  if (after === FROM_THE_START && lost !== undefined && events.length === 0) return undefined;
  const start = after === FROM_THE_START ? endOfEarlierLife(history, revision) : (after ?? revision);
  const passed = history.slice(start + 1, revision + 1);
  const wrong = wrongEvent(passed, events);
  if (wrong !== undefined || lost !== undefined) return wrong;
  const destroyed = passed.find(({ record }) => isDestroyed(record));
  if (destroyed !== undefined && !(isEnded && destroyed.revision === revision))
    return `it goes on after the entity was destroyed in revision ${destroyed.revision}`;
  if (isEnded) return history[revision]?.record.state === null ? undefined : 'it ends while the entity lives';
  const waits = revision === FROM_THE_START && histories.wasRemovable(key, known - 1);
  const isBehind = revision < known - 1 && (after === undefined || revision === after);
  return isBehind && !waits ? `revision ${known - 1} was committed before it asked` : undefined;
}

/** The last revision before this one in which the entity was destroyed; -1 for none. */
function endOfEarlierLife(history: readonly Commit[], revision: number): number {
  return history.findLastIndex((commit) => commit.revision < revision && isDestroyed(commit.record));
}

function wrongEvent(
  passed: readonly Commit[],
  given: readonly PublishedEvent<Uint8Array>[],
): string | undefined {
  const committed = passed.flatMap(({ revision, record }) =>
    (record.events ?? []).map(({ bytes }) => ({ revision, event: bytes })),
  );
  const missed = committed.find(
    ({ revision, event }, i) => given[i]?.revision !== revision || !valuesEqual(given[i].event, event),
  );
  if (missed !== undefined)
    return `an event of revision ${missed.revision} is missing, changed or out of order`;
  const extra = given[committed.length];
  return extra && `it got an event of revision ${extra.revision} twice, or one that is not committed`;
}
