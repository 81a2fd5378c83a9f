/** Compares replicas with the reference model: their contents, and the requests that they remember. */

import { mapForEach, mapGet } from '../../../../core/collections/ordered-map.js';
import type { Command } from '../../../../core/operations/command.js';
import { forEachPageOf, type HistoryPage } from '../../../../core/partition/mvcc/archived-revisions.js';
import { liveHolds } from '../../../../core/partition/mvcc/holds.js';
import type { PartitionState } from '../../../../core/partition/partition.js';
import { ownsKey } from '../../../../core/partition/ranges/ownership.js';
import { isReference } from '../../../../core/partition/value-reference.js';
import { findStoredRetry as findRetry } from '../../../../core/wire/records/retry-blocks.js';
import { wrongOutcome } from './answers.js';
import { wrongFloors } from './dead.js';
import { holdsAt, wrongFloor, wrongHold } from './holds.js';
import { unlessRemoved, wrongEntry } from './keys.js';
import { wrongLock } from './locks.js';
import { liesIn, ownsAt, stageAt } from './ownership.js';
import { broken, effectFor, NO_EFFECT } from './reference.js';
import { wrongSequence } from './sequences.js';
import type { Place, Reference } from './state.js';
import { sameBytes, stateAt } from './timeline.js';
import { wrongTransaction } from './transactions.js';

/** Compares with the model everything that the log entries after `from`, up to the replica's applied index, have changed. */
export function compareChanges(
  reference: Reference,
  node: number,
  from: number,
  state: PartitionState,
): void {
  for (let index = from + 1; index <= state.applied; index += 1) {
    const { touched, requestId, parts = [] } = reference.effects[index] ?? NO_EFFECT;
    for (const place of touched) comparePlace(reference, node, place, state);
    for (const id of [requestId, ...parts.map((part) => part.requestId)])
      if (id !== undefined) compareRetry(reference, node, id, state);
  }
}

/** Compares the whole contents of a replica or a snapshot with the model. */
export function compareAll(reference: Reference, node: number, state: PartitionState): void {
  const { keys, locks, sequences } = reference;
  const { applied } = state;
  const copies = countCopies(reference, node, state);
  const isOwned = (name: string): boolean => ownsAt(reference, name, applied);
  const records = [...reference.map.keys()].filter((name) => stateAt(reference.map, name, applied)?.value);
  for (const name of records) comparePlace(reference, node, { space: 'map', name }, state);
  comparePlace(reference, node, { space: 'move', name: '' }, state);
  comparePlace(reference, node, { space: 'removed', name: '' }, state);
  const all = [
    {
      space: 'key',
      facts: keys,
      size: state.keys.size - copies.keys - records.length,
      isHeld: (name: string) => isOwned(name) && !stateAt(keys, name, applied)?.isRemoved,
    },
    {
      space: 'lock',
      facts: locks,
      size: state.locks.size,
      isHeld: (name: string) => !stateAt(locks, name, applied)?.isRemoved,
    },
    {
      space: 'sequence',
      facts: sequences.facts,
      size: state.sequences.size,
      // A deleted sequence leaves no tombstone in the state.
      isHeld: (name: string) => stateAt(sequences.facts, name, applied)?.record !== undefined,
    },
  ] as const;
  for (const { space, facts, size, isHeld } of all) {
    let count = 0;
    for (const [name, [first]] of facts) {
      if (first === undefined || first.index > applied) continue;
      if (isHeld(name)) count += 1;
      comparePlace(reference, node, { space, name }, state);
    }
    if (size !== count) {
      const detail = `node ${node} holds ${size} ${space}s at index ${applied}, but ${count} were written`;
      broken('replicas are right', reference, detail);
    }
  }
  let { pages } = copies;
  for (const name of keys.keys()) if (isOwned(name)) pages += pagesIn(reference, state, name)?.length ?? 0;
  const size = state.past?.pages.size ?? 0;
  if (size !== pages) {
    const detail = `node ${node} has ${size} pages of the past at index ${applied}, but ${pages} of keys that were written`;
    broken('replicas are right', reference, detail);
  }
  compareHistories(reference, node, state);
  compareIntents(reference, node, state);
  for (const name of reference.transactions.records.keys()) {
    comparePlace(reference, node, { space: 'transaction', name }, state);
  }
  for (const [requestId, { index }] of reference.firstOf) {
    if (index <= applied) compareRetry(reference, node, requestId, state);
  }
}

/**
 * Counts the keys, and their history pages, that a replica stores although its partition does not own them. They must belong to
 * the partition's newest range move, because those of earlier moves must have been deleted.
 */
function countCopies(
  reference: Reference,
  node: number,
  state: PartitionState,
): { keys: number; pages: number } {
  const copies = { keys: 0, pages: 0 };
  const stage = stageAt(reference, state.applied);
  if (stage === undefined) return copies;
  mapForEach(state.keys, (key) => {
    if (ownsAt(reference, key, state.applied)) return;
    if (!liesIn(stage.span, key))
      broken('moved keys are purged', reference, `at index ${state.applied} node ${node} still has ${key}`);
    copies.keys += 1;
    copies.pages += pagesIn(reference, state, key)?.length ?? 0;
  });
  return copies;
}

/**
 * Describes how a replica differs from the model in a record of the partition map, or in the phase of its range move; undefined
 * if it matches.
 */
