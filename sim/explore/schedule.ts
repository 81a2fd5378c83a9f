/**
 * A schedule is a path through a model as text, with one step on each line. It can be saved and followed again.
 *
 * A step is named by its description. So a schedule survives changes of the code that keep its steps, and otherwise shows the
 * first step that no longer fits.
 */

import type { StateModel } from './model.js';
import { parseJsonFile } from '../../core/data/json-file.js';

export const SCHEDULE_FORMAT = 1;

/** A counterexample in a file; one JSON value. */
export interface Schedule {
  readonly wavetank: 'schedule';
  readonly format: number;
  /** The name of the model. The next field has its settings. */
  readonly model: string;
  readonly settings: Readonly<Record<string, unknown>>;
  /** The violation at the end, in one line. */
  readonly about: string;
  readonly steps: readonly string[];
}

/** Reads a schedule from its text. @throws Error that says what is wrong. */
export function parseSchedule(text: string): Schedule {
  const value = parseJsonFile(text) as Partial<Schedule> | null;
  if (value?.wavetank !== 'schedule') throw new Error('it does not say {"wavetank":"schedule", …}');
  if (value.format !== SCHEDULE_FORMAT) {
    throw new Error(
      `it has format ${String(value.format)}; this version reads format ${String(SCHEDULE_FORMAT)}`,
    );
  }
  const { model, settings, steps } = value;
  const isSchedule =
    typeof model === 'string' &&
    typeof settings === 'object' &&
    Array.isArray(steps) &&
    steps.every((step) => typeof step === 'string');
  if (!isSchedule) throw new Error('its model, settings or steps are missing');
  return value as Schedule;
}

/** The result of following a schedule. */
export interface Followed<State, Action> {
  /** The state before every step, and the last one. */
  readonly states: readonly State[];
  readonly actions: readonly Action[];
  /** The first step that cannot be taken, and what can happen there instead; undefined when all were taken. */
  readonly stuck: { readonly step: string; readonly possible: readonly string[] } | undefined;
}

/** Takes the steps one by one, from the model's first initial state. */
export function follow<State, Action>(
  model: StateModel<State, Action>,
  steps: readonly string[],
): Followed<State, Action> {
  const states: State[] = model.initial.slice(0, 1);
  const actions: Action[] = [];
  for (const step of steps) {
    const state = states.at(-1) as State;
    const enabled = model.actions(state);
    const action = enabled.find((candidate) => model.describe(candidate) === step);
    const next = action === undefined ? undefined : model.next(state, action);
    if (action === undefined || next === undefined) {
      return { states, actions, stuck: { step, possible: enabled.map((one) => model.describe(one)) } };
    }
    states.push(next);
    actions.push(action);
  }
  return { states, actions, stuck: undefined };
}
