/**
 * A race does not wait for the calls and child runs that lose. These steps _linger_ until their results arrive, and a clean-up
 * that follows must not overtake them.
 *
 * A clean-up is a step in `uncancellable`, or a step after a cancellation or the error of a branch was thrown. It waits for the
 * lingering steps that come before that point in the code, and not for those of parallel branches. A signal to a
 * lingering child waits for no child, because the child's own clean-up may need it.
 */

import type { Branch, OpenStep } from './branches.js';
import type { Replay } from './replay.js';
import type { Run } from './run-state.js';
import { keyOfTarget } from './step-identity.js';

/**
 * The maximum number of steps that lost a race and are still waited for. An outbox holds no more calls, and a child beyond this
 * number is not waited for.
 */
export const MAX_LINGERING: number = 4_096;

/** Records that a cancelled call or child run is still under way. @returns whether the run waits for its end from now on. */
export function beginLingering(run: Run, { place, wanted }: OpenStep): boolean {
  if (run.rules === undefined || !('to' in wanted)) return false;
  const places = (run.lingering ??= []);
  return places.length < MAX_LINGERING && places.push(place) > 0;
}

/** Removes a step that has ended from `run.lingering`. @returns whether it was listed there. */
export function endLingering(run: Run, place: string): boolean {
  const found = run.lingering?.indexOf(place) ?? -1;
  if (found >= 0) run.lingering?.splice(found, 1);
  if (run.lingering?.length === 0) delete run.lingering;
  return found >= 0;
}

/** Returns a test for whether a step may begin; undefined if all may. */
export function testToBegin(
  { lingering }: Run,
  { leftChildren }: Replay,
): ((step: OpenStep) => boolean) | undefined {
  if (lingering === undefined) return undefined;
  const children = new Set(lingering.flatMap((place) => leftChildren.get(place) ?? []));
  const afterAll = notOvertaking(lingering);
  if (children.size === 0) return afterAll;
  const afterCalls = notOvertaking(lingering.filter((place) => !leftChildren.has(place)));
  const signalsChild = ({ wanted }: OpenStep): boolean =>
    wanted.step === 'call' &&
    children.has(keyOfTarget(wanted.to) ?? '') &&
    Object.hasOwn(wanted.input ?? {}, 'signal');
  return (step) => (signalsChild(step) ? afterCalls(step) : afterAll(step));
}

/** The place of a lingering child for which the first waiting clean-up waits; undefined if there is none. */
export function awaitedChild(run: Run, replay: Replay): string | undefined {
  const mayBegin = replay.unbegun.size === 0 ? undefined : testToBegin(run, replay);
  const step = mayBegin && [...replay.unbegun].find((each) => !mayBegin(each));
  return (
    step && run.lingering?.find((place) => replay.leftChildren.has(place) && !notOvertaking([place])(step))
  );
}

/** A clean-up must wait while an earlier step among `places`, which lost a race, is still under way. */
function notOvertaking(places: readonly string[]): (step: OpenStep) => boolean {
  /** By the place prefix of a branch: the number of its first step that is in `places`, or that contains such a step. */
  const first = new Map<string, number>();
  for (const place of places) {
    const parts = place.split('.');
    for (let [i, prefix] = [0, '']; i < parts.length; prefix += `${parts[i]}.${parts[i + 1]}.`, i += 2)
      first.set(prefix, Math.min(Number(parts[i]), first.get(prefix) ?? Infinity));
  }
  const lingersBefore = ({ prefix, group }: Branch, step: number): boolean =>
    (first.get(prefix) ?? Infinity) < step ||
    (group !== undefined && lingersBefore(group.owner, group.owner.steps - 1));
  const mayGoOn = (branch: Branch): boolean => {
    const { unwindsFrom, group } = branch;
    if (unwindsFrom !== undefined && lingersBefore(branch, unwindsFrom)) return false;
    if (group?.kind === 'uncancellable' && lingersBefore(branch, 0)) return false;
    return group === undefined || mayGoOn(group.owner);
  };
  return ({ branch }) => mayGoOn(branch);
}
