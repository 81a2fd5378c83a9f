/**
 * The fixed seeds of a stage. Drawn seeds find a rare mistake only by chance, so a grade would depend on `--from`. The fixed seeds run
 * with every `--from`. They are among those of the default, so they show a student nothing new.
 */

import type { ExerciseStage } from './exercise.js';

/** The fixed seeds that are not among the stage's seeds from `from`. */
export function fixedSeedsOf({ seeds, fixedSeeds = 0 }: ExerciseStage, from: number): readonly number[] {
  return Array.from({ length: Math.min(seeds, fixedSeeds) }, (_, i) => i + 1).filter(
    (seed) => seed < from || seed >= from + seeds,
  );
}
