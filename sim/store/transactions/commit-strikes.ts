/** Draws the strikes (`strikes.ts`) that wait for a step of a shared commit, and finds those steps. */

import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import type { OneRoundCommit } from '../../../core/transactions/one-round/state.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf } from '../../world/chance.js';
import type { NodeObserver } from '../check/node-observer.js';
import type { KeyValueScenario } from '../settings.js';
import { COMMIT_STEPS, type CommitStep, type Strike } from '../strike-settings.js';
import type { AtStep } from '../strikes.js';

/**
 * Adds two strikes to a scenario with bursts and faults. The first crashes a coordinator as soon as it can. The second is of any
 * kind, at any time.
 */
export function withCommitStrikes(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, settings, faults, calm } = scenario;
  if (settings.sideClients?.includes('bursts') !== true || faults.length === 0) return scenario;
  const stream = streamOf(seed, 'fault', 'strikes in commits');
  const downMs = (nth: number): number =>
    drawLogarithmic(stream, 10, 2 * settings.node.electionTimeoutMs, nth, 1);
  const commitStrikes: readonly Strike<CommitStep>[] = [
    {
      atMs: 0,
      after: drawOne(stream, ['voted', 'voted', 'decided'] as const, 0, 2),
      how: 'crash',
      victim: 'actor',
      downMs: downMs(0),
    },
    {
      atMs: drawBelow(stream, calm.atMs, 1, 3),
      after: drawOne(stream, COMMIT_STEPS, 1, 2),
      how: drawOne(stream, ['crash', 'pause'] as const, 1, 4),
      victim: drawOne(stream, ['actor', 'actor', 'driver', 'all'] as const, 1, 5),
      downMs: downMs(1),
    },
  ];
  return { ...scenario, settings: { ...settings, commitStrikes } };
}

export function tellingCommitSteps(observer: NodeObserver, atStep: AtStep<CommitStep>): NodeObserver {
  return {
    ...observer,
    stepped(node, before, turn, step, bent) {
      observer.stepped(node, before, turn, step, bent);
      const [earlier, commits] = [before.coordination?.commits, step.state.coordination?.commits];
      if (commits === undefined || commits === earlier) return;
      radixForEach(commits, ({ commit }, number) => {
        if (commit.members.length === 1) return;
        const known = earlier && radixGet(earlier, number);
        for (const taken of COMMIT_STEPS)
          if (hasTaken(commit, taken) && !(known && hasTaken(known.commit, taken)))
            atStep(node, `shared commit ${taken}`, taken);
      });
    },
  };
}

function hasTaken({ voters, results }: OneRoundCommit, step: CommitStep): boolean {
  if (step === 'voted') return voters.some(({ vote }) => vote?.code === TransactionCode.prepared);
  return step === 'begun' || results.some((result) => result !== undefined);
}