function wrongPlacement(
  reference: Reference,
  { space, name }: Place,
  state: PartitionState,
): string | undefined {
  if (space === 'map') {
    const value = mapGet(state.keys, name)?.value ?? null;
    const right = stateAt(reference.map, name, state.applied)?.value ?? null;
    return !isReference(value) && sameBytes(value, right)
      ? undefined
      : `another record ${name} than was written`;
  }
  const [found, right] = [state.ownership?.transfer, stageAt(reference, state.applied)].map((stage) =>
    stage === undefined ? 'no move' : `move ${stage.move} as ${stage.phase}`,
  );
  return found === right ? undefined : `${found}, but it must be ${right}`;
}

function comparePlace(
  reference: Reference,
  node: number,
  { space, name }: Place,
  state: PartitionState,
): void {
  const { keys, locks, sequences, transactions, pasts } = reference;
  const { applied } = state;
  if (space === 'map' || space === 'move' || space === 'removed') {
    const wrong =
      space === 'removed' ? wrongFloors(reference, state) : wrongPlacement(reference, { space, name }, state);
    if (wrong === undefined) return;
    broken('replicas are right', reference, `at index ${applied} node ${node} has ${wrong}`);
  }
  if (space === 'key' && reference.stages.length > 0) {
    const isOwned = ownsAt(reference, name, applied);
    if (ownsKey(state, name) !== isOwned && stageAt(reference, applied)?.phase !== undefined) {
      const detail = `at index ${applied} node ${node} ${isOwned ? 'does not serve' : 'serves'} ${name}`;
      broken('a key has one owner', reference, detail);
    }
    if (!isOwned) return;
  }
  if (space === 'hold' || space === 'floor') {
    const wrong = space === 'hold' ? wrongHold(pasts, name, state) : wrongFloor(pasts, state);
    if (wrong === undefined) return;
    broken(
      'replicas are right',
      reference,
      `at index ${applied} node ${node} holds the ${space} ${name} ${wrong}`,
    );
  }
  if (space === 'transaction') {
    const wrong = wrongTransaction(transactions, name, state);
    if (wrong !== undefined) {
      broken('replicas are right', reference, `at index ${applied} node ${node} holds ${name} ${wrong}`);
    }
    return;
  }
  const wrong =
    space === 'key'
      ? wrongEntry(
          unlessRemoved(stateAt(keys, name, applied)),
          mapGet(state.keys, name),
          pagesIn(reference, state, name),
        )
      : space === 'lock'
        ? wrongLock(stateAt(locks, name, applied), mapGet(state.locks, name))
        : wrongSequence(stateAt(sequences.facts, name, applied), mapGet(state.sequences, name));
  if (wrong === undefined) return;
  broken('replicas are right', reference, `at index ${applied} node ${node} holds ${name} ${wrong}`);
}

/** The history pages of a key in a state, newest first; undefined if the settings use no pages. */
function pagesIn(
  { paged }: Reference,
  { past }: PartitionState,
  key: string,
): readonly HistoryPage[] | undefined {
  if (!paged) return undefined;
  const pages: HistoryPage[] = [];
  forEachPageOf(past, key, (page) => void pages.unshift(page));
  return pages;
}

/** The replica has exactly the model's holds and floor. */
function compareHistories(reference: Reference, node: number, state: PartitionState): void {
  const { applied } = state;
  const { pasts } = reference;
  const { size } = liveHolds(state);
  const right = holdsAt(pasts, applied);
  if (size !== right) {
    const detail = `node ${node} has ${size} holds at index ${applied}, but there must be ${right}`;
    broken('replicas are right', reference, detail);
  }
  for (const name of pasts.holds.keys()) comparePlace(reference, node, { space: 'hold', name }, state);
  comparePlace(reference, node, { space: 'floor', name: '' }, state);
}

/** Exactly the keys that have write intents in the model have them in the replica. */
function compareIntents(reference: Reference, node: number, state: PartitionState): void {
  const { applied } = state;
  const { prepared, intents } = reference.transactions;
  const isThere = (fact: unknown): boolean => fact !== undefined && fact !== null;
  for (const [name, map, facts] of [
    ['intents', state.transactions.intents, intents],
    ['prepared transactions', state.transactions.prepared, prepared],
  ] as const) {
    const right = [...facts.keys()].filter((key) => isThere(stateAt<unknown>(facts, key, applied))).length;
    if (map.size === right) continue;
    const detail = `node ${node} holds ${map.size} ${name} at index ${applied}, but there must be ${right}`;
    broken('replicas are right', reference, detail);
  }
}

function compareRetry(reference: Reference, node: number, requestId: string, state: PartitionState): void {
  const first = reference.firstOf.get(requestId)?.index;
  // A request that was answered with `mustRetry` has no retry record yet. It is executed later, under the same id.
  if (first === undefined || first > state.applied || first <= state.retries.forgotten) return;
  const record = findRetry(state.retries, requestId as Command['requestId']);
  const isKnown = record?.requestId === requestId;
  const wrong = isKnown
    ? wrongOutcome(reference, effectFor(reference.effects[first], requestId), record.outcome)
    : 'nothing';
  if (wrong === undefined) return;
  broken(
    'requests are remembered',
    reference,
    `at index ${state.applied} node ${node} ${isKnown ? 'remembers otherwise' : 'has forgotten'} request ${requestId}, ` +
      `which took effect at ${first}: ${wrong}`,
  );
}

/** Checks that a replica drops the retry record of a request only after at least `window` later writes. */
export function checkForgotten(
  reference: Reference,
  node: number,
  state: PartitionState,
  window: number,
): void {
  const { forgotten } = state.retries;
  const { writes } = reference.window;
  if (forgotten === 0 || (writes[state.applied] as number) - (writes[forgotten] as number) >= window) return;
  broken(
    'requests are remembered',
    reference,
    `node ${node} has forgotten all up to ${forgotten} at index ${state.applied}, within the window of ${window}`,
  );
}
