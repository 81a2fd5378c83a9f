/** A service whose clients watch several reads, for `traces/replicated/spared-watch.json`. */

import fc from 'fast-check';
import { defineReplicated } from '../../../sim/replicated/define.js';

export const system = defineReplicated({
  name: 'inbox',
  initial: { unread: new Map<number, number>() },
  apply: ({ unread }, user: number) => void unread.set(user, (unread.get(user) ?? 0) + 1),
  reads: { unread: ({ unread }, user: number) => unread.get(user) ?? 0 },
  commands: fc.nat(2),
  inputs: { unread: fc.nat(2) },
});
