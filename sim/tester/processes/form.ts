/** The form of programs. They run on hosts, and their reports show requests, statements, commands, files and log lines. */

import type { RunFacts } from '../../story/facts.js';
import type { ReportForm } from '../../story/form.js';
import type { Commit } from '../../story/request.js';
import type { WatchedRun } from '../../story/watch.js';
import { HOSTS_FORM } from '../../system/hosts-form.js';
import type { Timeline } from '../../trace/timeline.js';
import type { ProgramRun } from './story/actions.js';
import { commitAt } from './story/changed-rows.js';
import { programSpan, programStory } from './story/programs.js';
import { linesAt, requestAt } from './story/selected.js';
import { waitsOfHosts } from './story/waits.js';

const NOT_RUN = 'The changed rows are not known, because the run is too long or could not be repeated here.';

/** @param readActions is called once for each timeline. */
export function programsForm(readActions: (timeline: Timeline, facts: RunFacts) => ProgramRun): ReportForm {
  const runs = new WeakMap<Timeline, ProgramRun>();
  function read({ timeline, facts }: { readonly timeline: Timeline; readonly facts: RunFacts }): ProgramRun {
    const run = runs.get(timeline) ?? readActions(timeline, facts);
    runs.set(timeline, run);
    return run;
  }
  const commits = new WeakMap<Timeline, Map<number, Commit>>();
  function commitOf({ timeline, facts }: WatchedRun, host: string, step: number): Commit {
    // A replay has the server's recorded answers, but no server.
    if (facts.events === undefined) return { step, tables: [], notes: [NOT_RUN] };
    const known = commits.get(timeline) ?? new Map<number, Commit>();
    const commit =
      known.get(step) ?? commitAt(timeline, (timeline.subject.names ?? []).indexOf(host) + 1, step);
    commits.set(timeline, known.set(step, commit));
    return commit;
  }
  return {
    ...HOSTS_FORM,
    storyOf: (run, failure) => programStory(run, read(run), failure, run.plain && read(run.plain())),
    spanOf: (timeline, facts, fromUs, endUs) =>
      programSpan(timeline, facts, read({ timeline, facts }), fromUs, endUs),
    waitsOf: (run) => waitsOfHosts(run, read(run)),
    legendOf: (run) => ({ hasStatements: read(run).actions.some(({ sql }) => sql !== undefined) }),
    // The property of a query has its kind before its name.
    checkNameOf: (run, property) =>
      read(run).queries.has(property) ? property.slice(property.indexOf(' ') + 1) : undefined,
    linesAt: (run, n, request) => linesAt(read(run), n, request),
    requestAt: (run, n, request) =>
      requestAt(read(run), n, request, (host, step) => commitOf(run, host, step)),
  };
}
