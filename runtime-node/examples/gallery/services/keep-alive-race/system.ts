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
  always: { 'no request fails': ({ facts }) => facts.find((fact) => fact.type === 'failed')?.error ?? true },
  eventually: { 'the shop makes all its requests': ({ facts }) => facts.at(-1)?.type === 'done' },
  variants: {
    'keep-alive-race': {
      about: 'trusts that an idle connection is still open',
      env: { BUG: 'keep-alive-race' },
    },
  },
});
