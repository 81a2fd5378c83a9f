/**
 * Decides a restore from the operator's request and from what the backup store knows. It reads no clock, so computers that restore
 * apart come to the same plan.
 */

import { DEFAULT_SKIP } from '../partition/sequence-skip.js';
import { leafOf } from './catalog.js';
import { foundedClusterId } from './founding.js';
import type { Later } from './newest-sequences.js';
import type { RestorePlan } from './restore.js';

export interface RestoreChoices extends Pick<
  RestorePlan,
  'chain' | 'timeMs' | 'voters' | 'fencingGap' | 'lockWaitMs' | 'unknownKeys'
> {
  /** The same on all computers, and new for each restore. */
  readonly token: string;
  /** Each sequence skips exactly so many values beyond earlier restores. If absent, it skips `DEFAULT_SKIP`, and more for its age. */
  readonly skip?: number | undefined;
}

/**
 * The backup store has a list of these, oldest first, so that each restore skips beyond those before it. Computers that restore with
 * one token share a note.
 */
export interface RestoreNote {
  readonly id: string;
  /** It includes the values of all earlier notes. */
  readonly skipped: number;
}

const MAX_NOTES = 64;

export interface PlannedRestore {
  readonly plan: RestorePlan;
  /** The ids of the cluster derive from it. It has all that affects the data, so nodes with different data refuse each other. */
  readonly seed: string;
  /** The list to store before the restore; undefined if it stays. */
  readonly notes: readonly RestoreNote[] | undefined;
}

export function planRestore(
  choices: RestoreChoices,
  later: Later,
  notes: readonly RestoreNote[],
): PlannedRestore {
  const { token, chain, timeMs, voters, fencingGap, lockWaitMs, unknownKeys } = choices;
  const { skip: own = DEFAULT_SKIP } = choices;
  const { checksum } = leafOf(chain);
  const id = foundedClusterId(JSON.stringify([token, checksum, own]));
  const noted = own === 0 ? 0 : notes.find((note) => note.id === id)?.skipped;
  const skip = noted ?? (notes.at(-1)?.skipped ?? 0) + own;
  const decided = {
    timeMs,
    voters,
    fencingGap,
    lockWaitMs,
    unknownKeys,
    skip,
    skipsByTime: choices.skip === undefined,
    laterLeaseMs: later.longestLeaseMs,
  };
  const reached = [...later.sequences].map(([name, { record }]) => [
    name,
    record.currentValue,
    record.revision,
  ]);
  return {
    plan: { ...decided, chain, laterSequences: later.sequences },
    seed: JSON.stringify([token, checksum, decided, reached]),
    notes: noted === undefined ? [...notes, { id, skipped: skip }].slice(-MAX_NOTES) : undefined,
  };
}
