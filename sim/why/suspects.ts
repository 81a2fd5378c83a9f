/**
 * Finds which faults, and which explicit delays or losses of messages, a failure needs: the scenario is run without each of them
 * in turn.
 */

import type { Scenario } from '../scenario/scenario.js';
import { isFault, type ScheduledStep } from '../scenario/schedule.js';
import { wordingOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import { runSystem } from '../system/run.js';
import type { System } from '../system/system.js';
import { describeDecision } from '../story/conditions.js';
import { formatFault } from '../story/fault-words.js';
import { faultTimes } from './fault-times.js';

/** A possible cause of a failure: a fault, or the explicit delay or loss of one message. */
export interface Suspect {
  readonly text: string;
  /** When the fault was injected; absent for a message. */
  readonly atUs?: number;
  /** The property that breaks in a run without this suspect; null if that run passes. */
  readonly without: string | null;
}

/** The result of `findSuspects`. */
export interface Suspects {
  readonly tried: readonly Suspect[];
  /** The number of further faults and messages that were not tried. */
  readonly untried: number;
}

const FAULT_STEPS: Readonly<Partial<Record<ScheduledStep['type'], string>>> = {
  Crash: 'crashes',
  FailSync: 'has a sync that fails',
  Read: 'has a read that fails',
  SwapDisk: 'gets another disk',
  Clock: 'has its clocks changed',
};

/** The maximum number of faults, and of messages, that are tried. Each costs a run. */
const MAX_TRIED = 20;

/**
 * Runs the scenario without each of its last faults before `failureUs`, and without each of its first explicit decisions about
 * messages.
 */
export function findSuspects<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  failureUs: number,
): Suspects {
  const { faults, network, schedule } = scenario;
  const { decisions } = network;
  const say = wordingOf(subjectOf(system, scenario));
  const brokenIn = (other: Scenario<Settings>): string | null =>
    runSystem(system, other).failure?.property ?? null;
  if (schedule !== undefined) {
    const all = schedule.steps.filter(isFault);
    const tried = all.slice(-MAX_TRIED).map((step) => ({
      text: `node ${step.node} ${FAULT_STEPS[step.type] ?? step.type}`,
      atUs: step.atUs,
      without: brokenIn({
        ...scenario,
        schedule: { ...schedule, steps: schedule.steps.filter((each) => each !== step) },
      }),
    }));
    return { tried, untried: all.length - tried.length };
  }
  const injected = faultTimes(system, scenario)
    .map((atUs, place) => ({ atUs, place }))
    .filter(({ atUs }) => atUs <= failureUs)
    .sort((a, b) => a.atUs - b.atUs);
  const ofFaults = injected.slice(-MAX_TRIED).map(({ atUs, place }) => ({
    text: faults
      .slice(place, place + 1)
      .map((fault) => formatFault(fault, say))
      .join(),
    atUs,
    without: brokenIn({ ...scenario, faults: faults.toSpliced(place, 1) }),
  }));
  const ofMessages =
    decisions?.list.slice(0, MAX_TRIED).map((decision, place) => ({
      text: describeDecision(decision, say),
      without: brokenIn({
        ...scenario,
        network: { ...network, decisions: { ...decisions, list: decisions.list.toSpliced(place, 1) } },
      }),
    })) ?? [];
  const tried = [...ofFaults, ...ofMessages];
  return { tried, untried: injected.length + (decisions?.list.length ?? 0) - tried.length };
}
