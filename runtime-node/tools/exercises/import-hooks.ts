/**
 * The module hooks of the grader's process. They make a grade independent of where a solution lies, and of what lies beside it:
 *
 * - `wavetank` is the copy that grades.
 * - The files that were handed out are the teacher's, also if the student has changed them or has not handed them in.
 *
 * `resolve` returns the result of `next` without awaiting it, so it serves both of Node's ways to register hooks.
 */

export interface Redirects {
  /** By the URL that a handed-out file may have for the solution, without its ending: the URL of the teacher's file. */
  readonly targets: ReadonlyMap<string, string>;
  /** The URLs of the exercise's own files, whose imports stay as they are. */
  readonly ofExercise: ReadonlySet<string>;
}

interface Context {
  readonly parentURL?: string | undefined;
  readonly conditions?: readonly string[] | undefined;
}

let redirects: Redirects | undefined;

export function initialize(given: Redirects): void {
  redirects = given;
}

export function resolve<Result>(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Result,
): Result {
  const { parentURL, conditions = [] } = context;
  if ([...conditions].includes('require')) return next(specifier, context);
  if (/^wavetank(?:\/|$)/.test(specifier)) return next(specifier, { ...context, parentURL: import.meta.url });
  const isOfStudent =
    parentURL?.startsWith('file:') === true && redirects?.ofExercise.has(parentURL) === false;
  const url = isOfStudent && /^(?:\.|file:)/.test(specifier) ? new URL(specifier, parentURL).href : '';
  return next(redirects?.targets.get(withoutEnding(url)) ?? specifier, context);
}

export function withoutEnding(url: string): string {
  return url.replace(/\.m?[jt]s$/, '');
}
