/** The form of programs. They run on hosts, and their reports show requests, statements, commands, files and log lines. */

import type { RunFacts } from '../story/facts.js';
import type { ReportForm } from '../story/form.js';
import { HOSTS_FORM } from '../system/hosts-form.js';
import type { Timeline } from '../trace/timeline.js';
import type { ProgramRun } from './story/actions.js';
import { programSpan, programStory } from './story/programs.js';
import { waitsOfHosts } from './story/waits.js';

/** @param readActions is called once for each timeline. */
export function programsForm(readActions: (timeline: Timeline, facts: RunFacts) => ProgramRun): ReportForm {
  const runs = new WeakMap<Timeline, ProgramRun>();
  function read({ timeline, facts }: { readonly timeline: Timeline; readonly facts: RunFacts }): ProgramRun {
    const run = runs.get(timeline) ?? readActions(timeline, facts);
    runs.set(timeline, run);
    return run;
  }
  return {
    ...HOSTS_FORM,
    storyOf: (run, failure) => programStory(run, read(run), failure, run.plain && read(run.plain())),
    spanOf: (timeline, facts, fromUs, endUs) =>
      programSpan(timeline, facts, read({ timeline, facts }), fromUs, endUs),
    waitsOf: (run) => waitsOfHosts(run, read(run)),
    legendOf: (run) => ({ hasStatements: read(run).actions.some(({ sql }) => sql !== undefined) }),
  };
}
