/** What a trace that ends in a failure shows of it: the line that went wrong, the run that led there, and the members by then. */

import type { Scenario } from '../scenario/scenario.js';
import type { System } from '../system/system.js';
import { lastLine, stateAt, type Timeline } from '../trace/timeline.js';
import { tellExchanges } from './exchanges.js';
import { factsOfRun, factsOfScenario } from './facts.js';
import { focusOf } from './focus.js';
import { tellStory } from './story.js';

/**
 * The story of a failing run, as rows of text.
 *
 * @param file where the trace is, for the commands that show more; absent where it was not written.
 * @param system runs the scenario again. Without it, the story lacks the faults that waited for a step, and where a stall began.
 */
export function tellFailure<Settings, S, M, Q, A, D>(
  timeline: Timeline,
  file?: string,
  system?: System<Settings, S, M, Q, A, D>,
): readonly string[] {
  if (lastLine(timeline) === 0) return [];
  const { nodes, subject } = timeline;
  const scenario: Scenario = timeline.trace.header.scenario;
  const facts =
    system === undefined ? factsOfScenario(scenario) : factsOfRun(system, scenario as Scenario<Settings>);
  if (subject.notesOf !== undefined) {
    const untilUs = timeline.trace.header.failure?.atUs ?? Infinity;
    const more = [
      `more       npx wavetank replay ${file} --debug`,
      `           npx wavetank replay ${file} --inspect LINE`,
    ];
    return [
      'the run in order of time',
      ...tellExchanges(timeline, facts, 0, untilUs),
      ...(file === undefined ? [] : ['', ...more]),
    ];
  }
  const focus = focusOf(timeline, facts);
  const story = tellStory(timeline, facts, focus);
  const members = subject.describeCluster?.(nodes, (id) => stateAt(timeline, id, focus.until)) ?? [];
  return [
    'what led to it',
    ...story.focus,
    '',
    'the run in order of time',
    ...story.rows,
    ...story.rest,
    '',
    'members by then',
    ...members.map((row) => `  ${row}`),
    ...(file === undefined
      ? []
      : [
          '',
          `more       npx wavetank replay ${file} --why ${focus.n}`,
          `           npx wavetank replay ${file} --debug`,
        ]),
  ];
}
