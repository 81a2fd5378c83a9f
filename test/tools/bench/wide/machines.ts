/** The simulator as a library, with a system of roles. */

import assert from 'node:assert/strict';

import { drive } from '../../../../runtime-node/test/index.js';
import { runSystem } from '../../../../sim/index.js';
import type { Row, Suite } from './row.js';
import { scenarioOf, system, ticketSystem } from './tickets.js';

export const MACHINES: Suite<undefined> = {
  open: () => undefined,
  rows: [
    ...(['a list', 'a plain object', 'a Map'] as const).map((keeps): Row<undefined> => ({
      name: `an actor adds N entries to ${keeps}`,
      via: 'library',
      size: 300,
      job: 'linear',
      async run({ size, timed }) {
        const report = await timed(() => runSystem(ticketSystem(keeps), scenarioOf(size)));
        assert.equal(report.verdict, 'valid');
        assert(report.events > 3 * size);
      },
    })),
    {
      name: 'a test with N requests, step by step',
      via: 'library',
      size: 300,
      job: 'linear',
      async run({ size, timed }) {
        await timed(() =>
          drive(system, (run) => {
            for (let ticket = 1; ticket <= size; ticket += 1) {
              const call = run.ask(2 + (ticket % 2), 'ticket');
              run.deliverAll();
              assert.equal(call.answer, ticket);
            }
          }),
        );
      },
    },
  ],
};
