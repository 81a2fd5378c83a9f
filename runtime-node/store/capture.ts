/** Defines what a recording of a real store node contains. `sim/store/recording.ts` has the counterpart that reads it. */

import type { TimeLimit } from '../../core/machine/entity.js';
import type { Step } from '../../core/machine/machine.js';
import type { NodeEffect, NodeEvent } from '../../core/node/host.js';
import type { NodeState } from '../../core/node/state.js';
import type { NodeOptions } from '../../core/settings/options.js';
import type { Interruptions } from '../../sim/recording/format.js';
import { hashNodeStep } from '../../sim/store/trace/step-hash.js';
import { REDACTED, redactEvent, redactStep } from '../../sim/store/trace/redaction.js';
import { UNCHANGED, type Capture } from '../adapter/recorder/capture.js';

type NodeStep = Step<NodeState, NodeEffect>;

const REDACTING: Capture = {
  machine: { type: 'Redacted' },
  start: (step: NodeStep) => redactStep(undefined, step),
  events: (events: readonly NodeEvent[]) => events.map(redactEvent),
  hash: () => 0,
  extra: (before: NodeState, step: NodeStep | undefined) => step && redactStep(before, step),
  failure: () => `${REDACTED}; the log of the node has the reason`,
  originMs,
};

/**
 * The node must be created with the options that this returns. They record how many entity handlers finished within the time
 * limit, which a replay needs as an input.
 */
export function nodeCapture(
  given: NodeOptions,
  isRedacted: boolean,
): Capture & { readonly options: NodeOptions } {
  if (isRedacted) return { ...REDACTING, options: given };
  const { entities, ...options } = given;
  let counts: Interruptions[number][] | undefined;
  const timeLimit: TimeLimit = (work, batch) => {
    // If the work throws, the count of finished handlers stays infinite, so that the replay runs until the same throw.
    const place = (counts ??= []).push(Number.POSITIVE_INFINITY) - 1;
    const isComplete = (entities?.timeLimit ?? unlimited)(work, batch);
    const completed = batch?.completed() ?? 0;
    counts[place] = batch?.cause === undefined ? completed : [completed, batch.cause];
    return isComplete;
  };
  return {
    ...UNCHANGED,
    options: entities === undefined ? options : { ...options, entities: { ...entities, timeLimit } },
    machine: { type: 'Node', options, entities: entities?.types.map(({ name }) => name) ?? [] },
    beforeTurn: () => (counts = undefined),
    hash: hashNodeStep,
    extra: () => counts,
    originMs,
  };
}

function unlimited(work: () => void): boolean {
  work();
  return true;
}

function originMs({ time }: NodeState): number {
  return time.estimateMs;
}
