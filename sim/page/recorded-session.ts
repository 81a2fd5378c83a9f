/** The session of a failure of which the page has only the report. Programs and databases cannot run in a browser. */

import { ofHosts } from '../scenario/wording.js';
import { allRowsOf } from '../story/all-rows.js';
import type { BugNotes } from '../story/bug-notes.js';
import type { FailureReport } from '../story/report.js';
import { describeMs } from '../story/rows.js';
import { actionsIn, lastActions } from '../system/hosts-form.js';
import { startOf } from './account.js';
import { participantsIn } from './participants.js';
import type { RunFrame } from './protocol.js';
import { locate } from './run.js';
import { stepOfTexts } from './selected-step.js';
import type { Session } from './session.js';
import { wordsOf } from './words.js';

export function recordedSession(bug: BugNotes, report: FailureReport): Session {
  const { property, detail, atMs, rows } = report;
  const endUs = Math.round(atMs * 1_000);
  const count = Math.max(0, ...rows.map(({ step = 0 }) => step));
  // A step that the report leaves out gets the time of the next step that the report has.
  const events = Array.from({ length: count }, (_, i) => ({
    at: Math.round((rows.find(({ step = 0 }) => step > i)?.atMs ?? atMs) * 1_000),
  }));
  const run: RunFrame = {
    verdict: 'invalid',
    failure: { property, detail: detail.join('\n'), atUs: endUs },
    // Only the services with a database need more than Node.
    report: { ...report, hasStatements: bug.needs !== undefined },
    times: { [endUs]: describeMs(atMs) },
    probability: undefined,
    diagram: { events: [], arrows: [] },
    step: undefined,
    state: { summary: [], fields: [], more: 0 },
    calls: [],
    controls: undefined,
    branch: '',
    branches: [],
    actions: [],
    others: [],
    comparison: undefined,
    lesson: undefined,
  };
  return {
    start: startOf(rows, count),
    handle: () => undefined,
    approach: () => false,
    work: () => undefined,
    scenario: () => undefined,
    picture({ position }) {
      const at = locate(events, endUs, position);
      const actions = stepOfTexts(actionsIn(allRowsOf(report), at.n));
      return {
        title: `Gallery: ${bug.id}`,
        ...at,
        place: `Step ${at.n} of ${count}, ${describeMs(at.atUs / 1_000)}`,
        words: wordsOf(ofHosts([]), []),
        count,
        endUs,
        isOver: true,
        notes: [],
        marks: [],
        groups: [1],
        group: 1,
        cluster: { nodes: [], flights: [], cuts: [] },
        run: {
          ...run,
          choice: { request: position.request },
          selected: actions && { title: `Step ${at.n}`, ...actions },
          participants: participantsIn(lastActions({ rows: allRowsOf(report), n: at.n })),
        },
        bug,
      };
    },
  };
}
