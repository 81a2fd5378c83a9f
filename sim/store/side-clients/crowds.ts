/** Many workers use one sequence or one short-lived key at the same moment, so that their requests wait for each other. */

import { setOperation } from '../transactions/programs.js';
import { perform, type SideClient } from './round.js';

export const crowds: SideClient = {
  workers: 8,
  requests: 16,
  pauses: 2,
  isInBursts: true,
  *round({ name: value, below }) {
    const [name, key] = ['crowded', `crowded/${below(2)}`];
    yield* perform({ type: 'CreateSequence', name, initialValue: 0, increment: 1, blockSize: 2 });
    yield* perform({ type: 'ReserveSequence', name, count: 1 + below(2) });
    yield* perform(setOperation(key, value, { expiresMs: 1 }));
    yield* perform({ type: 'Get', key });
  },
};
