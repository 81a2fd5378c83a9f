/** Timelines whose traces are of the store, unless a test gives another adapter. */

import type { Scenario } from '../../../../sim/scenario/scenario.js';
import type { Trace } from '../../../../sim/store/defaults.js';
import type { KeyValueScenario } from '../../../../sim/store/settings.js';
import { nodeSubject } from '../../../../sim/store/trace/node-subject.js';
import type { TraceHeader as AnyTraceHeader } from '../../../../sim/trace/record.js';
import type { TraceSubject } from '../../../../sim/trace/subject.js';
import {
  buildTimeline as buildAnyTimeline,
  type Timeline as AnyTimeline,
} from '../../../../sim/trace/timeline.js';

export type TraceHeader<Tried extends Scenario = KeyValueScenario> = AnyTraceHeader<Tried>;

export interface Timeline extends AnyTimeline {
  readonly trace: Trace;
}

export function buildTimeline(trace: Trace<Scenario>, subject: TraceSubject = nodeSubject): Timeline {
  return buildAnyTimeline(trace, subject) as Timeline;
}
