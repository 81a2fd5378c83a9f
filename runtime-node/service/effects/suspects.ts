/**
 * Chooses the process for each attempt of an effect, so that a call that crashes its process does not keep failing other calls.
 *
 * All attempts share one process until it crashes. Then:
 * 1. The call that caused the crash is a culprit. Culprits have a process of their own, where they run one at a time.
 * 2. The other calls that ran are suspects. They are redistributed over two processes after each crash. After each crash of
 *    unknown cause, fewer of them run together. So every culprit soon runs alone, however many there are.
 * 3. All calls of the culprit's effect leave the shared process for a while, because its next input may be as bad. If the
 *    culprit is unknown, this applies to each effect that ran.
 */

import type { Task } from '../../adapter/host/effect-executor.js';

const OF_EFFECTS = ['effects 1', 'effects 2', 'effects 3'] as const;
const OF_SUSPECTS = ['suspects 1', 'suspects 2'] as const;
export type SlotName = 'shared' | 'culprits' | (typeof OF_EFFECTS | typeof OF_SUSPECTS)[number];

type Call = Pick<Task, 'effect' | 'key'>;

export interface Place {
  readonly slot: SlotName;
  /** The maximum number of concurrent attempts in the process while this one runs. */
  readonly atOnce: number;
}

export interface Suspects {
  placeOf(call: Call): Place;
  /** @param cause the call that caused the crash, as far as known. Without `key`, code of that effect kept running after its attempt. */
  crashed(slot: SlotName, begun: readonly Call[], cause: Partial<Call>): void;
  /** Forgets a call that has ended. */
  forget(key: string): void;
}

export const MAX_SUSPECTS = 20_000;
export const APART_MS = 600_000;
/**
 * The maximum number of attempts that run together with a suspect call, after its first, second, third and fourth crash of
 * unknown cause.
 */
const AT_ONCE = [256, 32, 4, 1];
const CULPRIT: Place = { slot: 'culprits', atOnce: 1 };

export function createSuspects(now: () => number = () => performance.now()): Suspects {
  /** The place of each suspect or culprit, by key, oldest first. */
  const calls = new Map<string, Place>();
  const effects = new Map<string, { readonly slot: SlotName; readonly until: number }>();
  let [dealtCalls, dealtEffects] = [0, 0];

  function remember(key: string, place: Place): void {
    calls.delete(key);
    calls.set(key, place);
    for (const oldest of calls.keys()) if (calls.size <= MAX_SUSPECTS || !calls.delete(oldest)) break;
  }

  function slotOfEffect(effect: string): SlotName {
    const apart = effects.get(effect);
    return apart !== undefined && now() < apart.until ? apart.slot : 'shared';
  }

  /**
   * Moves an effect out of the shared process for `APART_MS`. If it already has a process to itself, it stays there. Otherwise it
   * gets the process with the fewest other effects.
   */
  function separate(effect: string): void {
    const others = [...effects.keys()].filter((other) => other !== effect).map(slotOfEffect);
    const load = (slot: SlotName): number => others.filter((each) => each === slot).length;
    let slot = slotOfEffect(effect);
    if (slot === 'shared' || load(slot) > 0) {
      const first = dealtEffects++ % OF_EFFECTS.length;
      const inTurn = [...OF_EFFECTS.slice(first), ...OF_EFFECTS.slice(0, first)];
      slot = inTurn.reduce((best, each) => (load(each) < load(best) ? each : best));
    }
    effects.set(effect, { slot, until: now() + APART_MS });
  }

  return {
    placeOf: ({ effect, key }) => calls.get(key) ?? { slot: slotOfEffect(effect), atOnce: Infinity },
    crashed(slot, begun, cause) {
      const keys = new Set(begun.map(({ key }) => key));
      const isAlone = keys.size === 1 && cause.effect === undefined;
      for (const key of keys) {
        const before = calls.get(key)?.atOnce ?? Infinity;
        const atOnce = cause.key === undefined ? (AT_ONCE.find((fewer) => fewer < before) ?? 1) : before;
        const dealt = OF_SUSPECTS[dealtCalls++ % OF_SUSPECTS.length] as SlotName;
        remember(key, key === cause.key || isAlone ? CULPRIT : { slot: dealt, atOnce });
      }
      if (slot === 'culprits' || slot.startsWith('suspects')) return;
      new Set(cause.effect === undefined ? begun.map(({ effect }) => effect) : [cause.effect]).forEach(
        separate,
      );
    },
    forget: (key) => void calls.delete(key),
  };
}
