/** A shop whose orders must each be charged once. Both programs keep their state in memory. */

import { defineProcesses, program } from '../../../../../runtime-node/processes/index.js';

const FOLDER = 'test/runtime-node/tester/programs/systems';
const faults = ['network', 'pause', 'slow reader', 'clock'] as const;

export const system = defineProcesses<{ type: string; order?: string }>({
  name: 'payments',
  processes: {
    bank: await program(`${FOLDER}/payments-bank.ts`, { faults }),
    shop: await program(`${FOLDER}/payments-shop.ts`, { faults }),
  },
  variants: { 'no-key': { about: 'The shop retries without an idempotency key.', env: { KEYS: 'none' } } },
  watch() {
    const charged = new Set<unknown>();
    let isDone = false;
    return {
      note({ type, order }) {
        if (type === 'done') isDone = true;
        else if (charged.has(order)) return `no order is charged twice: ${order} was charged again`;
        charged.add(order);
        return undefined;
      },
      unfinished: () => (isDone ? undefined : `the shop has had ${charged.size} orders charged`),
    };
  },
});
