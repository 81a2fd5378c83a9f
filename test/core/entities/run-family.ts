/** Parents and children without a node. */

import { expect } from 'vitest';
import { withOutbox } from '../../../core/entities/handle.js';
import { defineWorkflow, type Flow } from '../../../core/index.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { a, runOf, workflow, type TestRun } from './run-driver.js';

export const child = defineWorkflow({
  name: 'child',
  *run(flow: Flow, input: { month: number; rounds?: number }): Generator<unknown, number> {
    if (input.rounds) return yield* flow.continueAsNew({ ...input, rounds: input.rounds - 1 });
    yield* flow.call(a, input.month);
    return input.month;
  },
});
export const parent = workflow((flow, input: { month: number }) => flow.child(child.of('c'), input));
/** The only error with which a run of these tests may fail. */
export const NO_ADDRESS = 'no address';
export const ERASE = { envelope: plainEnvelope('erase', '') };

/** Runs by their keys. `settle` delivers their messages to each other. */
export function family(wallMs: number = 1) {
  const runs = new Map<string, TestRun>();
  let sent = 0;
  function add(code: { readonly name: string }, id: string): TestRun {
    const run = runOf(code, { id, wallMs });
    runs.set(entityKey(code.name, id), run);
    return run;
  }
  function settle(): void {
    for (const [from, run] of runs) {
      const { outbox = [], timers } = run.record;
      const item = outbox.find(({ kind }) => kind === 'send');
      if (item === undefined && timers[0]?.delayMs !== 0) continue;
      if (item === undefined) run.fire();
      else {
        run.record = withOutbox(run.record, outbox.toSpliced(outbox.indexOf(item), 1));
        const id = String((sent += 1) + 1_000);
        expect(['', NO_ADDRESS]).toContain(
          runs.get(item.to)?.handle(item.message, { envelope: { ...plainEnvelope('send', id), from } }),
        );
      }
      return settle();
    }
  }
  function tell(run: TestRun, message: unknown): TestRun {
    run.ask(message);
    settle();
    return run;
  }
  const inner = add(child, 'c');
  return {
    add,
    settle,
    tell,
    inner,
    parentOf: (id: string, start: object) => tell(add(parent, id), { start }),
  };
}
