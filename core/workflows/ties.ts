/** The messages between parents and children. Each `StartChild` gets one `ChildEnded`, unless its parent is gone. */

import { dataCodec } from '../data/codec.js';
import type { Notice } from '../entities/workflow-host.js';
import type { Result } from '../machine/target.js';
import { nameOfRun, type Parent, type Run } from './run-state.js';

export type ToChild =
  | {
      readonly type: 'StartChild';
      readonly input: unknown;
      readonly parent: Parent;
      /** The source of the idempotency keys of the child's effects (`Run.origin`). */
      readonly origin?: string;
      /** The child has run before. If it is removed by now, no new run begins, because that would take its steps twice. */
      readonly isAskedAgain?: true;
    }
  /** The parent's step is cancelled. */
  | {
      readonly type: 'CancelChild';
      readonly parent: Parent;
      readonly again?: true;
      /** The cancellation comes from a race, so the child aborts its calls. */
      readonly hasLost?: true;
      /** The key of the run where the cancellation began, unless that is the parent. */
      readonly begunBy?: string;
    }
  /** The parent is terminated or erased. */
  | { readonly type: 'ParentGone'; readonly parent: Parent };

/** See `cycles.ts`. */
export type CycleMessage =
  | {
      readonly type: 'FindCycle';
      /** The key of the run that searches, and a name of this search. */
      readonly from: string;
      readonly search: string;
      /** How many runs the search has passed, and the key of the last. */
      readonly length: number;
      readonly child: string;
    }
  | { readonly type: 'CheckCycle'; readonly error?: string };

export interface ChildEnded {
  readonly type: 'ChildEnded';
  readonly run: string;
  readonly step: string;
  readonly result: Result<unknown>;
  /**
   * True if this answers a `CancelChild` from a parent that the child does not know (any more). The child's real result was sent
   * before, unless it is lost.
   */
  readonly isEcho?: true;
}

/** The failed result for a child run that gave no output. @param fate the rest of a sentence that begins with "the child". */
export function lostChild(fate: string): Result<never> {
  return { ok: false, error: `the child ${fate}`, isOutcomeUnknown: true };
}

export const SHARED_CHILD: Result<never> = lostChild('goes on, because another parent waits for it');
export const INDEPENDENT_CHILD: Result<never> = lostChild('goes on, because no parent has started it');

export function noticesOfEnd(parents: readonly Parent[], result: Result<unknown>): readonly Notice[] {
  return parents.map(({ key, ...about }) => ({
    to: key,
    message: { type: 'ChildEnded', ...about, result } satisfies ChildEnded,
  }));
}

export function noticesToChildren(key: string, run: Run): readonly Notice[] {
  return Object.entries(run.children ?? {}).map(([step, to]) => ({
    to,
    message: { type: 'ParentGone', parent: { key, run: nameOfRun(run), step } } satisfies ToChild,
  }));
}

/** The notices to the parents and children of a run when it is erased. */
export function noticesOfErasure(key: string, run: Run): readonly Notice[] {
  return [...noticesOfEnd(run.parents ?? [], lostChild('is erased')), ...noticesToChildren(key, run)];
}

/** Whether another run depends on this message of an outbox, also when its sender is erased. */
export function isNotice(message: Uint8Array): boolean {
  const decoded = dataCodec<{ readonly type?: unknown } | null | undefined>().decode(message);
  const type = decoded.ok ? decoded.value?.type : undefined;
  return type === 'ChildEnded' || type === 'CancelChild' || type === 'ParentGone';
}
