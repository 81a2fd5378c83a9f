/** A node tells the others only every ten seconds. That converges, but until then a read counts only the node's own adds. */

import { counter, machineOf } from '../reference.js';

export const machine = machineOf({
  ...counter,
  start: (_state, { setTimer }) => setTimer('tell', 10_000),
  timeout: (state, name, context) =>
    counter.timeout?.(state, name, { ...context, setTimer: () => context.setTimer('tell', 10_000) }),
});

export const fails = { stage: 'no faults', property: 'a read is not too old' };
