/** Makes the input of a failure's report from a replayed record alone, where the simulator does not repeat the run. */

import { factsOfScenario } from '../story/facts.js';
import type { WatchedRun } from '../story/watch.js';
import { formOfSubject } from '../system/form-of.js';
import type { Narration } from '../system/narration.js';
import type { Timeline } from '../trace/timeline.js';
import type { Failure } from '../world/state.js';
import { countWhile, type RunRecord } from './run.js';

/** A recording goes on after its failure, but the story ends there. */
export function watchedRecord({ timeline: whole, breach, check }: RunRecord, failure: Failure): WatchedRun {
  const { header, lines } = whole.trace;
  const isRecording = header.origin === 'recording';
  const last = breach?.n ?? (isRecording ? countWhile(lines, ({ at }) => at <= failure.atUs) : lines.length);
  const timeline: Timeline = {
    ...whole,
    trace: { header: { ...header, failure }, lines: lines.slice(0, last) },
    moments: whole.moments.slice(0, last),
    linesOf: new Map([...whole.linesOf].map(([node, own]) => [node, own.filter((n) => n <= last)])),
  };
  // A recorded node that has failed is explained by its own steps.
  const narration = isRecording && breach === undefined ? undefined : narrationOf(timeline, breach);
  return { timeline, facts: { ...factsOfScenario(header.scenario), narration, check } };
}

/** Every node makes the same calls, so the story follows the node that has made the last one. */
function narrationOf({ subject, moments }: Timeline, breach: RunRecord['breach']): Narration | undefined {
  const { narrate, narrationOf: inForm = (heard) => heard } = formOfSubject(subject);
  if (narrate === undefined) return undefined;
  const surround = subject.surround ?? ((run) => run());
  return surround(() => {
    const node = moments.findLast((moment) => narrate(moment).length > 0)?.line.node;
    const steps = moments
      .filter(({ line }) => line.node === node)
      .flatMap((moment) => {
        const { n, at } = moment.line;
        return narrate(moment)
          .slice(0, n === breach?.n ? breach.calls : undefined)
          .map((call) => ({ ...call, atUs: at, atMs: at / 1_000, line: n, step: n, sentIn: undefined }));
      });
    return steps.length === 0 ? undefined : inForm({ timeScale: 1, steps, waits: () => [] });
  });
}
