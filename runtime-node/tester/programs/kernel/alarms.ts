/** Timers in the order of their times. Timers of equal time keep the order in which they were set. */

export interface Alarm {
  /** When the alarm fires, in monotonic milliseconds; undefined while it is not set. */
  at: number | undefined;
  fire(): void;
}

export class Alarms<Entry extends Alarm = Alarm> {
  readonly list: Entry[] = [];

  set(alarm: Entry, at: number): void {
    this.clear(alarm);
    alarm.at = at;
    const place = this.#after(at);
    if (place === this.list.length) this.list.push(alarm);
    else this.list.splice(place, 0, alarm);
  }

  clear(alarm: Entry): void {
    if (alarm.at === undefined) return;
    const place = this.list.lastIndexOf(alarm, this.#after(alarm.at) - 1);
    if (place >= 0) this.list.splice(place, 1);
    alarm.at = undefined;
  }

  /** Removes the first alarm if its time has come. */
  takeDue(now: number): Entry | undefined {
    if (this.next() > now) return undefined;
    const alarm = this.list.shift() as Entry;
    alarm.at = undefined;
    return alarm;
  }

  next(): number {
    return this.list[0]?.at ?? Infinity;
  }

  /** The index of the first alarm that is later than `at`. */
  #after(at: number): number {
    let low = 0;
    for (let high = this.list.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((this.list[middle]?.at ?? 0) <= at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
