/**
 * Reports the outcomes of attempts to the node. An outcome that ends its call is resent until it is committed; otherwise the
 * effect would run again.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import { reportOf } from '../../../core/actors/entities/attempts.js';
import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import { KeyValueCode, type ClientAnswer, type ClientCall } from '../../../core/operations/command.js';
import { endsCall, type Outcome } from '../../adapter/host/effect-executor.js';
import { createReportLines } from './report-lines.js';

export interface Reports {
  /** @param call a name that no other call has. */
  send(call: string, attempt: EffectAttempt, outcome: Outcome): void;
  /** Whether the final outcome of this call is still being reported to the node. */
  has(call: string): boolean;
  count(): number;
  /** The number of requests that the node has not answered yet. */
  underWay(): number;
}

export interface ReportLimits {
  readonly forMs: number;
  /** The maximum total size of the outcomes that wait to be resent. Beyond it, an outcome is sent only once. */
  readonly maxBytes: number;
}

const LIMITS: ReportLimits = { forMs: 60_000, maxBytes: 64 * 2 ** 20 };
/** The estimated memory of a waiting report, in addition to the effect's input and result. */
const BYTES_OF_REPORT = 2_048;
const [FIRST_PAUSE_MS, LONGEST_PAUSE_MS] = [20, 1_000];

/**
 * @param request rejects when the node has stopped.
 * @param onLost is called for a call whose effect will run again.
 */
export function createReports(
  request: (call: ClientCall) => Promise<ClientAnswer>,
  onLost: (attempt: EffectAttempt) => void,
  limits: ReportLimits = LIMITS,
): Reports {
  const open = new Set<string>();
  const lines = createReportLines();
  let waitingBytes = 0;

  async function isTaken({ key }: EffectAttempt, report: ClientCall): Promise<boolean> {
    const { code } = await lines.take(key, () => request(report));
    return code !== KeyValueCode.mustRetry && code !== KeyValueCode.errored;
  }

  async function deliver(attempt: EffectAttempt, outcome: Outcome): Promise<void> {
    const deadline = performance.now() + limits.forMs;
    const report = reportOf(attempt, outcome);
    if (await isTaken(attempt, report)) return;
    const bytes =
      BYTES_OF_REPORT + attempt.input.length + (outcome instanceof Uint8Array ? outcome.length : 0);
    if (waitingBytes + bytes > limits.maxBytes) return onLost(attempt);
    waitingBytes += bytes;
    try {
      for (let ms = FIRST_PAUSE_MS; performance.now() < deadline; ms = Math.min(2 * ms, LONGEST_PAUSE_MS)) {
        await sleep(ms, undefined, { ref: false });
        if (await isTaken(attempt, report)) return;
      }
      onLost(attempt);
    } finally {
      waitingBytes -= bytes;
    }
  }

  return {
    send(call, attempt, outcome) {
      // A failure that allows a retry is reported only once. If that report is lost, the node times the attempt out.
      if (!endsCall(outcome)) return void isTaken(attempt, reportOf(attempt, outcome)).catch(() => undefined);
      if (open.has(call)) return;
      open.add(call);
      void deliver(attempt, outcome)
        .catch(() => undefined)
        .then(() => open.delete(call));
    },
    has: (call) => open.has(call),
    underWay: () => lines.underWay(),
    count: () => open.size,
  };
}

export function hasSucceeded(outcome: Outcome): boolean {
  return outcome instanceof Uint8Array || outcome.isUnstorable === true;
}
