/** Mistakes in the goals of lessons, and in what the page and `members` claim. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const LESSONS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/page/lessons.long.test.ts': [
    bug(
      'goal-counts-early-write',
      'a write before a crash counts as missed by the node',
      edit('sim/page/lessons/lesson.ts', 'one.atUs >= sinceUs', 'true'),
    ),
    bug(
      'goal-ignores-answer',
      'a coordinator that has answered counts as silent',
      edit('sim/page/lessons/client-lessons.ts', '!now.hasAnswered(coordinator) && ', ''),
    ),
  ],
  'test/sim/page/other-runs.test.ts': [
    bug(
      'replicas-compared-by-size',
      'two maps of one size count as the same',
      edit('sim/page/cluster-picture.ts', 'drawnValues !== undefined ||', ''),
    ),
    bug(
      'new-run-matches-itself',
      'an exploration that ran anew is said to match its record',
      edit('sim/page/explored-system.ts', 'lines }, system, false)', 'lines }, system)'),
    ),
  ],
  'test/sim/page/export.test.ts': [
    bug(
      'piece-taken-by-first-item',
      'an export takes a known piece although a later item has changed',
      edit('sim/page/export/value-pool.ts', 'Object.is(item, items[at + i])', 'true'),
    ),
  ],
  'test/core/node/membership.test.ts': [
    bug(
      'silent-member-lacks-all',
      "a new leader gives its whole log as a silent member's lag",
      edit('core/actors/membership/admin-rules.ts', 'alive || hasConfirmed', 'true'),
    ),
  ],
  'test/core/replicated/node-health.test.ts': [
    bug(
      'silent-replica-lacks-all',
      "a service's new leader gives its whole log as a silent member's lag",
      edit('core/replicated/members.ts', '(match === 0 && !isAlive)', 'false'),
    ),
  ],
  'test/sim/story/report.test.ts': [
    bug(
      'mark-without-proof',
      'a step that only differs from the correct code is called the cause',
      edit('sim/story/divergence.ts', 'tried.findLast(passesIfCorrectFrom)', 'tried[0]'),
    ),
  ],
};
