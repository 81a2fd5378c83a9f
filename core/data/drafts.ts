/** The immer instance that makes the drafts for users' handlers. */

import { current, enableMapSet, Immer } from 'immer';

enableMapSet();

/** Nothing is frozen: that would cost a walk through every new state. */
export const drafts: Immer = new Immer({ autoFreeze: false });

/** The value as it is now, with every draft in it replaced by a plain copy. A draft is usable only until its handler returns. */
export function withoutDrafts<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value;
  const box = drafts.createDraft<{ value?: unknown }>({});
  box.value = value;
  return current(box).value as Value;
}
