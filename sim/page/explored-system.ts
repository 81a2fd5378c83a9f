/** A counterexample of `explore --system` as a run: from its trace, or from the steps that `--json` prints. */

import { follow, type Schedule } from '../explore/schedule.js';
import { recordWay, systemModel, type SystemBound } from '../explore/system-model.js';
import { count } from '../scenario/fault-shapes.js';
import type { Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnySystem } from '../system/system.js';
import { TRACE_FORMAT, type TraceHeader } from '../trace/record.js';
import type { Trace } from '../trace/replay.js';
import { requireShape } from './problems.js';
import { replayedRun } from './replayed-run.js';
import type { Run } from './run.js';

const FROM_EXPLORE = 'Use a file that "wavetank explore" wrote.';
/** The model allocates lists of these lengths. */
const MOST = { nodes: 128, requests: 10_000 };

/** The system that `explore` takes for this one. */
export function exploredIn(system: AnySystem): AnySystem {
  return formOf(system).exploring.abstraction ?? system;
}

/** @param isRecorded false for a trace that the current code has just made, which has nothing to compare with. */
export function exploredTraceRun(trace: Trace<Scenario>, system: AnySystem, isRecorded = true): Run {
  const { scenario, failure } = trace.header;
  const run = replayedRun(trace, subjectOf(system, scenario), isRecorded);
  run.record.check = failure
    ? (formOf(system).checkOf?.(failure.property) ??
      system.properties?.find(({ name }) => name === failure.property)?.holds)
    : undefined;
  return run;
}

/** Takes the steps again, and checks their result with the current code. */
export function exploredSystemRun({ settings, steps }: Schedule, given: AnySystem): Run {
  const { variant, ...rest } = settings;
  requireShape(count(FROM_EXPLORE), rest['seed'], 'settings.seed');
  requireShape(count(FROM_EXPLORE, 1, MOST.nodes), rest['nodes'], 'settings.nodes');
  requireShape(count(FROM_EXPLORE, 0, MOST.requests), rest['requests'], 'settings.requests');
  if (typeof rest['bounds'] !== 'object' || rest['bounds'] === null)
    throw new Error(`settings.bounds is missing. ${FROM_EXPLORE}`);
  const bound = rest as unknown as SystemBound;
  const system: AnySystem =
    typeof variant === 'string' ? { ...given, storm: (seed) => ({ ...given.storm(seed), variant }) } : given;
  return formOf(system).surround(() => {
    const model = systemModel(system, bound);
    const { states, actions, stuck } = follow(model, steps);
    const last = states.at(-1) as (typeof states)[number];
    const [breach] = model.properties.flatMap((property) =>
      property.type === 'Always' ? (property.breach(last) ?? []) : [],
    );
    const { scenario, lines } = recordWay(system, bound, actions);
    const header: TraceHeader<Scenario> = {
      wavetank: 'trace',
      format: TRACE_FORMAT,
      version: '',
      about: '',
      origin: 'exploration',
      scenario,
      failure: breach === undefined ? null : { ...breach, atUs: lines.at(-1)?.at ?? 0 },
    };
    const run = exploredTraceRun({ header, lines }, system, false);
    if (stuck !== undefined)
      run.record.notes.push(
        `Step ${actions.length + 1} cannot be taken with this version of the code: ${stuck.step}`,
      );
    else if (breach === undefined)
      run.record.notes.push('With this version of the code nothing is broken at the end.');
    return run;
  });
}
