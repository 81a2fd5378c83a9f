/** `wavetank replay --inspect`: replays a trace up to a line, and stops there in Node's debugger. */

import inspector from 'node:inspector';
import { copyOf } from '../../../core/data/copies.js';
import type { InspectedTurn } from '../../../core/machine/machine.js';
import type { AnyMachine } from '../../../sim/trace/any-machine.js';
import { walkTrace, type Trace, type Walk } from '../../../sim/trace/replay.js';
import type { TraceSubject } from '../../../sim/trace/subject.js';
import { stopInUserCode } from './stop-in-user-code.js';

const DEFAULT_PORT = 9_229;
const READABLY: Pick<InspectedTurn<never>, 'isTraced' | 'copyForDebugger'> = {
  isTraced: true,
  copyForDebugger: copyOf,
};

/** Waits until a debugger connects. `node --inspect=PORT` chooses another port. */
export function inspectLine(subject: TraceSubject, trace: Trace, n: number): Walk {
  const { stopInProgram } = subject;
  let next = 1;
  let again: (() => unknown) | undefined;
  function take<Result>(step: () => Result, readably: () => unknown = step): Result {
    if (next !== n) return step();
    again = readably;
    const hasStopped = stopInProgram?.();
    const result = step();
    if (hasStopped?.() === false) reportNoStop(n, 'logs, notes or sends data');
    return result;
  }
  const machineOf: TraceSubject['machineOf'] = (...args): AnyMachine => {
    const machine = subject.machineOf(...args);
    return {
      start: (boot) => take(() => machine.start(boot)),
      step: (state, turn) =>
        take(
          () => machine.step(state, turn),
          () => machine.step(state, { ...turn, ...READABLY }),
        ),
    };
  };
  // A program takes each step only once. A machine is pure, so it takes this one again, and earlier lines hit no breakpoint.
  if (stopInProgram !== undefined) waitForDebugger(n);
  const walk = walkTrace({ ...subject, machineOf }, trace, n, ({ line }) => (next = line.n + 1));
  if (stopInProgram === undefined) stopIn(again, n);
  return walk;
}

function stopIn(step: (() => unknown) | undefined, n: number): void {
  if (step === undefined) return reportNoStop(n, 'the replay reaches, and that is no crash');
  waitForDebugger(n);
  const hasStopped = stopInUserCode();
  try {
    step();
  } catch {
    // The replay has reported what the step throws.
  }
  if (hasStopped()) return;
  reportNoStop(n, 'handles a message or applies a command. The debugger stops before the step of Wavetank');
  debugger; // oxlint-disable-line no-debugger
  step();
}

function waitForDebugger(n: number): void {
  if (inspector.url() === undefined) inspector.open(DEFAULT_PORT, '127.0.0.1');
  process.stderr.write(
    `waiting for a debugger, which will stop in line ${n}. Open chrome://inspect, or attach your editor.\n`,
  );
  inspector.waitForDebugger();
}

function reportNoStop(n: number, wanted: string): void {
  process.stderr.write(`no statement of your files runs in line ${n}; choose a line that ${wanted}\n`);
}
