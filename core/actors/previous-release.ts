/**
 * What a node refuses while its upgrade is pending, so that the previous release understands all that it sends and stores.
 *
 * New fields that only inform, such as clock reports, need no rule here: that release skips them.
 */

import { isEnabled, PREVIOUS_VERSION, releaseOf } from '../versions/cluster-version.js';
import type { Feature } from '../versions/features.js';
import type { Turn } from './turn.js';

/** The previous release would skip the conditions of a deletion or an extension, and change the key. */
export function whyConditionsMustWait(turn: Turn, operation: object): string | undefined {
  if (!('conditions' in operation)) return undefined;
  return whyDisabled(turn, 'conditionalChanges', 'conditions of delete and extend');
}

/**
 * Why a feature cannot be used yet; undefined when it can.
 *
 * @param things what the user asked for, in the plural.
 */
export function whyDisabled(turn: Turn, feature: Feature, things: string): string | undefined {
  if (isEnabled(turn, feature)) return undefined;
  return (
    `${things} need the new formats, and this cluster still uses those of ${releaseOf(PREVIOUS_VERSION)}: ` +
    'upgrade every node, then run `wavetank upgrade finalize`'
  );
}
