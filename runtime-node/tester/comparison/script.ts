/**
 * Sequential code that waits for events of a simulated world. It runs between the steps of the hosts, and never inside one. A script has
 * one wait at a time, and only that wait may resume it.
 */

import { assert } from '../../../core/machine/assert.js';
import type { HostWorld } from '../../../sim/tester/processes/clients.js';
import { callAt } from '../../../sim/world/state.js';

/** Starts a wait, and calls `resume` once when the wait is over. */
type Wait = (resume: (value: unknown) => void) => void;

export type Script<Value = void> = Generator<Wait, Value, unknown>;

export function* waitFor<Value>(begin: (resume: (value: Value) => void) => void): Script<Value> {
  return (yield begin) as Value;
}

export function runScript<Value>(
  world: HostWorld,
  script: Script<Value>,
  done: (value: Value) => void,
): void {
  const advance = (value: unknown): void =>
    callAt(world, 0, () => {
      const next = script.next(value);
      if (next.done === true) return done(next.value);
      let isOver = false;
      next.value((result) => {
        // A timeout after the answer would cut some later wait short, and a trial would be judged before its end.
        assert(!isOver, () => 'a wait of the comparison ends twice');
        isOver = true;
        advance(result);
      });
    });
  advance(undefined);
}

export function sleep(world: HostWorld, ms: number): Script {
  return waitFor((resume) => callAt(world, world.nowUs + Math.ceil(ms * 1_000), resume));
}
