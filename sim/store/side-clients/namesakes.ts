/** Several holders with one owner name use a lock, with and without claims, and some extensions come out of order. */

import { LockCode } from '../../../core/operations/lock-command.js';
import { toBytes } from '../text.js';
import { perform, type SideClient } from './round.js';

const LEASES_MS = [60, 200, 700];

export const namesakes: SideClient = {
  workers: 3,
  requests: 30,
  pauses: 0.5,
  *round({ below, oneOf, reach }) {
    const space = oneOf([{}, {}, {}, { ephemeral: true } as const]);
    const lock = { resource: 'namesakes', owner: toBytes(oneOf(['ada', 'ada', 'ada', 'bob'])), ...space };
    const claim = 1 + below(4);
    const answer = yield* perform({ type: 'AcquireLock', ...lock, expiresMs: oneOf(LEASES_MS), claim });
    if (answer?.family !== 'lock' || answer.isClaimed !== true) return;
    for (let extensions = below(4); extensions > 0; extensions -= 1) {
      const claimed = below(4) === 0 ? {} : { claim, serial: 1 + below(3) };
      const extended = yield* perform({
        type: 'ExtendLock',
        ...lock,
        expiresMs: oneOf(LEASES_MS),
        ...claimed,
      });
      if (extended?.code === LockCode.invalidOwner) reach('an outdated extension of a lock was refused');
      yield { pauseMs: below(100) };
    }
    if (below(3) > 0) yield* perform({ type: 'ReleaseLock', ...lock, ...(below(8) > 0 && { claim }) });
    yield* perform({ type: 'GetLock', resource: lock.resource, ...space });
  },
};
