/** Checks that no node takes a right clock for a wrong one, in runs whose clocks are right. */

import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { PropertyBroken } from '../../world/state.js';
import { driftPercentOf, wallSpreadOf } from '../leases.js';
import type { KeyValueScenario } from '../settings.js';
import type { NodeObserver } from './node-observer.js';

export function watchRightClocks(observer: NodeObserver, scenario: KeyValueScenario): NodeObserver {
  if (!hasEqualClocks(scenario)) return observer;
  return {
    ...observer,
    stepped(node, before, turn, step, bent) {
      observer.stepped(node, before, turn, step, bent);
      const { lastWrong } = step.state.time;
      if (lastWrong === undefined || lastWrong === before.time.lastWrong) return;
      throw new PropertyBroken(
        'a right clock is used',
        `node ${node} takes its wall clock to be ${lastWrong.aheadMs} ms ahead, but all clocks are right`,
      );
    },
  };
}

function hasEqualClocks(scenario: KeyValueScenario): boolean {
  const { maxClockErrorMs = NODE_TUNING.maxClockErrorMs.default } = scenario.settings.node;
  return driftPercentOf(scenario) === 0 && wallSpreadOf(scenario) < maxClockErrorMs / 4;
}
