/** What is recorded of each kind of machine. `sim/recording/player.ts` has the counterparts. */

import type { NodeOptions } from '../../core/settings/options.js';
import type { TimeLimit } from '../../core/entities/define.js';
import type { Step } from '../../core/machine/machine.js';
import type { NodeEffect, NodeEvent } from '../../core/node/host.js';
import type { NodeState } from '../../core/node/state.js';
import type { RecordedMachine, RecordedTurn } from '../../sim/recording/format.js';
import { REDACTED, redactEvent, redactStep } from '../../sim/store/trace/redaction.js';
import { hashAnyStep, hashNodeStep } from '../../sim/recording/step-hash.js';
import type { AnyEffect, AnyEvent } from '../../sim/trace/subject.js';
import type { Frames } from './frames.js';

type AnyStep = Step<unknown, AnyEffect>;
type NodeStep = Step<NodeState, NodeEffect>;

export interface Capture {
  readonly machine: RecordedMachine;
  start(step: AnyStep): unknown;
  beforeTurn?(): void;
  events(events: readonly AnyEvent[], frames: Frames): RecordedTurn[4];
  hash(before: unknown, step: AnyStep): number;
  /** @param step undefined where it threw. */
  extra?(before: unknown, step: AnyStep | undefined): unknown;
  failure(reason: string): string;
  /** The cluster's wall time when the monotonic clock was 0, where the machine knows it. */
  originMs?(state: unknown): number;
}

const UNCHANGED: Pick<Capture, 'start' | 'events' | 'failure'> = {
  start: (step) => step,
  events: (events, frames) => frames.pack(events),
  failure: (reason) => reason,
};

const REDACTING: Capture = {
  machine: { type: 'Redacted' },
  start: (step: NodeStep) => redactStep(undefined, step),
  events: (events: readonly NodeEvent[]) => events.map(redactEvent),
  hash: () => 0,
  extra: (before: NodeState, step: NodeStep | undefined) => step && redactStep(before, step),
  failure: () => `${REDACTED}; the log of the node has the reason`,
  originMs,
};

export function systemCapture(name: string, nodes: number): Capture {
  return { ...UNCHANGED, machine: { type: 'System', name, nodes }, hash: (_, step) => hashAnyStep(step) };
}

/** The node must be made with the options that this returns: how far entity handlers get within their time limit is an input too. */
export function nodeCapture(
  given: NodeOptions,
  isRedacted: boolean,
): Capture & { readonly options: NodeOptions } {
  if (isRedacted) return { ...REDACTING, options: given };
  const { entities, ...options } = given;
  let counts: number[] | undefined;
  const timeLimit: TimeLimit = (work, batch) => {
    // Where the work throws, the replay must get as far.
    const place = (counts ??= []).push(Number.POSITIVE_INFINITY) - 1;
    const isComplete = (entities?.timeLimit ?? unlimited)(work, batch);
    counts[place] = batch?.completed() ?? 0;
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
