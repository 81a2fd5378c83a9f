/** Calls the user's checks of a replicated state. Each gets its own copies, because it may sort or otherwise change them. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Caller } from '../../core/machine/caller.js';
import { openContents, type Contents, type OpenState } from '../../core/replicated/contents.js';
import type { Outcome } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import { checksIn, demand, resultOf, type Check } from '../system/checks.js';
import { failureBy } from '../world/world.js';
import type { ReplicatedOutside, TestedCode } from './definition.js';
import { commandOf } from './model.js';

/** Returns the names of the invariants that it has checked. @throws PropertyBroken */
export function checkInvariants(code: TestedCode, call: Applied): readonly string[] {
  if (call.type === 'Migration') return checkMigrated(code, call);
  const outcome = readValue(call.outcome) as Outcome;
  if (outcome.type === 'Refused') return [];
  const { invariants, always } = code.definition;
  return [invariants, always].flatMap(checksIn).map(([name, holds]) => {
    const step = {
      before: openContents(call.before),
      command: commandOf(code, call),
      reply: outcome.value,
      now: call.now,
      ...(call.caller && { caller: readValue(call.caller) as Caller }),
    };
    demand(invariant(name), () => holds(openContents(call.after), step));
    return name;
  });
}

/** A migration has no command. So an `always` that reads its step does not apply, nor one of `invariants` that declares it. */
function checkMigrated({ definition }: TestedCode, { after }: Applied): readonly string[] {
  const released = checksIn(definition.invariants).filter(([, holds]) => holds.length < 2);
  for (const [name, holds] of released)
    demand(invariant(name), () => holds(openContents(after), undefined as never));
  const applying = checksIn(definition.always).filter(([name, holds]) =>
    checkWithoutStep(name, holds, after),
  );
  return [...released, ...applying].map(([name]) => name);
}

/** False if the invariant reads its step. @throws PropertyBroken */
function checkWithoutStep(
  name: string,
  holds: (state: OpenState, step: never) => unknown,
  contents: Contents,
): boolean {
  let readsStep = false;
  const refuse = (): never => {
    readsStep = true;
    throw new Error('there is no step');
  };
  const step = new Proxy({}, { get: refuse, has: refuse, ownKeys: refuse });
  try {
    demand(invariant(name), () => holds(openContents(contents), step as never));
  } catch (error) {
    if (!readsStep) throw error;
  }
  return !readsStep;
}

function invariant(name: string): Check {
  return { kind: 'always', name, what: `the invariant "${name}"` };
}

/** Adds the goals that hold in this state to `reached`. @throws PropertyBroken */
export function noteGoals({ definition }: TestedCode, open: () => OpenState, reached: Set<string>): void {
  for (const [name, holds] of checksIn(definition.sometimes)) {
    if (reached.has(name)) continue;
    if (resultOf({ kind: 'sometimes', name }, () => holds(open())) === true) reached.add(name);
  }
}

/** Returns the names of the properties that it has checked. @throws PropertyBroken */
export function checkLastState(
  { definition }: TestedCode,
  kind: 'eventually' | 'atEnd',
  open: () => OpenState,
  outside: ReplicatedOutside,
): readonly string[] {
  return checksIn(definition[kind]).map(([name, holds]) => {
    demand({ kind, name }, () => holds(open(), outside));
    return name;
  });
}

/** Whether an invariant did not hold before this call either. One that reads its step says nothing of a state alone. */
export function wasBrokenBefore({ definition }: TestedCode, call: Applied, name: string): boolean {
  const holds = new Map([definition.invariants, definition.always].flatMap(checksIn)).get(name);
  if (call.type === 'Migration' || holds === undefined) return false;
  return failureBy(() => void checkWithoutStep(name, holds, call.before), 0) !== undefined;
}
