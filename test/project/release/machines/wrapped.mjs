// A machine of release 0.4.0 that wraps `createMachine`, and relies on the documented key `actor.field`.
import { systemOf } from './own.mjs';

const KEY = 'keeper.numbers';

function checked(step, records) {
  for (const { key, value } of records)
    if (key !== KEY || value.numbers.length !== step.state.actors.keeper.numbers.length)
      throw new Error(`the record ${key} is not the whole list`);
  return step;
}

export const system = systemOf((inner) => ({
  ...inner,
  start: (boot) => checked(inner.start(boot), boot.stored),
  step(state, turn) {
    const step = inner.step(state, turn);
    return checked(step, step.effects.flatMap((effect) => (effect.type === 'Persist' ? effect.changes : [])));
  },
}));
