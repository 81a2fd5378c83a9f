/** Defines what is recorded of each kind of machine. `sim/recording/player.ts` has the counterparts. */

import type { Step } from '../../../core/machine/machine.js';
import type { Interrupted } from '../../../core/replicated/time-limits.js';
import type { RecordedMachine, RecordedTurn } from '../../../sim/recording/format.js';
import { hashAnyStep } from '../../../sim/recording/step-hash.js';
import type { AnyEffect, AnyEvent } from '../../../sim/trace/any-machine.js';
import type { Frames } from './frames.js';

type AnyStep = Step<unknown, AnyEffect>;

export interface Capture {
  readonly machine: RecordedMachine;
  start(step: AnyStep): unknown;
  beforeTurn?(): void;
  events(events: readonly AnyEvent[], frames: Frames): RecordedTurn[4];
  hash(before: unknown, step: AnyStep): number;
  /** @param step undefined if the machine threw. */
  extra?(before: unknown, step: AnyStep | undefined): unknown;
  failure(reason: string): string;
  /** The cluster's wall time when the monotonic clock was 0, where the machine knows it. */
  originMs?(state: unknown): number;
}

export const UNCHANGED: Pick<Capture, 'start' | 'events' | 'failure'> = {
  start: (step) => step,
  events: (events, frames) => frames.pack(events),
  failure: (reason) => reason,
};

export function systemCapture(name: string, nodes: number, hasWholeLists: boolean = false): Capture {
  const machine = { type: 'System', name, nodes, ...(hasWholeLists && { hasWholeLists }) } as const;
  return {
    ...UNCHANGED,
    machine,
    hash: (_, step) => hashAnyStep(step),
    extra: (_, step: (AnyStep & Interrupted) | undefined) => step?.interruptions,
  };
}
