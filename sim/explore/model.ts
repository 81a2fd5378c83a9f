/**
 * A model describes all that a system can do, for the explorer.
 *
 * States are immutable, and `next` is pure. A model is finite, or `withinBound` makes it so.
 */

import type { Finding } from '../system/findings/finding.js';
import type { Fingerprint } from './fingerprint.js';

/**
 * A finite state machine for `explore`. States are immutable, and actions are plain data.
 *
 * @typeParam State an immutable value.
 * @typeParam Action one of the things that can happen in a state; plain data.
 */
export interface StateModel<State, Action> {
  readonly initial: readonly State[];
  /** The actions that are possible in this state, in an order that depends on nothing but the state. */
  actions(state: State): readonly Action[];
  /** The state after the action. Undefined if the action is not possible here, or changes nothing that matters. */
  next(state: State, action: Action): State | undefined;
  /**
   * Folds the state into an empty fingerprint. Two states may have the same one only if all that can follow is the
   * same: equal states, or (symmetry) states that a permutation of names makes equal.
   */
  fingerprint(state: State, into: Fingerprint): void;
  readonly properties: readonly Property<State>[];
  /** States outside the bound are checked, but nothing that follows them is looked at. Absent: there is no bound. */
  withinBound?(state: State): boolean;
  /** The action in a few words. Different actions of one state must have different texts, because schedules name actions by them. */
  describe(action: Action): string;
  /** Called when an exploration ends. If anything is untested, the verdict is not `holds`. */
  checks?(): Checks;
}

/** The properties of a system that an exploration has checked, and those that it has not. @opaque */
export interface Checks {
  /** The names of the `always` properties, and of what the clients' judge checks if it judged a history. */
  readonly checked: readonly string[];
  /** The clients' judge, with the number of distinct histories with answers that it judged; null without one. */
  readonly judge: { readonly name: string; readonly histories: number } | null;
  readonly notChecked: readonly { readonly name: string; readonly why: string }[];
  /** Describes each check of the definition that nothing calls. */
  readonly uncalled?: readonly string[];
  /** What keeps the verdict from being `holds`, such as a check that was left out. */
  readonly untested: readonly Finding[];
  /** The keys of the system's `accept` that have excused something. */
  readonly accepted: readonly string[];
  readonly warnings: readonly string[];
  /** The remedy if nothing was checked, or the clients' judge has decided too little; otherwise null. */
  readonly remedy: string | null;
}

/** A property of states that the explorer checks. */
export type Property<State> = Always<State> | Sometimes<State> | Eventually<State>;

/** A violation: the broken property, and what is wrong. */
export interface Breach {
  readonly property: string;
  readonly detail: string;
  /** The file and the line of an exception, as `accept` may name them. */
  readonly place?: string;
}

/** A property that must hold in every state. */
export interface Always<State> {
  readonly type: 'Always';
  readonly name: string;
  /** Returns the violation in a state; undefined if the property holds. The violation may have a more specific name than `name`. */
  readonly breach: (state: State) => Breach | undefined;
}

/** A property that must hold in some reachable state. It checks that the exploration reached the situation of interest. */
export interface Sometimes<State> {
  readonly type: 'Sometimes';
  readonly name: string;
  /** The state may lie beyond the bound. Reaching it is reported, but missing it is not a failure. */
  readonly optional?: boolean;
  readonly holds: (state: State) => boolean;
}

/**
 * A property that must hold in some state of every maximal path. A path breaks it by ending without it having held. With the
 * order `depth`, a cycle on which it never held breaks it too; breadth-first search finds no cycles. No fairness is assumed, so a
 * model in which a message may circulate for ever breaks it. A state at the bound counts as an end. A reported path is always a
 * real path of the model.
 */
export interface Eventually<State> {
  readonly type: 'Eventually';
  readonly name: string;
  readonly holds: (state: State) => boolean;
}

export function alwaysHolds<State>(name: string, holds: (state: State) => boolean): Always<State> {
  return {
    type: 'Always',
    name,
    breach: (state) => (holds(state) ? undefined : { property: name, detail: 'it does not hold here' }),
  };
}

export function sometimesHolds<State>(name: string, holds: (state: State) => boolean): Sometimes<State> {
  return { type: 'Sometimes', name, holds };
}
