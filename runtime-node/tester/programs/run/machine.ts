/**
 * Presents a simulated host as a pure `Machine`. A machine's state cannot hold the heap of a process, so the inputs that led to
 * the state are kept beside it. A step from any state but the newest starts the host again, and repeats those inputs.
 */

import type { Boot } from '../../../../core/machine/machine.js';
import type { HostMachine, HostState, HostStep } from '../../../../sim/tester/processes/protocol.js';
import { noticeOwnError, takeOwnFault } from '../own-fault.js';
import { withEngine, type Engine, type LiveHost } from './engine.js';
import type { HostTurn } from './host.js';

interface Origin {
  readonly boot: Boot<string>;
  readonly turn: HostTurn;
  readonly previous: Origin | undefined;
}

/**
 * The key under which a state keeps the inputs that led to it. It is a non-enumerable symbol, so that tools which print or
 * compare states do not see it.
 */
const ORIGIN = Symbol('origin');

interface Live {
  readonly engine: Engine;
  host: LiveHost | undefined;
  newest: Origin | undefined;
  /** The number of the last call of `surround` in which this host took a turn. */
  usedIn: number;
}

const lives = new Set<Live>();
let engine: Engine | undefined;
let surrounds = 0;
let hasNewMachines = false;

/**
 * Implements `System.surround`, which wraps each run. A machine is not told when its run is over, so a new run disposes of the
 * hosts of earlier runs.
 */
export function surround<Result>(run: () => Result): Result {
  if (engine !== undefined) return run();
  surrounds += 1;
  hasNewMachines = false;
  try {
    return withEngine((chosen) => {
      engine = chosen;
      return run();
    });
  } finally {
    engine = undefined;
    // Clear an internal error that was thrown between two turns, so that it does not end the next run.
    takeOwnFault();
    if (hasNewMachines) for (const live of lives) if (live.usedIn < surrounds) dispose(live);
  }
}

/** For a run inside another one: its hosts are disposed of at its end. */
export function withOwnHosts<Result>(run: () => Result): Result {
  const others = new Set(lives);
  try {
    return run();
  } finally {
    for (const live of lives) if (!others.has(live)) dispose(live);
  }
}

function dispose(live: Live): void {
  live.host?.dispose();
  live.host = live.newest = undefined;
  lives.delete(live);
}

/** An internal error of Wavetank overrides the turn's own result or exception. */
function take(host: LiveHost, turn: HostTurn): HostStep {
  let step: HostStep;
  try {
    step = host.turn(turn);
  } catch (error) {
    noticeOwnError(error);
    throw takeOwnFault() ?? error;
  }
  const fault = takeOwnFault();
  if (fault !== undefined) throw fault;
  return step;
}

export function hostMachine(open: (engine: Engine, boot: Boot<string>) => LiveHost): HostMachine {
  let live: Live | undefined;

  function advance(origin: Origin): HostStep {
    if (engine === undefined) return surround(() => advance(origin));
    if (live?.host === undefined || live.engine !== engine || live.newest !== origin.previous) {
      if (live === undefined) hasNewMachines = true;
      else dispose(live);
      live = { engine, host: open(engine, origin.boot), newest: undefined, usedIn: surrounds };
      lives.add(live);
      const earlier: HostTurn[] = [];
      for (let each = origin.previous; each !== undefined; each = each.previous) earlier.push(each.turn);
      for (const turn of earlier.reverse()) take(live.host as LiveHost, turn);
    }
    live.usedIn = surrounds;
    live.newest = origin;
    const step = take(live.host as LiveHost, origin.turn);
    Object.defineProperty(step.state, ORIGIN, { value: origin });
    return step;
  }

  return {
    start: (boot) =>
      advance({ boot, turn: { now: boot.now, events: [], splitsWrites: false }, previous: undefined }),
    step(state, turn) {
      const { now, events, bend, answers } = turn as typeof turn & Pick<HostTurn, 'answers'>;
      const previous = (state as HostState & { readonly [ORIGIN]: Origin })[ORIGIN];
      const splitsWrites = bend?.('a write arrives in two pieces') === true;
      return advance({
        boot: previous.boot,
        turn: { now, events, splitsWrites, ...(answers && { answers }) },
        previous,
      });
    },
  };
}
