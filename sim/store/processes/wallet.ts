/** The entity that nodes host in the simulation of the runtime. A deposit that is applied twice shows in its balance. */

import { defineEntity, type Entity } from '../../../core/machine/entity.js';

export const WALLET: Entity<{ cents: number }, number, number> = defineEntity({
  name: 'wallet',
  initial: { cents: 0 },
  receive(state, deposit, { reply }) {
    state.cents += deposit;
    reply(state.cents);
  },
});
