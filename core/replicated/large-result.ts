/**
 * A command whose rows are too many for one entry. The leader proposes them in batches, which the replicas only keep, as for a
 * migration. The last entry has the command and applies them. No other command runs meanwhile, and a new leader drops the batches.
 */

import { fifoToArray } from '../collections/fifo.js';
import { assert } from '../machine/assert.js';
import type { Draft } from './deciding.js';
import { limitOf } from './internal-limits.js';
import type { LargeResult } from './lead.js';
import { bytesOfPatch, type Edit } from './patch.js';
import type { Replica } from './replica.js';
import {
  beginEntry,
  keepOutcomes,
  stageOf,
  type Heading,
  type MigrationStep,
  type Served,
} from './results.js';
import type { Tuning } from './state.js';
import { EMPTY_TABLE } from './table.js';

/** A command that writes more is large. */
export function largeBytesOf({ partBytes }: Tuning): number {
  return 8 * partBytes;
}

/** Undefined if the draft fits into one entry. */
export function largeResultOf(draft: Draft, heading: Heading, tuning: Tuning): LargeResult | undefined {
  if (draft.bytes <= largeBytesOf(tuning)) return undefined;
  const decisions = fifoToArray(draft.decisions);
  const [handled] = decisions;
  const [decided] = handled?.commands ?? [];
  if (handled === undefined || decided?.patch === undefined) return undefined;
  const { patch } = decided;
  if (patch.edits.length < 2 || bytesOfPatch(patch) <= largeBytesOf(tuning)) return undefined;
  // The followers would never get the other commands, although their clients get answers.
  assert(
    decisions.length === 1 && handled.commands.length === 1,
    () => 'a large result shares its entry with another command',
  );
  return {
    heading,
    edits: patch.edits,
    handled: { ...handled, commands: [{ ...decided, patch: { ...patch, edits: [] }, isStaged: true }] },
    contents: draft.replica.contents,
    agenda: draft.replica.service.agenda,
    answers: fifoToArray(draft.answers),
  };
}

/** The batches for the next entry. A batch becomes a row, so it must not exceed the part of a snapshot. */
export function stagesOf(edits: readonly Edit[], staged: number, tuning: Tuning): readonly MigrationStep[] {
  const steps: MigrationStep[] = [];
  for (let from = staged; from < edits.length && steps.length < limitOf(tuning, 'batchesPerEntry');) {
    const step = stageOf(edits, from, tuning.partBytes);
    steps.push(step);
    from += step.edits.length;
  }
  return steps;
}

/** The replica after the last entry. The members may have changed since the command ran. */
export function withLargeResult(tip: Replica, index: number, large: LargeResult): Served {
  const { heading, handled, contents, agenda } = large;
  const begun = beginEntry(tip, heading);
  const service = { ...begun.service, agenda, staged: EMPTY_TABLE };
  return keepOutcomes({ ...begun, now: handled.now, contents, service }, index, heading, handled);
}
