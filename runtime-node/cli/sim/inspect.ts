/** `wavetank replay --inspect`: replays a trace up to a line, and stops there in Node's debugger. */

import inspector from 'node:inspector';
import type { AnyMachine } from '../../../sim/trace/any-machine.js';
import { walkTrace, type Trace, type Walk } from '../../../sim/trace/replay.js';
import type { TraceSubject } from '../../../sim/trace/subject.js';

const DEFAULT_PORT = 9_229;

/** Waits until a debugger connects. `node --inspect=PORT` chooses another port. */
export function inspectLine(subject: TraceSubject, trace: Trace, n: number): Walk {
  if (inspector.url() === undefined) inspector.open(DEFAULT_PORT, '127.0.0.1');
  process.stderr.write(
    `waiting for a debugger, which will stop in line ${n}. Open chrome://inspect, or attach your editor.\n`,
  );
  inspector.waitForDebugger();
  let next = 1;
  function take<Result>(step: () => Result): Result {
    if (next !== n) return step();
    const hasStopped = subject.stopInProgram?.();
    // Step into the next call to see the machine take its turn.
    if (hasStopped === undefined) debugger; // oxlint-disable-line no-debugger
    const result = step();
    if (hasStopped?.() === false)
      process.stderr.write(
        `no statement of your files runs in line ${n}; choose a line that logs, notes or sends data\n`,
      );
    return result;
  }
  const machineOf: TraceSubject['machineOf'] = (...args): AnyMachine => {
    const machine = subject.machineOf(...args);
    return {
      start: (boot) => take(() => machine.start(boot)),
      step: (state, turn) => take(() => machine.step(state, turn)),
    };
  };
  return walkTrace({ ...subject, machineOf }, trace, n, ({ line }) => (next = line.n + 1));
}
