/** A run that the simulator makes while the user watches. */

import type { Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnyRunListener } from '../system/run-listener.js';
import { beginRun } from '../system/run.js';
import type { AnySystem } from '../system/system.js';
import { MAX_EVENTS, observeRecord, type Run } from './run.js';

/** The simulator runs this far ahead of the user, so that the page knows when each message in flight arrives. */
const LOOKAHEAD_US = 500_000;
const SLICE_US = 50_000;

/** Starts a simulation that advances on demand. @param toEnd whether the run continues to its verdict without waiting for the user. */
export function simulatedRun(system: AnySystem, scenario: Scenario, toEnd: boolean): Run {
  const { record, observer } = observeRecord(scenario, subjectOf(system, scenario));
  const { lines } = record.timeline.trace;
  const { surround } = formOf(system);
  const nowUs = (): number => run.world.nowUs;
  const listener: AnyRunListener = {
    ...observer(nowUs),
    answered: (ask, answer) => void record.answers.push({ ask, answer, atUs: nowUs() }),
  };
  const run = surround(() => beginRun(system, scenario, { listeners: [listener] }));
  const advance = (): boolean => {
    if (record.isOver) return false;
    record.endUs += SLICE_US;
    // Set first, so that the run counts as over if the system throws.
    record.isOver = true;
    if (surround(() => run.advance(record.endUs))) {
      const report = surround(() => run.report());
      const { verdict, failure, excuse } = report;
      Object.assign(record, { report, verdict, failure, endUs: nowUs() });
      if (excuse !== undefined) record.notes.push(`Note on the verdict: ${excuse}.`);
    } else if (lines.length > MAX_EVENTS) {
      record.notes.push(
        `The page shows up to ${MAX_EVENTS} steps. Run the scenario with "wavetank sim --scenario FILE" for its verdict.`,
      );
    } else record.isOver = false;
    record.lasting = run.world.lasting;
    record.index(Infinity);
    return true;
  };
  return {
    record,
    approach({ n, atUs }) {
      const wantedUs =
        n === undefined
          ? (atUs ?? Infinity)
          : Math.max(atUs ?? 0, n === 0 ? 0 : (lines[n - 1]?.at ?? Infinity));
      return record.endUs < wantedUs + LOOKAHEAD_US && advance();
    },
    work: () => (toEnd && advance() ? `Simulating: ${lines.length} steps` : undefined),
  };
}
