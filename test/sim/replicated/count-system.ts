/** The service of the scenarios in `traces/replicated`. */

import fc from 'fast-check';
import { defineReplicated } from '../../../sim/replicated/define.js';

export const system = defineReplicated({
  name: 'count',
  initial: { total: 0 },
  apply: (state, amount: number) => (state.total += amount),
  reads: { total: ({ total }) => total },
  commands: fc.nat(9),
});
