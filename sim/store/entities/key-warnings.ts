/** The warning about a named idempotency key that two different calls share. */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { namesItsKey, type Effect } from '../../../core/machine/effect.js';
import { digestOfData } from '../../../core/workflows/step-identity.js';
import type { FakeAttempt } from '../../system/fakes.js';

export interface KeyWarnings {
  attempted(attempt: FakeAttempt): void;
  warnings(): readonly string[];
}

/** @param isDisturbed whether the operator has interfered. After an erasure or a restore, an id is used again with another input. */
export function createKeyWarnings(effects: readonly Effect[], isDisturbed: () => boolean): KeyWarnings {
  const warnings = new Set<string>();
  /** By named key: the first call that had it. */
  const calls = new Map<string, { readonly effect: string; readonly digest: string }>();
  return {
    attempted({ effect, input, key }) {
      if (isDisturbed() || !effects.some((each) => each.name === effect && namesItsKey(each))) return;
      const digest = digestOfData(decodeOrThrow(dataCodec(), input, 'the input'));
      const first = calls.get(key) ?? { effect, digest };
      calls.set(key, first);
      if (first.effect === effect && first.digest === digest) return;
      const which =
        first.effect === effect
          ? `calls of "${effect}" with different inputs`
          : `calls of "${[first.effect, effect].sort((a, b) => (a < b ? -1 : 1)).join('" and "')}"`;
      warnings.add(
        `${which} share a key, so a service acts only on the first: if each is to act, add what differs to \`idempotencyKey\`, or correct a misspelt field there`,
      );
    },
    warnings: () => [...warnings],
  };
}
