/** A next version that is written as the guide shows. The build checks its types. */

import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import { Oracle, stateAt } from '../../../sim/replicated/oracle.js';
import { handCluster, map as previous, restart } from '../../core/replicated/cluster.js';
import { defined } from '../../support/defined.js';

const next = defineReplicated({
  ...previous.definition,
  version: 2,
  previous,
  initial: { ...previous.definition.initial, visits: 0 },
  migrate: (old) => ({ visits: 7, ...(old as typeof previous.definition.initial) }),
  apply(state, command, context) {
    state.visits += 1;
    return previous.definition.apply(state, command, context);
  },
});

it('the model begins with the old state if the first step that commits has a migration', () => {
  const cluster = handCluster(previous, {}, 1);
  restart(cluster, [1], next);
  cluster.run(1_000);
  const state = cluster.state(1);
  const first = codeIn(previous) as TestedCode;
  const oracle = new Oracle(codeIn(next) as TestedCode, first, Infinity, () => undefined);
  const after = defined(state.replica).contents;

  oracle.see(
    1,
    state,
    [{ type: 'Migration', index: state.applied, before: first.initial, after, from: 1, version: 2 }],
    0,
  );

  expect(stateAt(oracle.latest)['visits']).toBe(7);
});
