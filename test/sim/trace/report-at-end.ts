/** The steps and the states of a failure report, for a run whose end stands for the failure. */

import { factsOfScenario } from '../../../sim/story/facts.js';
import { storyText } from '../../../sim/story/report-text.js';
import { reportOf } from '../../../sim/story/report.js';
import type { Timeline } from '../../../sim/trace/timeline.js';
import { defined } from '../../support/defined.js';

export function reportAtEnd(timeline: Timeline): string {
  const facts = factsOfScenario(timeline.trace.header.scenario);
  const atUs = defined(timeline.moments.at(-1)).line.at;
  const report = reportOf({ timeline, facts }, { property: '', detail: '', atUs });
  return [...storyText(report), ...report.verbose.states].join('\n');
}
