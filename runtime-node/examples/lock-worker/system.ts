/** Two workers, the counter and three Wavetank nodes on simulated hosts, and what must hold of them. */

import { cluster, defineProcesses, program } from 'wavetank/processes';

type Noted = { type: 'written'; from: number; to: number } | { type: 'incremented' };

const worker = await program(new URL('./worker.ts', import.meta.url), {
  env: { ENDPOINTS: 'http://node1:2070,http://node2:2070,http://node3:2070', COUNTER: 'http://counter:8080' },
});
// It keeps its value in memory, so it is never killed.
const counter = await program(new URL('./counter.ts', import.meta.url), {
  env: { HOST: '0.0.0.0' },
  faults: ['network', 'pause', 'slow reader', 'clock'],
});

export const system = defineProcesses<Noted>({
  name: 'lock-worker',
  processes: { alice: worker, bob: worker, counter, ...(await cluster(3)) },
  // The length of the lease.
  paceMs: 1_000,
  always: {
    'no update is lost'({ facts }) {
      const last = facts.at(-1);
      return (
        last?.type !== 'written' || last.to === last.from + 1 || `${last.to} was written over ${last.from}`
      );
    },
  },
  eventually: {
    'each worker increments after its last start': ({ facts, exits }) =>
      ['alice', 'bob'].every((worker) => {
        const sinceMs = exits.findLast(({ process }) => process === worker)?.atMs ?? 0;
        return facts.some(
          ({ type, process, atMs }) => type === 'incremented' && process === worker && atMs > sinceMs,
        );
      }),
  },
});
