/**
 * The search for a legal order of one key's operations (Wing and Gong 1993, as improved by Lowe 2017 and Porcupine).
 *
 * It is depth first and iterative, so that a long history cannot overflow the stack. These rules prune it:
 *
 * 1. Only an operation invoked before the first unplaced answer may come next.
 * 2. A read-only operation that fits is placed at once. No order that places it later can do better.
 * 3. Answered operations are tried first. Unanswered ones are used only when nothing else gets further.
 * 4. An unanswered operation that would change nothing is not used. Of interchangeable ones, the earliest goes first.
 * 5. No configuration is visited twice (memo.ts).
 * 6. A branch ends as soon as a pending answer can never become legal.
 * 7. An unanswered operation does not follow another one whose effect it would erase: alone it has the same effect.
 *
 * The same operations and budget give the same steps on every computer, because the budget counts calls of the model, not time.
 *
 * `valid` rests on an order that has each answered operation once and respects real time. `invalid` rests on the search having undone all
 * its choices. Both are asserted, because neither depends on the model. A model whose hints are wrong cannot be noticed here.
 */
import { assert } from '../../../core/machine/assert.js';
import { isCall, listHead, operationAt } from './event-list.js';
import type { Operation } from './history.js';
import { visitFirst } from './memo.js';
import type { Model } from './model.js';
import { hasBit, idOfState, keepIfBest, place, startSearch, stepBack, type Search } from './search-state.js';
import type { Subhistory } from './subhistory.js';
import { at, mix } from './word-table.js';

export interface SearchOutcome<I, O> {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** If valid, a legal order of all answered operations. Otherwise the legal prefix with the most answered operations. */
  readonly order: readonly Operation<I, O>[];
  readonly steps: number;
}

export function search<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  history: Subhistory<I, O>,
  maxSteps: number,
): SearchOutcome<I, O> {
  const run = startSearch(model, history);
  for (;;) {
    const isAlive = placeReads(run);
    if (run.answeredPlaced === history.answered.length) return outcome(run, 'valid');
    if (isAlive && rememberVisit(run)) {
      run.cursor = at(run.events.next, listHead);
      run.isAtUnused = false;
    } else if (!stepBack(run)) {
      return outcome(run, 'invalid');
    }
    while (!placeNext(run)) {
      if (!stepBack(run)) return outcome(run, 'invalid');
      if (run.steps > maxSteps) return outcome(run, 'unknown');
    }
    if (run.steps > maxSteps) return outcome(run, 'unknown');
  }
}

/**
 * Appends to the order every pending read that is legal in the current state, without trying alternatives. That is safe: a read
 * changes nothing and no unplaced operation precedes it in time, so any legal order stays legal with the read moved here. Returns
 * false if some pending answer can never be legal again.
 */
function placeReads<S extends NonNullable<unknown>, I, O>(run: Search<S, I, O>): boolean {
  const { model, history, events } = run;
  const state = run.states[run.stateId] as S;
  for (let event = at(events.next, listHead); isCall(event); event = at(events.next, event)) {
    const index = operationAt(event);
    const { input, output } = history.answered[index] as Operation<I, O>;
    if (model.impossibleFrom !== undefined) {
      run.steps++;
      if (model.impossibleFrom(state, input, output as O)) return false;
    }
    if (at(history.isReadOnly, index) === 0) continue;
    run.steps++;
    const next = model.step(state, input, output);
    if (next === undefined) continue;
    if (next === state || idOfState(run, next) === run.stateId) place(run, index, run.stateId, true);
    else run.readsNarrow = true;
  }
  return true;
}

/** Places the next operation after the cursor that is legal here; false when there is none left. */
function placeNext<S extends NonNullable<unknown>, I, O>(run: Search<S, I, O>): boolean {
  const { model, history, events } = run;
  const state = run.states[run.stateId] as S;
  if (!run.isAtUnused) {
    for (let event = run.cursor; isCall(event); event = at(events.next, event)) {
      const index = operationAt(event);
      if (at(history.isReadOnly, index) === 1 && !run.readsNarrow) continue;
      const { input, output } = history.answered[index] as Operation<I, O>;
      run.steps++;
      const next = model.step(state, input, output);
      if (next === undefined) continue;
      place(run, index, idOfState(run, next), false);
      return true;
    }
    run.isAtUnused = true;
    run.cursor = at(run.unused.next, listHead);
  }
  return run.cursor !== listHead && useUnanswered(run);
}

