/**
 * The page's one clock, and its step numbers: those of the story. The user's code may see a faster time than the simulator, or the
 * times of a script. So the clock is set at each step of that code, and runs at the story's scale until the next.
 */

import { describeMs } from '../story/rows.js';
import type { Account, UserStep } from './account.js';
import type { Position, RowChoice, Words } from './protocol.js';
import { countWhile, type RunRecord } from './run.js';

type Moment = Required<Position> & Pick<RowChoice, 'taken'>;

export function timeAt({ failure }: RunRecord, account: Account | undefined, at: Moment): string {
  if (account === undefined) return describeMs(at.atUs / 1_000);
  const { steps, timeScale, report } = account;
  const taken = stepsTaken(steps, at);
  if (taken === steps.length && at.atUs === failure?.atUs) return describeMs(report.atMs);
  const last = steps[taken - 1] ?? { atUs: 0, atMs: 0 };
  const runningMs = last.atMs + ((at.atUs - last.atUs) * timeScale) / 1_000;
  return describeMs(Math.min(runningMs, Math.max(last.atMs, steps[taken]?.atMs ?? Infinity)));
}

export function describePlace(record: RunRecord, account: Account | undefined, at: Moment): string {
  const time = timeAt(record, account, at);
  const ofTrace = `${at.n} of ${record.timeline.trace.lines.length}`;
  if (account === undefined || lineNoun(account) === 'step') return `Step ${ofTrace}, ${time}`;
  const { steps } = account;
  const step = steps[stepsTaken(steps, at) - 1]?.step ?? 0;
  return `Step ${step} of ${steps.at(-1)?.step} (line ${ofTrace}), ${time}`;
}

export function lineNoun(account: Account | undefined): Words['line'] {
  return account?.steps.some(({ step, line }) => step !== line) === true ? 'line' : 'step';
}

/** Of several steps at one moment, the chosen one counts as the last. */
export function stepsTaken(steps: readonly UserStep[], { n, atUs, taken = 0 }: Moment): number {
  const chosen = steps[taken - 1];
  if (chosen?.line === n && chosen.atUs === atUs) return taken;
  return countWhile(steps, (step) => step.line <= n && step.atUs <= atUs);
}
