/** Calls the user's checks of a replicated state. Each gets its own copies, because it may sort or otherwise change them. */

import { readValue } from '../../core/data/tagged-json.js';
import { openContents, type OpenState } from '../../core/replicated/contents.js';
import type { Outcome } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import { checksIn, demand, resultOf, type Check } from '../system/checks.js';
import { thawedCopy } from '../system/freeze.js';
import type { TestedCode } from './definition.js';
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
  const applying = checksIn(definition.always).filter(([name, holds]) => {
    let readsStep = false;
    const refuse = (): never => {
      readsStep = true;
      throw new Error('a migration has no step');
    };
    const step = new Proxy({}, { get: refuse, has: refuse, ownKeys: refuse });
    try {
      demand(invariant(name), () => holds(openContents(after), step as never));
    } catch (error) {
      if (!readsStep) throw error;
    }
    return !readsStep;
  });
  return [...released, ...applying].map(([name]) => name);
}

function invariant(name: string): Check {
  return { kind: 'always', name, what: `the invariant "${name}"` };
}

/** Adds the goals that hold in this state to `reached`. @throws PropertyBroken */
export function noteGoals({ definition }: TestedCode, state: OpenState, reached: Set<string>): void {
  for (const [name, holds] of checksIn(definition.sometimes)) {
    if (reached.has(name)) continue;
    if (resultOf({ kind: 'sometimes', name }, () => holds(thawedCopy(state) as OpenState)) === true)
      reached.add(name);
  }
}

/** Returns the names of the properties that it has checked. @throws PropertyBroken */
export function checkLastState({ definition }: TestedCode, state: OpenState): readonly string[] {
  return (['eventually', 'atEnd'] as const).flatMap((kind) =>
    checksIn(definition[kind]).map(([name, holds]) => {
      demand({ kind, name }, () => holds(thawedCopy(state) as OpenState));
      return name;
    }),
  );
}
