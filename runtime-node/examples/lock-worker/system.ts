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
  watch() {
    const idle = new Set(['alice', 'bob']);
    return {
      note(fact) {
        if (fact.type === 'incremented') idle.delete(fact.process);
        const isLost = fact.type === 'written' && fact.to !== fact.from + 1;
        return isLost ? `no update is lost: ${fact.to} was written over ${fact.from}` : undefined;
      },
      ended: (process) => void (/^(alice|bob)$/.test(process) && idle.add(process)),
      unfinished: () => (idle.size > 0 ? `no increment by ${[...idle].join(' and ')}` : undefined),
    };
  },
});
