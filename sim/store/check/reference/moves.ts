/**
 * The model of the steps of a range move in a partition.
 *
 * The model does not read the data in the imports. At the activation, the target gets the keys from the model of the source, as
 * they were when it ceded them. So whatever the copy loses or changes shows as a difference between a replica and the model.
 */

import { compareTimestamps } from '../../../../core/clock/hybrid-clock.js';
import { describeSpan } from '../../../../core/keys/key-span.js';
import type { ActivateRange, MovePhase, MoveWrite } from '../../../../core/operations/range-command.js';
import { PropertyBroken } from '../../../world/state.js';
import { raiseFloors } from './dead.js';
import { writeFloor } from './holds.js';
import { trimKeys, type Keys } from './keys.js';
import { mostLeft } from './lease-clock.js';
import { liesIn, type Handover, type MoveStage } from './ownership.js';
import type { Reference } from './state.js';
import { latest, put, stateAt } from './timeline.js';
import { intentOf, type Course } from './transaction-facts.js';

const FIRST_PHASE = {
  BeginSending: 'sending',
  BeginReceiving: 'receiving',
  CancelMove: 'cancelled',
} as const;

/**
 * Executes one step of a range move. A step that does not fit the move's current phase changes nothing. Returns the keys that
 * have arrived or left.
 */
export function writeMove(reference: Reference, course: Course, operation: MoveWrite): readonly string[] {
  const { stages, receiving } = reference;
  const { index } = course;
  const { move } = operation;
  const stage = stages.at(-1);
  if ('span' in operation && move > (stage?.move ?? 0)) {
    stages.push({ index, move, span: operation.span, phase: FIRST_PHASE[operation.type] });
    if (operation.type === 'BeginReceiving' && operation.floor !== undefined)
      writeFloor(reference.pasts, course, operation.floor);
    if (operation.type === 'BeginReceiving' && operation.removed !== undefined) {
      raiseFloors(reference, index, operation.removed);
      course.comeTo(operation.removed.until);
    }
    receiving.sourceIndex = 0;
    receiving.trims.length = 0;
    return [];
  }
  if (stage?.move !== move) return [];
  const { phase } = stage;
  const enter = (next: MovePhase): void => void stages.push({ ...stage, index, phase: next });
  if (operation.type === 'FreezeRange' && phase === 'sending') enter('frozen');
  else if (operation.type === 'CancelMove' && ['sending', 'frozen', 'receiving'].includes(phase))
    enter('cancelled');
  else if (operation.type === 'ImportRange' && phase === 'receiving') {
    if (operation.sourceIndex < receiving.sourceIndex) return [];
    receiving.sourceIndex = operation.sourceIndex;
    for (const { stored } of operation.keys) {
      const earlier = receiving.imports.get(stored.key) ?? [];
      receiving.imports.set(stored.key, [...earlier, { index, expiresMs: stored.entry.expiresMs }]);
    }
  } else if (operation.type === 'CedeRange' && phase === 'frozen' && !hasIntents(reference, stage, index)) {
    enter('ceded');
    reference.moves.push({ ...stage.span, type: 'left', move, index, at: course.stamp() });
    return [...reference.keys.keys()].filter((key) => liesIn(stage.span, key));
  } else if (operation.type === 'ActivateRange' && phase === 'receiving') {
    enter('active');
    return activate(reference, course, stage, operation);
  }
  return [];
}

function hasIntents(reference: Reference, { span }: MoveStage, index: number): boolean {
  return [...reference.transactions.intents.keys()].some(
    (key) => liesIn(span, key) && intentOf(reference, key, index) !== undefined,
  );
}

function activate(
  reference: Reference,
  course: Course,
  { span, move }: MoveStage,
  { at }: ActivateRange,
): readonly string[] {
  const { group, cluster, receiving } = reference;
  const { index } = course;
  const what = `group ${group}: at index ${index} it activates ${describeSpan(span)}`;
  const isCeded = (one: Handover): boolean => one.type === 'left' && one.move === move;
  const source = cluster.references.find((other) => other?.moves.some(isCeded));
  const ceded = source?.moves.find(isCeded);
  if (source === undefined || ceded === undefined || describeSpan(ceded) !== describeSpan(span))
    throw new PropertyBroken('a key has one owner', `${what}, which no partition has ceded`);
  if (compareTimestamps(at, ceded.at) < 0)
    throw new PropertyBroken('time does not go back', `${what} at a time before its source ceded it`);
  course.comeTo(at);
  reference.moves.push({ ...span, type: 'arrived', move, index, at: course.stamp() });
  const arrived: Keys = new Map();
  for (const key of source.keys.keys()) {
    const fact = liesIn(span, key) ? stateAt(source.keys, key, ceded.index) : undefined;
    if (fact === undefined) continue;
    if (fact.isRemoved && fact.revision >= course.floors.firstRevision)
      throw new PropertyBroken(
        'revisions never repeat',
        `${what} without a floor above the removed key ${key}`,
      );
    const last = fact.expiresMs === 0 ? undefined : receiving.imports.get(key)?.at(-1);
    const life = { armedAt: last?.index ?? 0, expiresMs: last?.expiresMs ?? fact.expiresMs };
    const mostMs = mostLeft(source.ticks, fact, source.stages.find((one) => one.move === move)?.index ?? 0);
    if (last !== undefined && last.expiresMs > mostMs)
      throw new PropertyBroken(
        'a lease does not begin again',
        `${what}: the key ${key} has ${last.expiresMs} ms to live, but had at most ${mostMs} ms left`,
      );
    if (last !== undefined) receiving.carried.push({ key, source: source.group, had: fact, has: life });
    put(arrived, key, index, { ...fact, ...life, givenAt: undefined, wasMoved: true });
  }
  for (const { trim, floor } of receiving.trims) trimKeys(arrived, { ...course, floor }, trim);
  for (const key of arrived.keys()) {
    const fact = latest(arrived, key);
    if (fact !== undefined) put(reference.keys, key, index, fact);
  }
  return [...arrived.keys()];
}
