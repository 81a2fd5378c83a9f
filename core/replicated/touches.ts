/** What a user's function does with the state. A watch follows it to know when to run again (`uses.ts`), and a meter to find what grows. */

import type { Span } from './key-ranges.js';

/** `name` is that of a field at the top of the state. */
export type Touch = { readonly name: string } & (
  | { readonly type: 'Field'; readonly value: unknown }
  /** It has looked up this encoded key, which may be absent. */
  | { readonly type: 'Key'; readonly key: string }
  | { readonly type: 'Range'; readonly span: Span }
  | { readonly type: 'Size' }
  /** A scan begins with 0 rows, and tells its progress now and then. */
  | { readonly type: 'Scan'; readonly rows: number }
  /** An entry of this size was decoded. A scan leaves out the short ones. */
  | { readonly type: 'Entry'; readonly bytes: number }
);

export type Observe = (touch: Touch) => void;

export interface Observer {
  /** It is called within the user's function. */
  readonly observe: Observe;
  /** Whether it wants `Field`, which makes each command and read slower. */
  readonly seesFields: boolean;
}

export function bothObservers(one: Observer | undefined, other: Observer | undefined): Observer | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return {
    seesFields: one.seesFields || other.seesFields,
    observe(touch) {
      one.observe(touch);
      other.observe(touch);
    },
  };
}

/** Tells the first use of a field. A proxy would not do, because `structuredClone` refuses one. */
export function observeField(state: Record<string, unknown>, name: string, observe: Observe): void {
  let value = state[name];
  let isTold = false;
  Object.defineProperty(state, name, {
    configurable: true,
    enumerable: true,
    get() {
      if (!isTold) observe({ type: 'Field', name, value });
      isTold = true;
      return value;
    },
    set(next: unknown) {
      // The stored value can no longer be read.
      isTold = true;
      value = next;
    },
  });
}
