/** Rare, nested changes of immutable values, written as changes of an immer draft. Hot paths make literal copies instead. */

import { Immer, type Draft } from 'immer';

/** Freezing would reach constants that hot paths share, such as the empty list, and frozen arrays make every loop over them slower. */
const immer = new Immer({ autoFreeze: false });

/** A copy of the value with the changes. What has not changed is shared. */
export function update<T>(value: T, change: (draft: Draft<T>) => void): T {
  return immer.produce(value, (draft) => void change(draft));
}
