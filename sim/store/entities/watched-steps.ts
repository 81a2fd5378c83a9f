/**
 * A proxy between the code of a workflow and its `flow`. It observes the steps that the code requests and the results that it
 * gets, independently of what the run has recorded.
 */

import { equalBytes } from '../../../core/data/equal-bytes.js';
import { dataCodec } from '../../../core/data/codec.js';
import { isEffect } from '../../../core/machine/effect.js';
import type { Entity, EntityAtId } from '../../../core/machine/entity.js';
import type { Result } from '../../../core/machine/target.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import type { Flow, FlowStep } from '../../../core/workflows/flow.js';
import { codeOfWorkflow, withCode } from '../../../core/workflows/workflow.js';

export interface SeenStep {
  /** The method of `flow` that created the step, such as `call` or `race`. */
  readonly method: string;
  /** For a call or a child: the name of the effect or the entity. */
  readonly name: string | undefined;
  /** An error with the stack of the code that created the step, if origins were requested. */
  readonly origin: Error | undefined;
  isAwaited: boolean;
  /** Whether the step was passed to `all`, `race` or `uncancellable`. */
  isInGroup: boolean;
  /** Whether the step threw `Cancelled`. */
  isCancelled: boolean;
  /**
   * The target and input of a call or a child, once it has begun. `to` is the name of an effect, or the key of an entity. Absent
   * if the code has changed the input since it created the step, because a run under the first version of the workflow rules then
   * sends the changed value.
   */
  asked?: { readonly to: string; readonly input: Uint8Array };
  /** The encoded `Result` that the code got. */
  got?: Uint8Array;
}

interface StepHooks {
  begins(): void;
  ends?(value: unknown): void;
  fails?(thrown: unknown): void;
}

/** Called for each step that the code makes. */
type OnStep = (step: object, method: string, given: readonly unknown[]) => StepHooks;

/** The same workflow, which adds each step that its code makes to `seen`. If a message replays the code twice, only the first replay counts. */
export function watching(workflow: Entity, seen: SeenStep[], withOrigins: boolean): Entity {
  const byStep = new Map<unknown, SeenStep>();
  /**
   * For each call that has begun since a step last ended: a function that drops its `asked` if the workflow's code has changed
   * the input since.
   */
  const rechecks: (() => void)[] = [];
  const watch: OnStep = (step, method, [first, input]) => {
    const hasTarget = method === 'call' || method === 'child';
    const { entity, id = '' } = (hasTarget ? (first ?? {}) : {}) as Partial<EntityAtId>;
    const name = hasTarget && isEffect(first) ? first.name : entity?.name;
    const origin = withOrigins ? new Error(method) : undefined;
    const own: SeenStep = { method, name, origin, isAwaited: false, isInGroup: false, isCancelled: false };
    seen.push(own);
    byStep.set(step, own);
    for (const inner of [first].flat().flatMap((each) => byStep.get(each) ?? [])) inner.isInGroup = true;
    const inputNow = (): Uint8Array | undefined =>
      encoded((entity as Entity | undefined)?.codec ?? dataCodec(), input);
    const bytes = name === undefined ? undefined : inputNow();
    const recheck = (): void => {
      if (own.asked !== undefined && !equalBytes(own.asked.input, inputNow() ?? new Uint8Array(0)))
        delete own.asked;
    };
    return {
      begins() {
        own.isAwaited = true;
        if (name === undefined) return;
        rechecks.push(recheck);
        if (bytes !== undefined) own.asked = { to: entity ? entityKey(name, id) : name, input: bytes };
        recheck();
      },
      fails: (thrown) => void (own.isCancelled = thrown instanceof Error && thrown.name === 'Cancelled'),
      ends(value) {
        for (const each of new Set([...rechecks.splice(0), recheck])) each();
        if (own.asked !== undefined && value !== undefined)
          own.got ??= dataCodec<Result<unknown>>().encode(value as Result<unknown>);
      },
    };
  };
  let replays = 0;
  return intercepted(workflow, () => ((replays += 1) === 1 ? watch : () => ({ begins: () => undefined })));
}

/** Encodes the input of a step; undefined if it cannot be encoded. The step itself reports that error. */
function encoded(codec: Entity['codec'], input: unknown): Uint8Array | undefined {
  try {
    return codec.encode(input);
  } catch {
    return undefined;
  }
}

/** The same workflow with a bug: it throws instead of the first step that begins after this time. */
export function failingAfter(workflow: Entity, time: number): Entity {
  return intercepted(workflow, (flow) => {
    let hasThrown = false;
    const begins = (): void => {
      if (hasThrown || flow.now <= time) return;
      hasThrown = true;
      throw new Error('the bug that the operator has deployed');
    };
    return () => ({ begins });
  });
}

/** @param begin is called whenever the code runs from its start. */
function intercepted(workflow: Entity, begin: (flow: Flow<unknown, unknown>) => OnStep): Entity {
  const code = codeOfWorkflow(workflow);
  if (code === undefined) return workflow;
  const runs = Object.entries(code.runs).map(([version, run]) => [
    version,
    (flow: Flow<unknown, unknown>, input: unknown) => run(hooked(flow, begin(flow)), input),
  ]);
  return withCode(workflow, { ...code, runs: Object.fromEntries(runs) as typeof code.runs });
}

function hooked(flow: Flow<unknown, unknown>, onStep: OnStep): Flow<unknown, unknown> {
  const copy: Record<string, unknown> = {
    ...flow,
    get now() {
      return flow.now;
    },
  };
  for (const [method, make] of Object.entries(copy)) {
    if (typeof make !== 'function') continue;
    copy[method] = (...given: unknown[]) => {
      const step = (make as (...given: unknown[]) => FlowStep<unknown>)(...given);
      return withHooks(step, onStep(step, method, given));
    };
  }
  return copy as object as Flow<unknown, unknown>;
}

/**
 * Patches a step's generator so that it calls the hooks. It stays the same object, so the workflow engine treats it like an
 * unpatched step.
 */
function withHooks(step: FlowStep<unknown>, hooks: StepHooks): FlowStep<unknown> {
  const [next, fail] = [step.next.bind(step), step.throw.bind(step)];
  let hasBegun = false;
  step.next = (...given) => {
    if (!hasBegun) {
      hasBegun = true;
      hooks.begins();
    }
    const result = next(...given);
    if (result.done === true) hooks.ends?.(result.value);
    return result;
  };
  step.throw = (thrown: unknown) => {
    hooks.fails?.(thrown);
    return fail(thrown);
  };
  return step;
}
