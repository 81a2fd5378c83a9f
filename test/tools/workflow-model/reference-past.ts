/** The reference for `resume`: the fixed code gets all that has happened to a run, but not the failures of children that it asks again. */

import type { Part } from './cases.js';
import { cancelCode, endStep, isLastStep, startCode, type Cause, type Code } from './reference-code.js';

export interface Ended {
  readonly id: number;
  readonly value: unknown;
  /** The step has ended only because it was stopped. Code that has not stopped it begins it again. */
  readonly isCutShort?: boolean | undefined;
  /** A child gave no output. `isAbandoned` if the error of another branch has cancelled it. */
  readonly hasFailed?: boolean;
  readonly isAbandoned?: boolean;
}

export type Happening =
  | ({ readonly type: 'ended' } & Ended)
  | {
      readonly type: 'begun';
      readonly id: number;
      readonly signal: unknown;
      readonly position: string;
      readonly seesOtherTime: boolean;
    }
  /** The run has given the step up for good. */
  | { readonly type: 'left'; readonly id: number }
  | { readonly type: 'cancelled'; readonly cause: Cause };

interface Past {
  readonly body: Part;
  past: Happening[];
}

export function giveEnd(code: Code, { id, value, isCutShort, hasFailed, isAbandoned }: Ended): void {
  const step = code.open.get(id);
  if (isCutShort && step !== undefined && step.stoppedBy === undefined) {
    step.isBegun = false;
    code.open.delete(id);
    code.open.set(id, step);
    return;
  }
  endStep(code, id, value, hasFailed);
  if (isAbandoned) code.failedChildren.delete(id);
}

/** Undefined if the run has taken a step that the fixed code does not take. */
export function fixedCode({ body, past }: Past): Code | undefined {
  const code = startCode(body, true);
  return past.every((happening) => fits(code, happening)) ? code : undefined;
}

function fits(code: Code, happening: Happening): boolean {
  switch (happening.type) {
    case 'begun': {
      const { id, signal, position, seesOtherTime } = happening;
      const step = code.open.get(id);
      if (step === undefined || step.signal !== signal || step.position !== position) return false;
      step.isBegun = true;
      return !seesOtherTime;
    }
    case 'left':
      return !code.open.has(happening.id);
    case 'ended':
      giveEnd(code, happening);
      return true;
    case 'cancelled':
      cancelCode(code, happening.cause);
      return true;
  }
}

/** Takes back the failures of children that no step follows, if the rest of the past fits without them. */
export function askChildrenAgain(run: Past & { code: Code; askedAgain: readonly number[] }): void {
  const ids = [...run.code.failedChildren].filter(([, step]) => isLastStep(step)).map(([id]) => id);
  const past = run.past.map((each) =>
    each.type === 'ended' && ids.includes(each.id) ? { ...each, isCutShort: true } : each,
  );
  const code = fixedCode({ body: run.body, past });
  if (code !== undefined) Object.assign(run, { code, past, askedAgain: [...run.askedAgain, ...ids] });
}
