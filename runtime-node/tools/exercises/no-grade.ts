/** Grading has failed for a reason that says nothing about the solution. The mark stays empty, and is never 0 points. */
export class NoGrade extends Error {}
