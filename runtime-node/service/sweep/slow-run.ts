/** A slow sweep of a machine repeats one seed with a stopwatch, and says where the time goes. */

import { performance } from 'node:perf_hooks';
import type { HostEvent } from '../../../core/machine/machine.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { many, oneLine } from '../../../sim/story/rows.js';
import { formOf } from '../../../sim/system/form-of.js';
import { beginRun } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';

/** A sweep counts as slow once it exceeds both times: `sweep` in total, and `seed` for each seed. */
const SLOW_MS = { sweep: 10_000, seed: 1_000 };
/** An ordinary step takes a tenth of this. */
const SLOW_STEP_MS = 0.5;
const MAX_KINDS = 64;
const MAX_KIND_CHARS = 60;

export function isSlow(sweepMs: number, seeds: number, jobs: number): boolean {
  return sweepMs >= SLOW_MS.sweep && sweepMs * Math.min(jobs, seeds) >= seeds * SLOW_MS.seed;
}

export function whereTimeGoes(
  system: AnySystem,
  scenario: Scenario,
  nowMs: () => number = performance.now.bind(performance),
): readonly string[] {
  const kinds = new Map<string, { ms: number; steps: number }>();
  const spent = { steps: 0, properties: 0, judge: 0, all: 0 };
  let [steppedAt, events] = [0, 0];
  const note = (kind: string, ms: number): void => {
    const sum = kinds.get(kind) ?? { ms: 0, steps: 0 };
    if (kinds.size < MAX_KINDS || kinds.has(kind)) kinds.set(kind, { ms: sum.ms + ms, steps: sum.steps + 1 });
    spent.steps += ms;
  };
  const measure = (): void => {
    const begunAt = nowMs();
    const look = (): void => void (steppedAt = nowMs());
    const run = beginRun(system, formOf(system).sweeping.withoutPurityChecks?.(scenario) ?? scenario, {
      wrapMachine: (machine) => ({
        ...machine,
        step(state, turn) {
          const at = nowMs();
          const taken = machine.step(state, turn);
          note(kindOf(system, turn.events[0]), nowMs() - at);
          return taken;
        },
      }),
      listeners: [
        {
          started: look,
          stepped: look,
          crashed: look,
          checked: () => void (spent.properties += nowMs() - steppedAt),
        },
      ],
    });
    run.advance(Infinity);
    const endedAt = nowMs();
    ({ events } = run.report());
    spent.judge = nowMs() - endedAt;
    spent.all = nowMs() - begunAt;
  };
  formOf(system).surround(measure);

  const share = (ms: number): string => `${Math.round((100 * ms) / (spent.all || 1))} %`;
  const [[kind, worst] = ['', { ms: 0, steps: 1 }]] = [...kinds].sort(([, a], [, b]) => b.ms - a.ms);
  const stepMs = worst.ms / worst.steps;
  const remedy =
    spent.properties > spent.steps
      ? 'An `always` runs after every step. Let it skip what has not changed, or make it an `atEnd`.'
      : stepMs >= SLOW_STEP_MS
        ? 'Look for a loop over a long list there. Your code reads its state through a draft, which is slow for each item: find items by index or key.'
        : 'The steps are quick, but many. Look for needless messages with `wavetank costs`, or take fewer nodes or clients.';
  return [
    `slow: seed ${scenario.seed} takes ${(spent.all / 1_000).toFixed(1)} s for ${many(events, 'event')}: ${share(spent.steps)} in steps of the machine, ` +
      `${share(spent.properties)} in properties, ${share(spent.judge)} in the judge of the history`,
    ...(kind === ''
      ? []
      : [
          `  ${share(worst.ms)} go to ${many(worst.steps, 'step')} for ${kind}, at ${stepMs.toFixed(2)} ms each`,
        ]),
    `  ${remedy}`,
  ];
}

function kindOf({ messageType }: AnySystem, event: HostEvent<unknown, unknown> | undefined): string {
  if (event?.type === 'MessageReceived')
    return `the message ${oneLine(messageType?.(event.message) ?? '', MAX_KIND_CHARS)}`;
  if (event?.type === 'RequestReceived') return 'a request';
  return event?.type === 'TimerFired' ? 'a timer' : 'the disk';
}
