/**
 * Calls the user's checks in one run, for every form of system. A form says what a check sees (`View`), and when it is due. The
 * runner gives each result its meaning and each failure its name, shows each call to the inspector, and counts.
 *
 * What must hold:
 * - Only `true` passes. A check that throws, waits, or returns anything but a boolean or a text has failed.
 * - Each due check is called, also after another has failed. Otherwise an accepted failure would hide the next one.
 * - A check is reported as checked only if this runner has called it.
 */

import { assert } from '../../core/machine/assert.js';
import { callAuthored, inWords } from '../world/authored.js';
import { PropertyBroken } from '../world/state.js';
import { firstUnaccepted } from './accept.js';
import type { Check, CheckKind } from './checks.js';
import type { CheckSite } from './inspector.js';
import type { ToolContext } from './run-listener.js';

/** What a form shows to its checks at one moment. */
export interface View extends Pick<CheckSite, 'parameters' | 'hasPremises'> {
  /** The arguments of one call. A check may sort or otherwise change them, so no other check may get the same mutable value. */
  given(check: Check): readonly unknown[];
  /** The arguments as plain data for the inspector, if they have functions or traps. */
  inspected?(check: Check): readonly unknown[];
  /** The checks have seen this state before, so their calls are not counted again. */
  readonly isRepeat?: boolean;
}

/** A check that does not hold, or that has a mistake. */
export class CheckBroken extends PropertyBroken {}

/** True if a check holds. Otherwise false, or the check's own text. */
export type CheckResult = boolean | string;

/** A check that does not hold, and its text if it has given one. */
export interface Unmet {
  readonly name: string;
  readonly words: string | undefined;
}

export class CheckRunner {
  readonly #calls: Readonly<Record<CheckKind, Map<string, number>>> = {
    always: new Map(),
    eventually: new Map(),
    sometimes: new Map(),
    atEnd: new Map(),
  };
  readonly #reached = new Set<string>();

  /** Tools that only want the results, such as the explorer and the shrinker, give no context. */
  constructor(readonly context: Partial<Pick<ToolContext, 'accept' | 'inspector' | 'reach'>> = {}) {}

  /** @throws CheckBroken when the check throws, or returns something that is no result. */
  call(check: Check, view: View): CheckResult {
    const { kind, name, holds, title = `the property "${name}"`, what = `the property "${name}"` } = check;
    const given = view.given(check);
    this.context.inspector?.see(
      { name: title, property: name, parameters: view.parameters, hasPremises: view.hasPremises === true },
      holds,
      view.inspected?.(check) ?? given,
    );
    if (view.isRepeat !== true) this.#count(check);
    let result: unknown;
    try {
      result = callAuthored(what, () => holds(...(given as never[])), name);
    } catch (error) {
      throw error instanceof PropertyBroken
        ? new CheckBroken(error.property, error.message, error.place)
        : error;
    }
    if (typeof result === 'boolean' || typeof result === 'string') return result;
    // `?.` and `&&` give undefined, null and 0. In a goal, they can hide no failure.
    if (kind === 'sometimes' && !result) return false;
    throw new CheckBroken(
      name,
      `${what} returns ${inWords(result)}, but must return true, false, or a text that says what is wrong`,
    );
  }

  /** As `call`, for a state that may still be incomplete. A mistake counts as false, with its message. */
  callLeniently(check: Check, view: View): CheckResult {
    try {
      return this.call(check, view);
    } catch (error) {
      if (error instanceof CheckBroken) return error.message;
      throw error;
    }
  }

  /**
   * @param describe makes the failure of a check that does not hold.
   * @throws PropertyBroken unless all checks hold.
   */
  demand(
    checks: readonly Check[],
    view: View,
    describe: (check: Check, result: false | string) => PropertyBroken = brokenCheck,
  ): void {
    const broken: { readonly check: Check; readonly result: false | string | CheckBroken }[] = [];
    for (const check of checks) {
      assert(check.kind !== 'sometimes', () => `the goal "${check.name}" is demanded, but can fail no run`);
      try {
        const result = this.call(check, view);
        if (result !== true) broken.push({ check, result });
      } catch (error) {
        if (!(error instanceof CheckBroken)) throw error;
        broken.push({ check, result: error });
      }
    }
    const first = firstUnaccepted(this.context.accept, broken, ({ check }) => ({
      property: check.name,
      detail: '',
    }));
    if (first === undefined) return;
    throw first.result instanceof CheckBroken ? first.result : describe(first.check, first.result);
  }

  /** Calls the goals that this run has not reached yet. Returns whether it has now reached all. @throws CheckBroken as `call` does. */
  pursue(goals: readonly Check[], view: View): boolean {
    for (const goal of goals) {
      if (this.hasReached(goal) || this.call(goal, view) !== true) continue;
      this.#reached.add(goal.name);
      this.context.reach?.(goal.name);
    }
    return goals.every((goal) => this.hasReached(goal));
  }

  hasReached({ name }: Check): boolean {
    return this.#reached.has(name);
  }

  /**
   * For `Report.judged`: how many states each name has judged. Goals have no count.
   *
   * @param hasInput false for a check that was called, but had nothing to look at.
   */
  judged<Own extends Check>(
    checks: readonly Own[],
    hasInput?: (check: Own) => boolean,
  ): Readonly<Record<string, number>> {
    const counts = new Map<string, number>();
    for (const check of checks.filter(({ kind }) => kind !== 'sometimes')) {
      const calls = hasInput?.(check) === false ? 0 : (this.#calls[check.kind].get(check.name) ?? 0);
      // If several checks share a name, one that has run must not stand for one that has not.
      counts.set(check.name, Math.min(calls, counts.get(check.name) ?? Infinity));
    }
    return Object.fromEntries(counts);
  }

  /** For `Report.checked`: whether each name has judged anything. */
  checked<Own extends Check>(
    checks: readonly Own[],
    hasInput?: (check: Own) => boolean,
  ): Readonly<Record<string, boolean>> {
    return Object.fromEntries(
      Object.entries(this.judged(checks, hasInput)).map(([name, calls]) => [name, calls > 0]),
    );
  }

  #count({ kind, name }: Check): void {
    // A condition on the end of a run judges one end, however often the run has asked it.
    this.#calls[kind].set(name, kind === 'always' ? (this.#calls[kind].get(name) ?? 0) + 1 : 1);
  }
}

export function brokenCheck({ name, what = 'the property' }: Check, result: false | string): CheckBroken {
  return new CheckBroken(name, result === false ? `${what} does not hold` : result);
}

/** The checks whose result is not true. */
export function unmetAmong<Own extends Check>(
  checks: readonly Own[],
  resultOf: (check: Own) => CheckResult,
): readonly Unmet[] {
  return checks.flatMap((check) => {
    const result = resultOf(check);
    return result === true ? [] : { name: check.name, words: result === false ? undefined : result };
  });
}
