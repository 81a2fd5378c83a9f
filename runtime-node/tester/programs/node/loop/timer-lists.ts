/**
 * Node keeps one list for each duration, and runs all due timers of a list before it looks at the next list. So when the loop is late, timers
 * of different durations fire out of the order of their times.
 */

import type { Alarm, Alarms } from '../../kernel/alarms.js';

export interface Timer extends Alarm {
  hasRef(): boolean;
}

/** The timers of one duration. The list's alarm is never later than its first timer. */
class TimerList implements Timer {
  at: number | undefined;
  readonly timers = new Set<Timer>();

  constructor(readonly ms: number) {}

  fire(): void {}

  hasRef(): boolean {
    for (const timer of this.timers) if (timer.hasRef()) return true;
    return false;
  }
}

export class TimerLists {
  readonly #alarms: Alarms<Timer>;
  readonly #lists = new Map<number, TimerList>();

  /** @param alarms holds the lists, and may also hold single timers that are in no list. */
  constructor(alarms: Alarms<Timer>) {
    this.#alarms = alarms;
  }

  add(timer: Timer, ms: number, at: number): void {
    let list = this.#lists.get(ms);
    if (list === undefined) {
      this.#lists.set(ms, (list = new TimerList(ms)));
      this.#alarms.set(list, at);
    }
    list.timers.delete(timer);
    list.timers.add(timer);
    timer.at = at;
  }

  remove(timer: Timer, ms: number): void {
    const list = this.#lists.get(ms);
    timer.at = undefined;
    if (list?.timers.delete(timer) === true && list.timers.size === 0) this.#drop(list);
  }

  /** Yields the timers that are due. The caller fires each before it asks for the next. */
  *takeDue(now: number): Generator<Timer, void> {
    for (let list; (list = this.#alarms.takeDue(now)) !== undefined;) {
      if (!(list instanceof TimerList)) {
        yield list;
        continue;
      }
      for (const timer of list.timers) {
        if (timer.at !== undefined && timer.at > now) {
          this.#alarms.set(list, timer.at);
          break;
        }
        list.timers.delete(timer);
        timer.at = undefined;
        yield timer;
      }
      if (list.timers.size === 0) this.#drop(list);
    }
  }

  all(): Timer[] {
    return [...this.#lists.values()].flatMap(({ timers }) => [...timers]);
  }

  #drop(list: TimerList): void {
    this.#alarms.clear(list);
    if (this.#lists.get(list.ms) === list) this.#lists.delete(list.ms);
  }
}
