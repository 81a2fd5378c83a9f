/**
 * Whether a machine of `createMachine` stores a long list whole, or entry by entry (`list-records.ts`).
 *
 * By itself it stores each field under the documented key `actor.field`, because a machine that wraps it sees its records. A host
 * that is given the machine without a wrapper takes the cheaper form.
 */

import type { Machine } from './machine.js';

type AnyMachine = Machine<unknown, unknown, unknown, unknown, unknown>;

/** A global symbol, because the machine and its host may come from two copies of the package. */
const LAYOUTS = Symbol.for('wavetank.listLayouts');

interface Layouts {
  readonly whole: object;
  readonly byEntry: object;
}

/** Spread into the machine `whole`. */
export function offeringLayouts(layouts: Layouts): object {
  return { [LAYOUTS]: layouts };
}

/** The form of this machine that stores lists entry by entry. Any other machine, also a wrapper, is returned as it is. */
export function withListsByEntry<Given extends object>(machine: Given): Given {
  // A user's function may have returned anything. The host reports that.
  const layouts = (machine as { readonly [LAYOUTS]?: Layouts } | null | undefined)?.[LAYOUTS];
  const isOwn = (name: keyof AnyMachine): boolean =>
    layouts !== undefined && Reflect.get(machine, name) === Reflect.get(layouts.whole, name);
  return isOwn('start') && isOwn('step') ? { ...machine, ...layouts?.byEntry } : machine;
}
