/** A run that stops after the last step of its schedule, where the user chooses the next one. */

import { Stepper } from '../hand/stepper.js';
import type { Scenario } from '../scenario/scenario.js';
import type { TakenStep } from '../story/facts.js';
import { formOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnyRunListener } from '../system/run-listener.js';
import type { AnySystem } from '../system/system.js';
import { handMenu } from './hand-menu.js';
import { observeRecord, type Run } from './run.js';
import { rowsSoFar } from './story.js';

/** @param dropped the serial numbers of the messages that the user has dropped. */
export function handRun(system: AnySystem, scenario: Scenario, dropped: ReadonlySet<number>): Run {
  const { record, observer } = observeRecord(scenario, subjectOf(system, scenario));
  const idle = { record, approach: () => false, work: () => undefined };
  const taken: TakenStep[] = [];
  const listener: AnyRunListener = {
    ...observer((): number => stepper.run.world.nowUs),
    stepTaken: (step) => void taken.push({ step, afterLine: record.timeline.moments.length }),
  };
  const stepper = new Stepper(system, scenario, [listener]);
  const { world } = stepper.run;
  stepper.begin();
  // A wait has moved the fault-free phase. The run stops in the last millisecond before it.
  const waitsUntilUs = (scenario.calm.atMs - 1) * 1_000;
  if (waitsUntilUs > world.nowUs + 1) stepper.waitUntil(waitsUntilUs);
  return formOf(system).surround(() => {
    Object.assign(record, { isOver: true, endUs: world.nowUs });
    record.index(Infinity);
    if (stepper.standstill === undefined) {
      const { verdict, failure } = stepper.run.report();
      Object.assign(record, { verdict, failure });
      return idle;
    }
    const options = stepper.options(stepper.standstill);
    record.waiting = options.messages.filter(({ sent }) => !sent.isDelivered && !dropped.has(sent.serial));
    const menu = handMenu(options, { record, taken, dropped });
    return { ...idle, hand: { ...menu, rows: rowsSoFar(record, taken) } };
  });
}
