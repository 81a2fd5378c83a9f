/**
 * Checks that an `eventually` property stays true for a while. One true moment is not enough: nodes that elect new leaders for
 * ever also agree again and again, briefly.
 */

export const DEFAULT_STAYS_FOR_PACES = 5;
/** In multiples of `paceMs`. The fault-free phase lasts at least 120 of them, and the system needs some to make the property true. */
export const MAX_STAYS_FOR_PACES = 60;

/** Whether a property has once been true for a while, from a given moment on. */
export class Stayed {
  #sinceUs: number | undefined;
  #hasStayed = false;
  /** The property's result when it was last false. */
  lastVerdict: false | string = false;

  constructor(readonly lastsUs: number) {}

  see(resultOf: () => boolean | string, nowUs: number): boolean {
    if (this.#hasStayed) return true;
    const verdict = resultOf();
    if (verdict !== true) this.lastVerdict = verdict;
    this.#sinceUs = verdict === true ? (this.#sinceUs ?? nowUs) : undefined;
    this.#hasStayed = this.#sinceUs !== undefined && nowUs - this.#sinceUs >= this.lastsUs;
    return this.#hasStayed;
  }
}

/** Tracks one property from the moment at which the run is otherwise complete. */
export class Staying {
  /** How often the property was true and became false again. */
  #relapses = 0;
  /** The property's result when it was last false. */
  lastVerdict: false | string = false;
  #untilUs: number | undefined;

  /** @param endUs the end of the fault-free phase. */
  constructor(
    readonly lastsUs: number,
    readonly endUs: number,
    readonly wakeAt: (atUs: number) => void,
  ) {}

  /** Records a result. Returns whether the property has been true for long enough. */
  see(verdict: boolean | string, nowUs: number): boolean {
    if (verdict !== true) {
      if (this.#untilUs !== undefined) this.#relapses += 1;
      [this.#untilUs, this.lastVerdict] = [undefined, verdict];
      return false;
    }
    if (this.#untilUs === undefined) {
      // A property that became true late, but never relapsed, need only hold until the end of the run.
      this.#untilUs = Math.min(nowUs + this.lastsUs, this.#relapses === 0 ? this.endUs : Infinity);
      if (this.#untilUs > nowUs) this.wakeAt(this.#untilUs);
    }
    return nowUs >= this.#untilUs;
  }

  /** Whether the property has become true more than once, but never for long enough. */
  isRestless(nowUs: number): boolean {
    return this.#untilUs === undefined ? this.#relapses > 1 : this.#relapses > 0 && nowUs < this.#untilUs;
  }
}
