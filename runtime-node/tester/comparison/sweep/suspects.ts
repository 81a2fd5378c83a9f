/** Decides which suspects of the comparison need a report: the worst failure of each route, and each cause once. */

import { causeOf } from '../../../../sim/tester/comparison/causes.js';
import type { Found } from '../../../../sim/sweep/comparison-findings.js';
import type { Visit } from '../../../../sim/tester/comparison/plan.js';
import { SEVERITY } from '../../../../sim/tester/comparison/verdict.js';
import { keyOf } from '../../../../sim/system/accept.js';
import { routesOf, type Suspect } from '../examiner.js';

const keyOfSuspect = ({ property, place }: Suspect): string => keyOf({ property, detail: '', place });

export class Reported {
  /** The severity of the worst report, by its property and routes. */
  readonly #worst = new Map<string, number>();
  /** The first suspect of each finding, by its level with one of its names or causes. */
  readonly #firsts = new Map<string, Suspect>();

  constructor(readonly visits: ReadonlyMap<number, Visit>) {}

  add(suspect: Suspect): Found {
    const { property, level, text, routes, severity, trial } = suspect;
    if (level === 'fails')
      this.#worst.set(`${property} ${routes}`, Math.max(severity, this.#severityOf(property, routes)));
    const first = this.firstLike(suspect);
    // A later suspect adds only its name. Otherwise a chain of pairs would join different causes.
    for (const key of this.#keysOf(suspect).slice(0, first && 1)) this.#firsts.set(key, first ?? suspect);
    const { source } = causeOf(trial, this.visits);
    return {
      name: keyOfSuspect(suspect),
      property,
      level,
      text,
      routes: routesOf({ calls: trial.calls }, (step) => this.visits.get(step)?.step.route),
      ...(source !== undefined && { source }),
      ...(first && { sameAs: keyOfSuspect(first) }),
    };
  }

  /** Whether a route that may have the bug has a report that is as bad. */
  covers({ property, routes, severity, isShared, trial }: Suspect): boolean {
    const others = isShared ? trial.calls.map(({ step }) => this.visits.get(step)?.step.route ?? '') : [];
    return [routes, ...others].some((each) => this.#severityOf(property, each) >= severity);
  }

  /** The suspect that was reported for the same cause, unless this one is worse. */
  firstLike(suspect: Suspect): Suspect | undefined {
    return this.#keysOf(suspect)
      .flatMap((key) => this.#firsts.get(key) ?? [])
      .find(({ severity }) => severity >= suspect.severity);
  }

  hasWorstRace(route: string): boolean {
    return this.#severityOf('race', route) === SEVERITY.worst;
  }

  #severityOf(property: string, routes: string): number {
    return this.#worst.get(`${property} ${routes}`) ?? -1;
  }

  #keysOf(suspect: Suspect): readonly string[] {
    const { level, property, place, trial } = suspect;
    return [place, ...causeOf(trial, this.visits).keys].map((key) => `${level} ${property} ${key}`);
  }
}
