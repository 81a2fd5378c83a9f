/** What the checks of a replicated state see. Each gets its own copies. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Caller } from '../../core/machine/caller.js';
import { openContents, type Contents, type OpenState } from '../../core/replicated/contents.js';
import type { Outcome } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import { CheckRunner, type View } from '../system/check-runner.js';
import { checksIn, type Check, type NamedChecks } from '../system/checks.js';
import { failureBy } from '../world/state.js';
import type { TestedCode } from './definition.js';
import type { Outside } from './outside.js';
import { commandOf } from './model.js';

const OF_INVARIANTS = ['state', 'step'];

export function invariantsOf({ definition }: TestedCode): readonly Check[] {
  return invariantsIn(definition.invariants, definition.always);
}

export function invariantNamed(code: TestedCode, name: string): Check | undefined {
  return invariantsOf(code).findLast((each) => each.name === name);
}

function invariantsIn(...fields: readonly NamedChecks[]): readonly Check[] {
  return checksIn('always', ...fields).map((check) => {
    const what = `the invariant "${check.name}"`;
    return { ...check, what, title: what };
  });
}

/** The checks of the last state, in the order of their calls. */
export function endChecksOf({ definition }: TestedCode): readonly Check[] {
  return [...checksIn('eventually', definition.eventually), ...checksIn('atEnd', definition.atEnd)];
}

/** Returns the number of invariants that apply to the call. @throws PropertyBroken */
export function checkInvariants(code: TestedCode, call: Applied, runner = new CheckRunner()): number {
  if (call.type === 'Migration') return checkMigrated(code, call.after, runner);
  const outcome = (): Outcome => readValue(call.outcome) as Outcome;
  if (outcome().type === 'Refused') return 0;
  const invariants = invariantsOf(code);
  runner.demand(invariants, {
    parameters: OF_INVARIANTS,
    hasPremises: true,
    given: () => [
      openContents(call.after),
      {
        before: openContents(call.before),
        command: commandOf(code, call),
        reply: (outcome() as Extract<Outcome, { type: 'Done' }>).value,
        now: call.now,
        ...(call.caller && { caller: readValue(call.caller) as Caller }),
      },
    ],
  });
  return invariants.length;
}

/** A migration has no command. So an `always` that reads its step does not apply, nor one of `invariants` that declares it. */
function checkMigrated({ definition }: TestedCode, after: Contents, runner: CheckRunner): number {
  const released = invariantsIn(definition.invariants).filter(({ holds }) => holds.length < 2);
  const applying = invariantsIn(definition.always).filter((check) => !tryAlone(check, after).readsStep);
  runner.demand([...released, ...applying], {
    parameters: OF_INVARIANTS,
    given: (check) => [openContents(after), released.includes(check) ? undefined : {}],
    inspected: () => [openContents(after)],
  });
  return released.length + applying.length;
}

/** Calls an invariant with a state that no command has led to. */
function tryAlone(
  check: Check,
  contents: Contents,
): { readonly readsStep: boolean; readonly fails: boolean } {
  let readsStep = false;
  const refuse = (): never => {
    readsStep = true;
    throw new Error('there is no step');
  };
  const step = new Proxy({}, { get: refuse, has: refuse, ownKeys: refuse });
  const view = { parameters: OF_INVARIANTS, given: () => [openContents(contents), step] };
  const fails = failureBy(() => new CheckRunner().demand([check], view), 0) !== undefined;
  return { readsStep, fails };
}

/** Whether an invariant did not hold before this call either. One that reads its step says nothing of a state alone. */
export function wasBrokenBefore(code: TestedCode, call: Applied, name: string): boolean {
  const check = invariantNamed(code, name);
  if (call.type === 'Migration' || check === undefined) return false;
  const { readsStep, fails } = tryAlone(check, call.before);
  return fails && !readsStep;
}

export function viewOfState(open: () => OpenState): View {
  return { parameters: ['state'], given: () => [open()] };
}

export function viewOfEnd(open: () => OpenState, outside: Outside): View {
  return {
    parameters: ['state', 'outside'],
    given: () => [open(), { fake: outside.fake }],
    inspected: () => [open(), { fake: outside.fakeStates() }],
  };
}
