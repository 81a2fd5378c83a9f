/** A run that stops after the last step of its schedule, where the user chooses the next one. */

import type { Scenario } from '../scenario/scenario.js';
import type { Trial } from '../schedule/follow.js';
import { nearestMessage } from '../schedule/mail.js';
import { optionsAt, type Standstill } from '../schedule/options.js';
import type { TakenStep } from '../story/facts.js';
import { formOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnyRunListener } from '../system/run-listener.js';
import { beginRun } from '../system/run.js';
import type { AnySystem } from '../system/system.js';
import { handMenu } from './hand-menu.js';
import { observeRecord, type Run } from './run.js';
import { rowsSoFar } from './story.js';

/** @param dropped the serial numbers of the messages that the user has dropped. */
export function handRun(system: AnySystem, scenario: Scenario, dropped: ReadonlySet<number>): Run {
  const { record, observer } = observeRecord(scenario, subjectOf(system, scenario));
  const { surround } = formOf(system);
  const idle = { record, approach: () => false, work: () => undefined };
  const taken: TakenStep[] = [];
  const paused: { standstill?: Standstill } = {};
  const trial: Trial = {
    choose: nearestMessage,
    keepsTimes: false,
    taken: [],
    messages: new Map(),
    pause: (standstill) => void (paused.standstill = standstill),
  };
  return surround(() => {
    const listener: AnyRunListener = {
      ...observer((): number => run.world.nowUs),
      stepTaken: (step) => void taken.push({ step, afterLine: record.timeline.moments.length }),
    };
    const run = beginRun(system, scenario, { listeners: [listener], trial });
    run.advance(scenario.calm.atMs * 1_000 - 2);
    Object.assign(record, { isOver: true, endUs: run.world.nowUs });
    record.index(Infinity);
    if (paused.standstill === undefined) {
      const { verdict, failure } = run.report();
      Object.assign(record, { verdict, failure });
      return idle;
    }
    const paceMs = system.paceMs?.(scenario.settings) ?? 1_000;
    const id = trial.taken.reduce((most, step) => Math.max(most, step.id), 0) + 1;
    const options = optionsAt(paused.standstill, id, paceMs);
    record.waiting = options.messages.filter(({ sent }) => !sent.isDelivered && !dropped.has(sent.serial));
    const menu = handMenu(options, { record, taken, dropped });
    return { ...idle, hand: { ...menu, rows: rowsSoFar(record, taken) } };
  });
}
