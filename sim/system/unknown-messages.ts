/**
 * Tells a schedule that a fix has made impossible from one that is out of date. After a fix, a run skips some steps, and may never send
 * a message that the schedule delivers. But other runs still send its type, unless that was renamed or removed.
 */

import type { HostEffect } from '../../core/machine/machine.js';
import type { Scenario } from '../scenario/scenario.js';
import { finding, type Finding } from './findings/finding.js';
import type { RunListener } from './run-listener.js';
import type { System } from './system.js';

/** The seeds of a default sweep. Only a type that none of them sends costs them all. */
const SEEDS = 20;

/** @param run runs a scenario with this listener. */
export function unknownMessages<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  run: (scenario: Scenario<Settings>, listener: RunListener<S, M, Q, A, D>) => void,
): readonly Finding[] {
  const { schedule, variant } = scenario;
  const unseen = new Set(schedule?.steps.flatMap((step) => (step.type === 'Deliver' ? [step.message] : [])));
  const see = (effects: readonly HostEffect<M, A, D>[]): void => {
    for (const effect of effects)
      for (const message of effect.type === 'Send' ? effect.messages : [])
        unseen.delete(system.messageType?.(message) ?? '');
  };
  const listener: RunListener<S, M, Q, A, D> = {
    started: (_node, _boot, { effects }) => see(effects),
    stepped: (_node, _before, _turn, { effects }) => see(effects),
  };
  if (unseen.size > 0) run(scenario, listener);
  for (let seed = 1; seed <= SEEDS && unseen.size > 0; seed += 1)
    run({ ...system.storm(seed), ...(variant !== undefined && { variant }) }, listener);
  return [...unseen].map((type) =>
    finding(
      'a schedule has an unknown message',
      `the schedule delivers messages of the type "${type}", which neither this run nor ${SEEDS} seeds have sent. ` +
        'If you have renamed the type, rename it in the file too. If it is gone, delete the file',
      type,
    ),
  );
}
