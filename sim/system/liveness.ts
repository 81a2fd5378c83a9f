/** Judges `eventually` and `atEnd` in one run: after the faults have ended, and while a lasting condition holds. */

import { callAt } from '../world/state.js';
import type { Unmet } from './check-runner.js';
import type { Check } from './checks.js';
import { takesCosts } from './cost-limits.js';
import { costsLine, typeRows } from './costs.js';
import { ofKind, type PropertyCheck, type PropertyRun } from './property-run.js';
import { Stayed, Staying } from './staying.js';

/** Only the chosen failure is put into words. */
interface FailureAtEnd {
  readonly name: string;
  readonly describe: () => string;
}

export class Liveness<S, M, Q, A, D> {
  /** Both `eventually` and `atEnd`. */
  readonly ends: readonly PropertyCheck<S, D>[];
  readonly eventual: readonly PropertyCheck<S, D>[];
  readonly underLoad: readonly PropertyCheck<S, D>[];
  hasMetLoad = false;
  readonly #run: PropertyRun<S, M, Q, A, D>;
  readonly #paceUs: number;
  #hasEnded = false;
  #stays: readonly { readonly check: Check; readonly staying: Staying }[] = [];
  /** Set while a lasting condition has some checks watched. */
  #watched: (() => readonly Unmet[]) | undefined;

  constructor(
    run: PropertyRun<S, M, Q, A, D>,
    { paceUs, endUs }: Readonly<Record<'paceUs' | 'endUs', number>>,
  ) {
    this.#run = run;
    this.#paceUs = paceUs;
    this.ends = ofKind(run.all, 'eventually', 'atEnd');
    this.eventual = ofKind(run.all, 'eventually');
    this.underLoad = this.eventual.filter(({ property }) => property.underLoad === true);
    this.awaitUntil(endUs);
  }

  /** Begins anew to measure how long each property stays true. */
  awaitUntil(endUs: number): void {
    const { watch } = this.#run;
    const wakeAt = (atUs: number): void => watch.world && callAt(watch.world, atUs, () => undefined);
    this.#stays = this.ends
      .filter(({ property: { staysForPaces = 0 } }) => staysForPaces > 0)
      .map(({ property, ...check }) => ({
        check,
        staying: new Staying(Math.ceil((property.staysForPaces ?? 0) * this.#paceUs), endUs, wakeAt),
      }));
  }

  /** Watches checks during a lasting condition. The result gives those that have not yet stayed true. */
  watch(which: 'all' | 'under load', mostUs: number): () => readonly Unmet[] {
    const { resultAtEnd, context } = this.#run;
    const paceUs = this.#paceUs;
    this.hasMetLoad ||= which === 'under load';
    const open = (which === 'all' ? this.eventual : this.underLoad).map((check) => {
      const { staysForPaces = 0 } = check.property;
      return { check, stayed: new Stayed(Math.min(mostUs, staysForPaces * paceUs)) };
    });
    this.#watched = () =>
      open
        .filter(({ check, stayed }) => !stayed.see(() => resultAtEnd(check), context.nowUs()))
        .map(({ check, stayed }) => ({ name: check.name, words: stayed.lastVerdict || undefined }));
    return this.#watched;
  }

  suspend(): void {
    this.#hasEnded = false;
    this.#watched = undefined;
  }

  seeStep(): void {
    if (this.#hasEnded) this.#haveStayed();
    this.#watched?.();
  }

  mayEnd(): boolean {
    this.#hasEnded = true;
    return this.#haveStayed();
  }

  /** The failures of `atEnd`, and of each `eventually` that does not stay true. */
  failures(): readonly FailureAtEnd[] {
    const run = this.#run;
    const broken = ofKind(this.ends, 'atEnd').flatMap((check) => {
      const result = run.resultAtEnd(check);
      if (result === true) return [];
      const costs = takesCosts(check.property) ? run.hooks.costs?.() : undefined;
      const counts = costs === undefined ? [] : [`${costsLine(costs)}.`, ...typeRows(costs)];
      return { name: check.name, describe: () => run.withStates(result, [...counts, ''].join('\n')) };
    });
    const restless = this.#stays
      .filter(({ staying }) => staying.isRestless(run.context.nowUs()))
      .map(({ check, staying }) => ({
        name: check.name,
        describe: () =>
          run.withStates(
            staying.lastVerdict,
            `it became true again and again after the faults, but did not stay true for ${staying.lastsUs / 1_000} ms. ` +
              `If it need not, give \`eventually\` { staysForPaces: 0 }. `,
          ),
      }));
    return [...broken, ...restless];
  }

  #haveStayed(): boolean {
    const { resultAtEnd, context } = this.#run;
    // Each property must see every state, even while another one is false.
    return !this.#stays
      .map(({ check, staying }) => staying.see(resultAtEnd(check), context.nowUs()))
      .includes(false);
  }
}
