/**
 * The clients' judge as a property of an exploration. It sees every distinct history that has an answer. Operations that
 * are under way look like ones that timed out.
 */

import type { Operation } from '../check/linearizability/history.js';
import { askJudge } from '../workload/judgement.js';
import type { Judgement, Workload } from '../workload/workload.js';
import { failureBy } from '../world/state.js';
import { remembered, type ClientHistory } from './client-history.js';
import type { Breach } from './model.js';

export interface HistoryJudge<Answer> {
  readonly breach: (history: ClientHistory<Answer>) => Breach | undefined;
  /** The counts so far. */
  readonly tally: Readonly<Tally>;
}

export interface Tally {
  /** The number of histories with answers that were judged valid or invalid. */
  judged: number;
  /** The reason that the checker gave, if it found nothing to check in a history with answers. */
  unchecked: string | undefined;
  /** The number of histories without a verdict. The next field has the reason for one of them. */
  undecided: number;
  whyUndecided: string | undefined;
}

/** @param see gets each history before it is judged. */
export function historyJudge<Answer>(
  workload: Pick<Workload<never, never, Answer>, 'checks' | 'judge'>,
  see: (history: readonly Operation<unknown, Answer>[]) => void,
): HistoryJudge<Answer> {
  const tally: Tally = { judged: 0, unchecked: undefined, undecided: 0, whyUndecided: undefined };
  const judge = (operations: readonly Operation<unknown, Answer>[]): Judgement => {
    let judgement: Judgement | undefined;
    const failure = failureBy(() => {
      judgement = askJudge('clients.judge', () => workload.judge?.(operations));
    }, 0);
    return failure === undefined
      ? (judgement ?? { verdict: 'valid', failure })
      : { verdict: 'invalid', failure };
  };
  const undecided = (why: string): Record<string, never> => {
    tally.undecided += 1;
    tally.whyUndecided ??= why;
    return {};
  };
  const decide = remembered(({ operations }: ClientHistory<Answer>): { readonly breach?: Breach } => {
    if (operations.every(({ answeredAt }) => answeredAt === undefined)) return {};
    see(operations);
    const { verdict, failure, unchecked } = judge(operations);
    if (verdict === 'unknown') return undecided('its verdict is unknown');
    if (verdict === 'valid') {
      if (unchecked === undefined) tally.judged += 1;
      else tally.unchecked ??= unchecked;
      return {};
    }
    // A judge that requires answers or final reads fails every unfinished run. If it also fails the history without its answers,
    // the failure is not evidence of a bug.
    const silent = judge(operations.map((one) => ({ ...one, answeredAt: undefined, output: undefined })));
    if (silent.verdict === 'invalid')
      return undecided(
        `it fails them without their answers too (${silent.failure?.detail.split('\n', 1)[0]})`,
      );
    tally.judged += 1;
    const { property = workload.checks, detail = 'the judge says that the history is invalid' } =
      failure ?? {};
    return { breach: { property, detail } };
  });
  return { breach: (history) => decide(history).breach, tally };
}
