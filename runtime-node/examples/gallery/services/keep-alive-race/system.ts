/** No host crashes and no link breaks here, so no request may fail. */

import { defineProcesses, program } from 'wavetank/processes';

type Noted = { type: 'read' } | { type: 'failed'; error: string } | { type: 'done' };

export const system = defineProcesses<Noted>({
  name: 'gallery-keep-alive-race',
  processes: {
    shop: await program(new URL('./shop.ts', import.meta.url), { faults: [] }),
    stock: await program(new URL('./stock.ts', import.meta.url), { faults: [] }),
  },
  paceMs: 5_000,
  watch() {
    let isDone = false;
    return {
      note(fact) {
        isDone = fact.type === 'done';
        return fact.type === 'failed' ? `no request fails: ${fact.error}` : undefined;
      },
      unfinished: () => (isDone ? undefined : 'the shop has not made all its requests'),
    };
  },
  variants: {
    'keep-alive-race': {
      about: 'trusts that an idle connection is still open',
      env: { BUG: 'keep-alive-race' },
    },
  },
});
