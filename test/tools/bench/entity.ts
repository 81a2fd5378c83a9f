/** The entity of the benchmark. Its records have about 256 bytes, like the values of the puts beside it. */

import { defineEntity } from '../../../core/index.js';

export const counter = defineEntity<{ count: number; text: string }, number, number>({
  name: 'counter',
  initial: { count: 0, text: 'v'.repeat(215) },
  receive: (state, amount, { reply }) => reply((state.count += amount)),
});
