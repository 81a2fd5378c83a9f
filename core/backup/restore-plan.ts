/**
 * Decides a restore from the operator's request and from what the backup store knows. It reads no clock, so computers that restore
 * apart come to the same plan.
 */

import { DEFAULT_SKIP } from '../partition/sequence-skip.js';
import { leafOf } from './catalog.js';
import { foundedClusterId } from './founding.js';
import type { Later } from './newest-sequences.js';
import { BackupError } from './outcome.js';
import type { RestorePlan } from './restore.js';

export interface RestoreChoices extends Pick<
  RestorePlan,
  'chain' | 'timeMs' | 'voters' | 'fencingGap' | 'lockWaitMs' | 'unknownKeys'
> {
  /** The same on all computers, and new for each restore. */
  readonly token: string;
  /** The only node whose folder this computer writes. */
  readonly node?: number | undefined;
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
  /** The nodes whose folders were written one by one. */
  readonly nodes?: readonly number[];
}

const MAX_NOTES = 64;

export interface PlannedRestore {
  readonly plan: RestorePlan;
  /** The ids of the cluster derive from it. It has all that affects the data, so nodes with different data refuse each other. */
  readonly seed: string;
  /** For `withNote`, once nothing can refuse the restore. */
  readonly note: RestoreNote;
}

export function withNote(notes: readonly RestoreNote[], note: RestoreNote): readonly RestoreNote[] {
  if (notes.every(({ id }) => id !== note.id)) return [...notes, note].slice(-MAX_NOTES);
  return notes.map((each) =>
    each.id === note.id ? { ...each, nodes: [...(each.nodes ?? []), ...(note.nodes ?? [])] } : each,
  );
}

/** @throws BackupError if this node's folder was written with this token before. */
export function planRestore(
  choices: RestoreChoices,
  later: Later,
  notes: readonly RestoreNote[],
): PlannedRestore {
  const { token, chain, timeMs, voters, fencingGap, lockWaitMs, unknownKeys } = choices;
  const { node, skip: own = DEFAULT_SKIP } = choices;
  const { checksum } = leafOf(chain);
  const id = foundedClusterId(JSON.stringify([token, checksum, own]));
  const noted = notes.find((note) => note.id === id);
  // The new folder would pass for the member that has run since, and has forgotten its votes and writes.
  if (node !== undefined && noted?.nodes?.includes(node) === true)
    throw new BackupError(
      'TargetConflict',
      `node ${node} was already restored with this --restore-token. Restore all nodes with a new token. ` +
        'If only this node has lost its folder, start it with an empty one',
    );
  const skipped = noted?.skipped ?? (notes.at(-1)?.skipped ?? 0) + own;
  const skip = own === 0 ? 0 : skipped;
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
    note: { id, skipped, ...(node !== undefined && { nodes: [node] }) },
  };
}
