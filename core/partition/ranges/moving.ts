/** The steps of a move in the log of its source and its target. A step that does not fit the phase changes nothing, and reports the phase. */

import { compareTimestamps, ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import { emptyOrderedMap, mapGet, mapSet } from '../../collections/ordered-map.js';
import { assert } from '../../machine/assert.js';
import { logIndex } from '../../machine/units.js';
import {
  RangeCode,
  type ActivateRange,
  type BeginReceiving,
  type BeginSending,
  type CancelMove,
  type MovePhase,
  type MoveWrite,
} from '../../operations/range-command.js';
import { describeSpan } from '../../keys/key-span.js';
import { nextStamp, type Change, type Contents } from '../contents.js';
import { knowsFloor } from '../mvcc/holds.js';
import type { Moment } from '../transactions/publish.js';
import { importBatch } from './import.js';
import { phaseOf, progressOf } from './outcome.js';
import { newOwnership, type OwnedRange, type Ownership } from './ownership.js';
import { purge } from './purge.js';
import { intentsInSpan } from './span-keys.js';
import { withRemoved } from '../dead/removed.js';

export function writeMove(contents: Contents, moment: Moment, operation: MoveWrite): Change {
  const { ownership } = contents;
  const { move } = operation;
  const phase = phaseOf(contents, move);
  const isNew = move > (ownership?.transfer.move ?? 0);
  const reach = (next: Contents): Change => ({ contents: next, outcome: progressOf(next, move) });
  if (isNew && 'span' in operation) return reach(begin(contents, operation));
  if (ownership === undefined) return reach(contents);
  switch (operation.type) {
    case 'FreezeRange':
      return reach(phase === 'sending' ? { ...contents, ownership: inPhase(ownership, 'frozen') } : contents);
    case 'CedeRange':
      if (phase !== 'frozen') return reach(contents);
      if (intentsInSpan(contents, ownership.transfer.span).length > 0)
        return { contents, outcome: { ...progressOf(contents, move), code: RangeCode.busy } };
      return reach(cede(contents, ownership, moment));
    case 'ImportRange':
      return phase === 'receiving' ? importBatch(contents, ownership, moment, operation) : reach(contents);
    case 'ActivateRange':
      return reach(phase === 'receiving' ? activate(contents, ownership, moment, operation) : contents);
    case 'CancelMove': {
      const isOpen = phase === 'sending' || phase === 'frozen' || phase === 'receiving';
      return reach(isOpen ? { ...contents, ownership: inPhase(ownership, 'cancelled') } : contents);
    }
    case 'PurgeRange':
      return phase === 'ceded' || phase === 'cancelled'
        ? purge(contents, ownership, operation)
        : reach(contents);
    case 'BeginSending':
    case 'BeginReceiving':
      return reach(contents);
  }
}

const FIRST_PHASE = {
  BeginSending: 'sending',
  BeginReceiving: 'receiving',
  CancelMove: 'cancelled',
} as const;

/** Records a new move. `CancelMove` of an unknown move records it too, as cancelled, so that a delayed request cannot begin it later. */
function begin(contents: Contents, operation: BeginSending | BeginReceiving | CancelMove): Contents {
  const { move, span, type } = operation;
  const transfer = { move, span, phase: FIRST_PHASE[type], sourceIndex: logIndex(0) };
  const known =
    contents.ownership ?? newOwnership(transfer, type === 'BeginReceiving' && operation.isExclusive);
  const begun = { ...contents, ownership: { ...known, transfer, changed: emptyOrderedMap<never>() } };
  const next = type === 'BeginReceiving' ? withRemoved(begun, operation.removed) : begun;
  const floor = type === 'BeginReceiving' ? operation.floor : undefined;
  return floor === undefined || knowsFloor(contents, floor.position) ? next : { ...next, retention: floor };
}

function inPhase(ownership: Ownership, phase: MovePhase): Ownership {
  const changed = phase === 'frozen' ? ownership.changed : emptyOrderedMap<never>();
  return { ...ownership, transfer: { ...ownership.transfer, phase }, changed };
}

/** The partition's range of the key space that is moving. */
function ownedOf({ ranges, isExclusive, transfer }: Ownership): OwnedRange {
  const { keySpace } = transfer.span;
  const never = {
    move: 0,
    activatedIndex: logIndex(0),
    activatedAt: ZERO_TIMESTAMP,
    cededAt: ZERO_TIMESTAMP,
  };
  return mapGet(ranges, keySpace) ?? { keySpace, start: '', end: '', isEmpty: isExclusive, ...never };
}

function withOwned(ownership: Ownership, phase: MovePhase, range: OwnedRange): Ownership {
  const ranges = mapSet(ownership.ranges, range.keySpace, { ...range, move: ownership.transfer.move });
  return { ...inPhase(ownership, phase), ranges };
}

function cede(contents: Contents, ownership: Ownership, { command }: Moment): Contents {
  const { span } = ownership.transfer;
  const owned = ownedOf(ownership);
  assert(
    !owned.isEmpty && span.end === owned.end && span.start >= owned.start,
    () => `${describeSpan(span)} is to be ceded, but is not the upper end of ${describeSpan(owned)}`,
  );
  const cededAt = nextStamp(contents, command.stampedAt);
  const left = span.start === owned.start ? { isEmpty: true } : { end: span.start };
  const next = withOwned(ownership, 'ceded', { ...owned, ...left, cededAt });
  return { ...contents, ownership: next, lastModified: cededAt };
}

function activate(
  contents: Contents,
  ownership: Ownership,
  { index, command, window }: Moment,
  { at }: ActivateRange,
): Contents {
  const { span } = ownership.transfer;
  const owned = ownedOf(ownership);
  assert(
    owned.isEmpty || (owned.end !== '' && owned.end === span.start),
    () => `${describeSpan(span)} is to be activated, but does not follow ${describeSpan(owned)}`,
  );
  const lastModified = compareTimestamps(at, contents.lastModified) > 0 ? at : contents.lastModified;
  const activatedAt = nextStamp({ ...contents, lastModified }, command.stampedAt);
  const bounds = { start: owned.isEmpty ? span.start : owned.start, end: span.end, isEmpty: false };
  const next = withOwned(ownership, 'active', { ...owned, ...bounds, activatedIndex: index, activatedAt });
  return {
    ...contents,
    ownership: { ...next, adoptedUntil: logIndex(index + window) },
    lastModified: activatedAt,
  };
}