function useUnanswered<S extends NonNullable<unknown>, I, O>(run: Search<S, I, O>): boolean {
  const { history } = run;
  const firstAnswer = timeOfFirstAnswer(run);
  const followsUnanswered = run.depth > 0 && at(run.choices, run.depth - 1) >= history.answered.length;
  for (let slot = run.cursor; slot !== listHead; slot = at(run.unused.next, slot)) {
    const index = slot - 1;
    const { invokedAt } = history.unanswered[index] as Operation<I, O>;
    if (invokedAt > firstAnswer) return false;
    const elder = at(history.elderTwin, index);
    if (elder !== -1 && !hasBit(run.used, elder)) continue;
    run.steps++;
    const nextId = afterUnanswered(run, run.stateId, index);
    if (nextId === ILLEGAL || nextId === run.stateId) continue;
    if (followsUnanswered && nextId === afterUnanswered(run, at(run.stateBefore, run.depth - 1), index))
      continue;
    place(run, history.answered.length + index, nextId, false);
    return true;
  }
  return false;
}

const ILLEGAL = -1;
/** The maximum number of cached transitions. A full cache is cleared. */
const MAX_TRANSITIONS = 1 << 18;

/** The id of the state after an unanswered operation. */
function afterUnanswered<S extends NonNullable<unknown>, I, O>(
  run: Search<S, I, O>,
  stateId: number,
  index: number,
): number {
  const { model, history, transitions } = run;
  const key = stateId * history.unanswered.length + index;
  let nextId = transitions.get(key);
  if (nextId !== undefined) return nextId;
  const state = run.states[stateId] as S;
  const next = model.step(
    state,
    (history.unanswered[index] as Operation<I, O>).input,
    history.impliedOutputs[index],
  );
  nextId = next === undefined ? ILLEGAL : next === state ? stateId : idOfState(run, next);
  if (transitions.size >= MAX_TRANSITIONS) transitions.clear();
  transitions.set(key, nextId);
  return nextId;
}

function timeOfFirstAnswer<S extends NonNullable<unknown>, I, O>(run: Search<S, I, O>): number {
  let event = at(run.events.next, listHead);
  while (isCall(event)) event = at(run.events.next, event);
  return run.history.answered[operationAt(event)]?.answeredAt ?? Infinity;
}

/**
 * Records the search's position in the memo, and returns false if an earlier visit makes it pointless. The placed operations are
 * all those before the first unplaced one, and a few beyond it. Only that last part of the bitset is stored, so an entry's size
 * depends on the concurrency and not on the length of the history.
 */
function rememberVisit<S extends NonNullable<unknown>, I, O>(run: Search<S, I, O>): boolean {
  const { visit } = run;
  const firstUnplaced = operationAt(at(run.events.next, listHead));
  visit.words[0] = run.stateId;
  visit.words[1] = firstUnplaced;
  let length = 2;
  if (run.highestPlaced > firstUnplaced) {
    const lastWord = run.highestPlaced >>> 5;
    for (let word = firstUnplaced >>> 5; word <= lastWord; word++)
      visit.words[length++] = at(run.placed, word);
  }
  visit.length = length;
  visit.hash = mix(run.placedHash ^ Math.imul(run.stateId + 1, 0x9e3779b1));
  let usedLength = 1;
  const lastUsedWord = run.highestUsed >> 5;
  for (let word = 0; word <= lastUsedWord; word++) visit.used[usedLength++] = at(run.used, word);
  visit.usedLength = usedLength;
  visit.usedHash = run.usedHash;
  return visitFirst(run.memo, visit, run.history.unanswered.length > 0);
}

function outcome<S extends NonNullable<unknown>, I, O>(
  run: Search<S, I, O>,
  verdict: SearchOutcome<I, O>['verdict'],
): SearchOutcome<I, O> {
  keepIfBest(run);
  const { answered, unanswered } = run.history;
  const order = Array.from(run.best.subarray(0, run.bestDepth), (choice) =>
    choice < answered.length ? answered[choice] : unanswered[choice - answered.length],
  ) as Operation<I, O>[];
  if (verdict === 'valid') assertComplete(order, answered.length);
  // A leftover in one of these sets would have made the search skip orders that it had not tried.
  if (verdict === 'invalid')
    assert(
      run.depth === 0 && [run.placed, run.used].every((bits) => bits.every((word) => word === 0)),
      () => 'the search finds no order, but has not undone all its choices',
    );
  return { verdict, order, steps: run.steps };
}

/** Asserts that the order respects real time, and has each of the answered operations once. */
export function assertComplete<I, O>(order: readonly Operation<I, O>[], answered: number): void {
  let latest: Operation<I, O> | undefined;
  let placed = 0;
  for (const operation of order) {
    const { id, invokedAt, answeredAt } = operation;
    assert(
      answeredAt === undefined || latest === undefined || latest.invokedAt <= answeredAt,
      () => `operation ${id} is ordered after operation ${latest?.id}, but was answered before that began`,
    );
    if (latest === undefined || invokedAt > latest.invokedAt) latest = operation;
    if (answeredAt !== undefined) placed += 1;
  }
  assert(
    placed === answered && new Set(order).size === order.length,
    () => `the order does not have each of the ${answered} answered operations once`,
  );
}
