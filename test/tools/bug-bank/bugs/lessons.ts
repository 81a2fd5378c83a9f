/** Mistakes in the goals of lessons, and in the mark of a planted bug. Each is listed under the test that finds it. */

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
  'test/sim/story/report.test.ts': [
    bug(
      'mark-without-proof',
      'a step that only differs from the correct code is called the cause',
      edit('sim/story/divergence.ts', 'tried.findLast(passesIfCorrectFrom)', 'tried[0]'),
    ),
  ],
};
