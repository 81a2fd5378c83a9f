// A replicated service of release 0.5.0. Its invariant is wrong, so that a sweep saves a trace.
import fc from 'fast-check';
import { defineReplicated } from 'wavetank';

export const system = defineReplicated({
  name: 'ledger',
  initial: { count: 0, notes: new Map() },
  apply(state, { number, bytes = 1 }) {
    if (bytes === 0) state.notes.delete(number);
    else state.notes.set(number, 'x'.repeat(bytes));
    return (state.count += 1);
  },
  reads: { count: ({ count }) => count, numbers: ({ notes }) => [...notes.keys()] },
  commands: fc.record({ number: fc.nat(9) }),
  invariants: { 'there are few notes': ({ notes }) => notes.size < 3 },
});
