/** Prepares a lesson, and checks a run against its goals. */

import type { Scenario } from '../../scenario/scenario.js';
import { slowCluster } from '../../store/playground.js';
import { withAction, type Action } from '../actions.js';
import type { LessonFrame } from '../protocol.js';
import { countWhile, type RunRecord } from '../run.js';
import type { AnySystem } from '../../system/system.js';
import { exactlyOnce, leases, twoPhaseCommit } from './client-lessons.js';
import { isLevel, type Cast, type Lesson } from './lesson.js';
import { election, figure8, members, quorums, replication } from './raft-lessons.js';
import { clusterAt, createStage } from './stage.js';
import { LESSON_TITLES, type LessonId } from './titles.js';

const LESSONS: Readonly<Record<LessonId, Lesson>> = {
  election,
  replication,
  quorums,
  'figure-8': figure8,
  leases,
  members,
  'two-phase-commit': twoPhaseCommit,
  'exactly-once': exactlyOnce,
};

export interface OpenLesson {
  readonly title: string;
  readonly scenario: Scenario;
  readonly startUs: number;
  /** The lesson's text and goals for display, with the goals marked that the run has met up to event `n`. */
  frame(record: RunRecord, n: number): LessonFrame;
  solve(): readonly Action[];
}

/** @throws Error for an unknown lesson. */
export function openLesson(id: string, system: AnySystem): OpenLesson {
  if (!Object.hasOwn(LESSONS, id))
    throw new Error(`There is no lesson "${id}". The lessons are ${Object.keys(LESSONS).join(', ')}.`);
  const lesson = LESSONS[id as LessonId];
  const quiet: Scenario = slowCluster(lesson.cluster);
  const stage = createStage(system, quiet, 0);
  const { up, leaders } = stage.until(isLevel);
  const { text, goals, conclusion } = lesson.prepare(stage, [
    ...new Set([...leaders, ...up]),
  ] as unknown as Cast);
  const scenario = stage.actions.reduce((before, action) => withAction(before, action, system), quiet);
  const startUs = stage.nowUs();
  /** For each run: the events at which goals were met, and the last event that was checked. */
  const progress = new WeakMap<RunRecord, { readonly met: number[]; checked: number }>();
  return {
    title: `Lesson ${Object.keys(LESSONS).indexOf(id) + 1}: ${LESSON_TITLES[id as LessonId]}`,
    scenario,
    startUs,
    frame(record, n) {
      const first = countWhile(record.timeline.trace.lines, ({ at }) => at <= startUs);
      const known = progress.get(record) ?? { met: [], checked: 0 };
      progress.set(record, known);
      const { met } = known;
      for (let next = Math.max(first, known.checked) + 1; next <= n; next += 1) {
        if (
          goals[met.length]?.isMet(clusterAt(record, next), clusterAt(record, met.at(-1) ?? first)) === true
        )
          met.push(next);
        known.checked = next;
      }
      const done = countWhile(met, (event) => event <= n);
      return {
        text,
        paper: lesson.paper,
        startUs,
        goals: goals.map((goal, place) => ({ text: goal.text, isMet: place < done })),
        missed: goals[done]?.whyMissed?.(
          clusterAt(record, Math.max(n, first)),
          clusterAt(record, met[done - 1] ?? first),
        ),
        conclusion: done === goals.length ? conclusion : undefined,
      };
    },
    solve() {
      const solver = createStage(system, scenario, startUs);
      goals.reduce(
        (then, goal) => {
          goal.solve(solver, then);
          return solver.until((now) => goal.isMet(now, then));
        },
        solver.until(() => true),
      );
      return solver.actions;
    },
  };
}
