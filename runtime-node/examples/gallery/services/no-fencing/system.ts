/** Two workers share a counter under a lock. Each write must add one. */

import { defineProcesses, program } from 'wavetank/processes';

const worker = await program(new URL('./worker.ts', import.meta.url));
// The two servers keep their state in memory, so they are never killed.
const faults = ['network', 'pause'] as const;

export const system = defineProcesses<{ type: 'written'; from: number; to: number }>({
  name: 'gallery-no-fencing',
  processes: {
    alice: worker,
    bob: worker,
    locks: await program(new URL('./locks.ts', import.meta.url), { faults }),
    counter: await program(new URL('./counter.ts', import.meta.url), { faults }),
  },
  // The length of the lease.
  paceMs: 1_000,
  always: {
    'no increment is lost'({ facts }) {
      const wrong = facts.find(({ from, to }) => to !== from + 1);
      return wrong === undefined || `${wrong.to} was written over ${wrong.from}`;
    },
  },
  variants: {
    'no-fencing': { about: 'the counter ignores the token of the lock', env: { BUG: 'no-fencing' } },
  },
});
