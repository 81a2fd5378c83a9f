/** A service may write when it starts, such as default roles or a backfill. After a crash, that is no work of the request. */

import type { Trial } from '../../scenario/comparison.js';
import { ask, trialOf, type Asking } from './asking.js';
import type { Outcome } from './outcome.js';
import { changedNames } from './rows.js';
import type { Reference } from './verdict.js';

/** The tables and columns that a restart without any request changes too. What the request itself changes is never among them. */
export function* writtenByRestart(
  trial: Trial,
  { answers, changes, exception, statements }: Outcome,
  references: readonly Reference[],
): Asking<readonly string[]> {
  const hasEnded = trial.type === 'fault' && (answers[0]?.status === 0 || exception !== undefined);
  if (!hasEnded || !statements.some(({ when, writes }) => when === 'background' && writes)) return [];
  const ofRequest = references.flatMap((each) => changedNames(each.outcome.changes));
  const others = changedNames(changes).filter((name) => !ofRequest.some((own) => overlap(own, name)));
  if (others.length === 0) return [];
  const ofRestart = changedNames((yield* ask({ ...trialOf('fault', trial, []), fault: 'kill' })).changes);
  return others.filter((name) => ofRestart.includes(name));
}

const overlap = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);
