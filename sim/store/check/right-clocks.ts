/** Checks that no node takes a right clock for a wrong one, in runs whose clocks are right. Without probes, messages must be quick too. */

import { NODE_TUNING } from '../../../core/settings/tuning.js';
import type { Fault } from '../../scenario/fault.js';
import { PropertyBroken } from '../../world/state.js';
import { driftPercentOf, wallSpreadOf } from '../leases.js';
import type { KeyValueScenario } from '../settings.js';
import type { NodeObserver } from './node-observer.js';

/** These faults change no clock, and hold back no message on its way. */
const HARMLESS: readonly Fault['type'][] = [
  'Pause',
  'Crash',
  'CrashAtWrite',
  'Isolate',
  'Mute',
  'Deafen',
  'Transfer',
];

export function watchRightClocks(observer: NodeObserver, scenario: KeyValueScenario): NodeObserver {
  const isMeasured = scenario.settings.upgrade === undefined;
  if (!(isMeasured ? hasEqualClocks(scenario) : hasRightClocks(scenario))) return observer;
  return {
    ...observer,
    stepped(node, before, turn, step, bent) {
      observer.stepped(node, before, turn, step, bent);
      const { lastWrong } = step.state.time;
      // Without probes, a node that has just started takes the first reports as they are.
      const isFirst = before.time.source === 'own' && !isMeasured;
      if (isFirst || lastWrong === undefined || lastWrong === before.time.lastWrong) return;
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

function hasRightClocks(scenario: KeyValueScenario): boolean {
  const { network, clocks, faults, settings } = scenario;
  const { maxClockErrorMs = NODE_TUNING.maxClockErrorMs.default } = settings.node;
  return (
    faults.every(({ type }) => HARMLESS.includes(type)) &&
    network.slowChance === 0 &&
    network.bytesPerSecond === 0 &&
    clocks.maxDriftPpm === 0 &&
    wallSpreadOf(scenario) + network.maxDelayUs / 1_000 < maxClockErrorMs / 4
  );
}
