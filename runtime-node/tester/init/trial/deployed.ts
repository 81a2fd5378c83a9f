/** Adds the replicas and the workers to a service that works alone. Each gets a run, and is left out with a note if it does harm. */

import { oneLine } from '../../../../sim/story/rows.js';
import { howToAdd, type Deployment } from '../deployment/deployment.js';
import type { Guess } from '../guess.js';
import { isBetter, works, type Evidence } from './evidence.js';
import type { Round } from './round.js';

type Tried = Pick<Round, 'guess' | 'evidence'>;

const MAX_CAUSE_CHARS = 240;

export async function tryDeployed(
  { guess, evidence }: Tried,
  deployment: Deployment,
  attempt: (guess: Guess) => Promise<Evidence>,
): Promise<Tried> {
  const { replicas, workers } = deployment;
  if (!works(evidence)) return { guess: { ...guess, deployment }, evidence };

  async function takeFirst(candidates: readonly Guess[], what: string, remedy: string): Promise<void> {
    let cause: string | undefined;
    for (const candidate of candidates) {
      const found = await attempt(candidate);
      if (!isBetter(evidence, found)) return void ([guess, evidence] = [candidate, found]);
      cause ??= found.failure ?? found.obstacle ?? found.replay?.problem;
    }
    const note = `left out ${what}, because a run without faults then fails: ${oneLine(cause ?? 'fewer requests succeed', MAX_CAUSE_CHARS)}. ${remedy}`;
    guess = { ...guess, notes: [...guess.notes, note] };
  }

  if (replicas !== undefined) {
    const scaled = { ...guess, deployment: { replicas, workers: [] } };
    // Replicas that start together on an empty database race to make its tables. In production those exist.
    const prepared: readonly Guess[] =
      guess.schema.type === 'none' && evidence.makesTables === true
        ? [{ ...scaled, schema: { type: 'first start' } }]
        : [];
    await takeFirst(
      [...prepared, scaled],
      `the replicas of ${replicas.source}`,
      'That may be a bug. To see it, copy the host `server`, and give `url` a list',
    );
  }
  for (const worker of workers)
    await takeFirst(
      [{ ...guess, deployment: { ...guess.deployment, workers: [...guess.deployment.workers, worker] } }],
      worker.source,
      howToAdd(worker.entry),
    );
  return { guess, evidence };
}
