/** What `wavetank explore` is asked to explore. */

import type { Breach, StateModel } from '../../../sim/explore/model.js';
import type { AcceptFlag } from './accept-option.js';

export interface ExploreFlags extends AcceptFlag {
  readonly system?: string;
  readonly variant?: string;
  readonly seed: number;
  readonly model: 'raft' | 'two-phase-commit' | 'node' | 'transactions';
  readonly nodes?: number;
  readonly order: 'breadth' | 'depth';
  readonly maxStates: number;
  readonly maxDepth?: number;
  readonly timeouts?: number;
  readonly heartbeats?: number;
  readonly lapses?: number;
  readonly crashes?: number;
  readonly requests?: number;
  readonly clients?: number;
  readonly reads?: number;
  readonly snapshots?: number;
  readonly losses?: number;
  readonly duplicates?: number;
  readonly messages?: number;
  readonly overflow?: 'cut' | 'lose';
  readonly maxTerm?: number;
  readonly disk?: 'instant' | 'slow';
  readonly singleEntries?: boolean;
  readonly outcomesOnly?: boolean;
  readonly symmetry?: boolean;
  readonly reduction: boolean;
  readonly trace?: string;
  readonly replay?: string;
  readonly json?: boolean;
}

/** A model with its parameters, so that a schedule can name it. */
export interface Subject {
  readonly name: string;
  readonly settings: Readonly<Record<string, unknown>>;
  /** Calls a generic function with the model, whose types are hidden here. */
  readonly use: <Result>(body: <State, Action>(model: StateModel<State, Action>) => Result) => Result;
  /** The file contents for a counterexample, if it is not written as a schedule. */
  readonly traceText?: (actions: readonly unknown[], breach: Breach, file: string) => string;
}

export function describeBreach({ property, detail }: Breach): string {
  return `${property}: ${detail}`;
}
