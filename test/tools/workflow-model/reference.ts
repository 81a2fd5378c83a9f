/** The reference for all runs of a case: an operator's actions, and the messages between parents and children. */

import { bodyOf, CALLS, childOf, isOneOf, TIMERS, type Case } from './cases.js';
import { askChildrenAgain, fixedCode } from './reference-past.js';
import {
  cancel,
  codesOf,
  end,
  FAILURE,
  goOn,
  nameOfCall,
  stepEnded,
  type Letter,
  type Run,
} from './reference-run.js';
import type { RunView, World } from './world.js';

export interface Reference extends World {
  /** Whether the run has failed, and the fixed code takes all steps that it has taken. */
  mayResume(run: string): boolean;
}

/** @param isReleased it follows releases up to 0.5.0: a `resume` asks no child again, and a cancellation gives no warning. */
export function createReference({ main, readsLate }: Case, isReleased = false): Reference {
  let state = {
    runs: new Map<string, Run>(),
    mail: [] as (Letter & { readonly from: string })[],
    fixed: new Set<string>(),
  };

  function start(id: string, name: string, parents: Run['parents']): Run {
    const run: Run = {
      id,
      name,
      parents,
      isOfClient: parents.length === 0,
      status: 'running',
      ...codesOf(bodyOf(main, id), state.fixed.has(id)),
      waits: new Map(),
      requests: new Map(),
      signals: [],
      events: [],
      letters: [],
    };
    goOn(run);
    return run;
  }

  function keep(run: Run): true {
    if (run.isNew) goOn(Object.assign(run, { isNew: false }));
    state.runs.set(run.id, run);
    state.mail.push(...run.letters.splice(0).map((letter) => ({ ...letter, from: run.id })));
    return true;
  }

  function advance(run: Run): true {
    if (run.status === 'running') goOn(run);
    return keep(run);
  }

  function receive(letter: Letter): unknown {
    const { to, tie } = letter;
    const run = state.runs.get(to);
    const refuse = (more: object): unknown =>
      state.mail.push({
        type: 'ended',
        from: to,
        to: tie.run,
        tie,
        value: FAILURE,
        hasFailed: true,
        ...more,
      });
    const others = run?.parents.filter(({ name, part }) => name !== tie.name || part !== tie.part) ?? [];
    switch (letter.type) {
      case 'start':
        if (to === tie.run || (run === undefined && letter.isAskedAgain)) return refuse({});
        if (run === undefined) return keep(start(to, letter.name, [tie]));
        run.parents.push(tie);
        if (run.status !== 'running') end(run, run.status);
        return keep(run);
      case 'gone':
        return run && Object.assign(run, { parents: others });
      case 'cancel':
        if (run === undefined || others.length === run.parents.length) return refuse({ isEcho: true });
        if (letter.begunBy !== to && others.length === 0 && !run.isOfClient) {
          cancel(run, letter.again, letter);
          return keep(run);
        }
        run.parents = others;
        return refuse({ goesOn: letter.begunBy !== to });
      case 'ended': {
        const wait = run?.name === tie.name ? run.waits.get(tie.part) : undefined;
        if (run === undefined || wait === undefined) return undefined;
        const isStopped = run.status === 'running' && run.code.open.get(tie.part)?.stoppedBy !== undefined;
        if (letter.isEcho && !wait.isLoser && !isStopped) return undefined;
        // A child that an error has cancelled stays cancelled.
        const isAbandoned = isStopped && run.code.open.get(tie.part)?.stoppedBy === 'error' && !letter.goesOn;
        const { value, hasFailed, goesOn: isCutShort } = letter;
        stepEnded(run, { id: tie.part, value, hasFailed, isCutShort, isAbandoned });
        return advance(run);
      }
    }
  }

  function viewOf({ status, output, waits, events, isNotUndone }: Run): RunView {
    const shown: Record<number, string> = {};
    for (const [id, { step, state: how }] of waits) {
      const list = step.part.type === 'early' && readsLate ? [step.signal, 'late'] : [step.signal];
      if (!childOf(step.part)) shown[id] = isOneOf(CALLS, step.part) ? `${how} ${JSON.stringify(list)}` : how;
    }
    return { status, output, waits: shown, events, isNotUndone: isNotUndone === true && !isReleased };
  }

  const runOf = (id: string): Run => state.runs.get(id) as Run;
  return {
    command(id, command) {
      // The cancellation of a failed run may be refused after it has run code, so it works on a copy.
      const known = 'start' in command ? start(id, id, []) : runOf(id);
      const run = known.status === 'failed' && 'cancel' in command ? structuredClone(known) : known;
      if ('start' in command) return run.status !== 'failed' && keep(run);
      if ('cancel' in command) return cancel(run, command.again === true) && keep(run);
      if ('signal' in command) run.signals.push(command.signal);
      else if (run.status === 'done') return false;
      else end(run, 'cancelled');
      return advance(run);
    },
    mayResume: (id) => runOf(id).status === 'failed' && fixedCode(runOf(id)) !== undefined,
    resume(id) {
      const run = structuredClone(runOf(id));
      Object.assign(run, { status: 'running', code: fixedCode(run) });
      if (!isReleased && !run.isCancelling) askChildrenAgain(run);
      if (run.code.main.outcome === 'error') return false;
      goOn(run);
      if (run.status === 'failed') return false;
      state.fixed.add(id);
      return keep(run);
    },
    end(id, part, value) {
      const run = runOf(id);
      const wait = run.waits.get(part);
      const isTimer = wait !== undefined && isOneOf(TIMERS, wait.step.part);
      const isCutShort = value === undefined && wait?.state !== 'open';
      stepEnded(run, { id: part, value: isTimer ? null : (value ?? FAILURE), isCutShort });
      advance(run);
    },
    erase(id) {
      state.mail = state.mail.filter(({ from, type }) => from !== id || type !== 'start');
      // The parents learn it before the children.
      for (const status of ['failed', 'cancelled'] as const) end(runOf(id), status);
      keep(runOf(id));
      state.runs.delete(id);
    },
    deliver() {
      while (state.mail.length > 0) {
        const lines = state.mail.map(({ from, to }) => `${from} ${to}`);
        receive(state.mail.splice(lines.indexOf(lines.toSorted()[0] as string), 1)[0] as Letter);
      }
    },
    backUp() {
      const copy = structuredClone(state);
      return () => void (state = structuredClone(copy));
    },
    view: () => Object.fromEntries([...state.runs].map(([id, run]) => [id, viewOf(run)])),
    keyOf: (id, part) => nameOfCall(runOf(id), part),
  };
}
