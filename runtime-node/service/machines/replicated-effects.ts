/** Runs the attempts of effects that the leader's state shows (`core/replicated/calls.ts`). Without an executor, they run in this process. */

import { utf8Bytes, utf8Text } from '../../../core/data/utf8.js';
import { effectFor, runningAttempts } from '../../../core/replicated/calls.js';
import type { Code } from '../../../core/replicated/code.js';
import type { Lead, OpenCall } from '../../../core/replicated/lead.js';
import type { AttemptReport } from '../../../core/replicated/protocol.js';
import {
  executorInProcess,
  type Abort,
  type Executor,
  type Outcome,
} from '../../adapter/host/effect-executor.js';
import type { Log } from '../../adapter/support/log.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';

const LOG_EVERY_MS = 10_000;

/** Returns a function to call after each turn. Without a `Lead`, it aborts all attempts. */
export function createAttempts(
  code: Code,
  executor: Executor | undefined,
  report: (attempt: AttemptReport) => void,
  log: Log,
): (lead: Lead | undefined) => void {
  const running = new Map<string, Abort>();
  const seldom = saySeldom(LOG_EVERY_MS);
  let known: Lead['calls'] | undefined;

  function begin(name: string, { call, failures }: OpenCall): Abort {
    const { id, to, key, version } = call;
    const done = (outcome: Outcome): void => {
      if (outcome instanceof Uint8Array)
        return report({ id, failures, outcome: utf8Text(outcome) as string });
      const { stack, ...failure } = outcome;
      seldom.about(to, (leftOut) =>
        log.warn(
          { event: 'effect-failed', stack, leftOut },
          `the effect "${to}" has failed: ${failure.reason}`,
        ),
      );
      if (running.has(name)) report({ id, failures, outcome: failure });
    };
    const effect = effectFor(code, call);
    if (effect !== undefined)
      return (executor ?? executorInProcess([effect])).run(
        { effect: to, key, input: utf8Bytes(call.input), caller: code.name, version },
        done,
      );
    const later = setImmediate(done, {
      reason: 'it has open calls, but is not in `effects` of the definition: add it again',
    });
    return () => clearImmediate(later);
  }

  return (lead) => {
    if (lead?.calls === known) return;
    known = lead?.calls;
    const wanted = runningAttempts(lead);
    for (const [name, abort] of running) {
      if (wanted.has(name)) continue;
      running.delete(name);
      abort();
    }
    for (const [name, open] of wanted) if (!running.has(name)) running.set(name, begin(name, open));
  };
}
