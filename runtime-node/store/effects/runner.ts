/**
 * Runs the attempts of effects that the node's state asks for (`core/actors/entities/attempts.ts`). The executor decides in which
 * process they run.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import {
  abortedAttempts,
  changedAttempts,
  idempotencyKeyOf,
  type PlacedAttempt,
} from '../../../core/actors/entities/attempts.js';
import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import type { AnyEffect } from '../../../core/machine/effect.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { describeEntityKey } from '../../../core/operations/entity-command.js';
import type { Abort, Executor, Outcome } from '../../adapter/host/effect-executor.js';
import type { Log } from '../../adapter/support/log.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import type { HostedEffects } from '../node-host.js';
import { createReports, hasSucceeded } from './reports.js';

export interface EffectRunner extends HostedEffects {
  /** Starts and aborts attempts to match the node's state. It must be called after each step of the node. */
  readonly follow: (state: Pick<NodeState, 'entities'>) => void;
  /** Aborts the attempts that run. */
  readonly stop: () => void;
}

export interface RunnerOptions {
  readonly effects: readonly AnyEffect[];
  readonly executor: Executor;
  readonly request: (call: ClientCall) => Promise<ClientAnswer>;
  readonly log: Log;
  readonly finishMs?: number;
}

/**
 * How long a stopping node waits for running effects. Together with the leadership hand-over, this fits into the 10 seconds that
 * `docker stop` allows.
 */
const FINISH_MS = 5_000;
const LOOK_EVERY_MS = 10;
const LOG_EVERY_MS = 10_000;
export const MAX_LACKING = 100;

/** Differs for all calls. An idempotency key does not, if the effect names it. */
function nameOfCall({ group, attempt }: PlacedAttempt): string {
  return `${group}-${attempt.id}`;
}

export function createEffectRunner(options: RunnerOptions): EffectRunner {
  const { executor, log, finishMs = FINISH_MS } = options;
  const names = new Set(options.effects.map(({ name }) => name));
  /** The running attempts, each with the function that aborts it. */
  const running = new Map<EffectAttempt, Abort>();
  const lacking = new Map<string, string>();
  const seldom = saySeldom(LOG_EVERY_MS);
  const reports = createReports(options.request, ({ effect, key }) =>
    seldom.about(`lost ${effect}`, (leftOut) =>
      log.warn(
        { event: 'effect-result-lost', leftOut },
        `a result of the effect "${effect}" for ${describeEntityKey(key)} could not be committed, so the effect may run again`,
      ),
    ),
  );
  let known: NodeState['entities'];
  let finished: Promise<void> | undefined;

  function begin(placed: PlacedAttempt): void {
    const { group, attempt } = placed;
    const { effect, input } = attempt;
    const key = idempotencyKeyOf(group, attempt);
    if (finished !== undefined || reports.has(nameOfCall(placed))) return;
    const done = (outcome: Outcome): void => end(placed, outcome);
    const task = { effect, key, input, caller: describeEntityKey(attempt.key) };
    running.set(attempt, names.has(effect) ? executor.run(task, done) : refuse(effect, done));
  }

  function refuse(effect: string, done: (outcome: Outcome) => void): Abort {
    const reason = `this node has no effect "${effect}": export it from the file of --system`;
    if (lacking.size < MAX_LACKING) lacking.set(effect, reason);
    const later = setImmediate(done, { reason });
    return () => {
      clearImmediate(later);
      return 'dropped';
    };
  }

  function end(placed: PlacedAttempt, outcome: Outcome): void {
    const { attempt } = placed;
    if (!(outcome instanceof Uint8Array))
      seldom.about(attempt.effect, (leftOut) =>
        log.warn(
          { event: 'effect-failed', stack: outcome.stack, leftOut },
          `the effect "${attempt.effect}" of ${describeEntityKey(attempt.key)} has failed: ${outcome.reason}`,
        ),
      );
    // For an aborted attempt, only a success is reported. Its failure may come from the abort itself, and would end a newer
    // attempt of the same call.
    if (running.delete(attempt) || hasSucceeded(outcome)) reports.send(nameOfCall(placed), attempt, outcome);
  }

  function abort(attempt: EffectAttempt): void {
    running.get(attempt)?.();
    running.delete(attempt);
  }

  /** Aborts the loser of a race. Its end is still reported, because the run's clean-up waits for it. */
  function abortLoser(placed: PlacedAttempt): void {
    if (running.get(placed.attempt)?.() !== 'dropped') return;
    setImmediate(end, placed, { reason: 'it has lost a race before it began' });
  }

  async function finish(): Promise<void> {
    const open = (): number => running.size + reports.count();
    if (open() === 0) return;
    log.info(
      { event: 'effects-finishing' },
      `waiting up to ${finishMs} ms for ${open()} attempts of effects`,
    );
    const deadline = performance.now() + finishMs;
    while (open() > 0 && performance.now() < deadline) await sleep(LOOK_EVERY_MS);
    if (open() > 0)
      log.warn(
        { event: 'effects-cut' },
        `${open()} attempts of effects have not ended in ${finishMs} ms. The next leader runs them again`,
      );
  }

  return {
    follow({ entities }) {
      if (entities === known) return;
      const { started, ended } = changedAttempts(known, entities);
      const losers = abortedAttempts(known, entities);
      known = entities;
      for (const { attempt } of ended) abort(attempt);
      started.forEach(begin);
      losers.forEach(abortLoser);
    },
    finish: () => (finished ??= finish()),
    stop: () => [...running.keys()].forEach(abort),
    lacking: () => [...lacking].map(([name, reason]) => ({ name, reason })),
    reporting: () => reports.underWay(),
    restarts: () => executor.restarts(),
  };
}
