/** Gives a key a history, erases it as `wavetank erase` does, and looks for its old values. */

import { revision, type Revision } from '../../../core/machine/units.js';
import { KeyValueCode, SetFlag } from '../../../core/operations/key-value-command.js';
import { PropertyBroken } from '../../world/state.js';
import { toBytes } from '../text.js';
import { perform, type Round, type SideClient } from './round.js';

const MAX_STEPS = 8;

export const erasures: SideClient = {
  // The versions of several keys then share a block, which must be cleaned.
  workers: 3,
  requests: 40,
  pauses: 2,
  isInBursts: true,
  *round({ name, settings, below, oneOf, reach }) {
    const key = `erased/${name}`;
    let written: number | undefined;
    for (let left = oneOf([0, 1, 3, 8, 20]); left > 0; left -= 1) {
      const conditions = { flags: SetFlag.set, compareValue: null, compareRevision: revision(0) };
      const answer = yield* perform({ type: 'Set', key, value: toBytes(`${name}.${left}`), ...conditions });
      // A write without an answer could still arrive after the erasure.
      if (answer?.family !== undefined || answer?.code !== KeyValueCode.set) return;
      written ??= answer.revision;
      // A hold refuses the erasure until its lease ends.
      if (settings.node.meta && left <= 2 && below(5) === 0)
        yield* perform({
          type: 'AcquireHold',
          holder: 'auditor',
          timestamp: answer.lastModified,
          leaseMs: 500,
        });
    }
    if (!(yield* erase(key)) || written === undefined) return;
    yield* expectErased(key, revision(written));
    reach('a key was erased');
  },
};

/** Whether the key and its history are gone. */
export function* erase(key: string, condition?: { readonly belowRevision: number }): Round<boolean> {
  for (let step = 0; step < MAX_STEPS; step += 1) {
    const answer = yield* perform({ type: 'Delete', key, erases: true, ...condition }, true);
    if (answer?.code === KeyValueCode.doesNotExist) return true;
    if (answer?.code === KeyValueCode.errored) break;
  }
  return false;
}

export function* expectErased(key: string, written: Revision): Round {
  const old = yield* perform({ type: 'Get', key, revision: written });
  if (old?.code === KeyValueCode.got)
    throw new PropertyBroken(
      'erased values are gone',
      `revision ${written} of the erased key ${key} can be read`,
    );
}
