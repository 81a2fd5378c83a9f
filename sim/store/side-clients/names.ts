/** Uses many names of locks, sequences and ephemeral keys, each only briefly. So the tables that keep something for each name fill up. */

import { toBytes } from '../text.js';
import { setOperation } from '../transactions/programs.js';
import { perform, type SideClient } from './round.js';

const NAMES = 80;

export const names: SideClient = {
  workers: 2,
  requests: 60,
  pauses: 0.5,
  isBulky: true,
  *round({ name: owner, below, oneOf }) {
    const name = `many-${below(2)}/${below(NAMES)}`;
    const space = oneOf([{}, { ephemeral: true } as const]);
    const expiresMs = oneOf([200, 2_000]);
    switch (oneOf(['lock', 'key', 'sequence'] as const)) {
      case 'lock': {
        const lock = { resource: name, owner: toBytes(owner), ...space };
        yield* perform({ type: 'AcquireLock', expiresMs, ...lock });
        if (below(2) === 0) yield* perform({ type: 'ReleaseLock', ...lock });
        return;
      }
      case 'key':
        yield* perform({ ...setOperation(name, owner, { expiresMs }), ...space });
        if (below(2) === 0) yield* perform({ type: 'Delete', key: name, ...space });
        return;
      case 'sequence':
        yield* perform({ type: 'CreateSequence', name, initialValue: 0, increment: 1 });
        yield* perform({ type: 'ReserveSequence', name, count: 1 });
    }
  },
};
