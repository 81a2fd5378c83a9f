/** The faults that act on single file calls: a nearly full disk, a slow disk, and a kill between two changes. */

import type { HostFaultOf } from '../../../../../sim/tester/processes/protocol.js';

type FileFault = HostFaultOf<'FullDisk' | 'SlowDisk' | 'KillAtFileChange'>;

/** An active fault, with what is left of its amount. */
interface Active {
  readonly type: FileFault['type'];
  /**
   * `FullDisk`: the free bytes. `SlowDisk`: the longest delay in milliseconds. `KillAtFileChange`: which change kills, from 1.
   */
  readonly amount: number;
  left: number;
}

export class FileFaults {
  /** The faults that have taken effect. The host collects them after each step. */
  readonly faultEffects: FileFault['type'][] = [];
  readonly #active: Active[] = [];

  /** Begins or ends a fault. The end may come after a power cut, when the host no longer knows of the start. */
  applyFault(fault: FileFault, isOver: boolean): void {
    const { type } = fault;
    const amount =
      type === 'FullDisk' ? (fault.freeBytes ?? 0) : type === 'SlowDisk' ? fault.syncMs : fault.nth;
    if (!isOver) return void this.#active.push({ type, amount, left: amount });
    const place = this.#active.findIndex((each) => each.type === type && each.amount === amount);
    if (place >= 0) this.#active.splice(place, 1);
  }

  /** The number of bytes by which files can still grow. */
  get freeBytes(): number {
    return Math.min(...this.#all('FullDisk').map(({ left }) => left));
  }

  /** The longest time that a call in the thread pool takes; 0 on a healthy disk. */
  get delayMs(): number {
    return Math.max(0, ...this.#all('SlowDisk').map(({ amount }) => amount));
  }

  get killsAtNextChange(): boolean {
    return this.#all('KillAtFileChange').some(({ left }) => left === 1);
  }

  /** A truncation frees space, but never beyond the fault's original amount: whatever has filled the disk takes the rest. */
  grow(bytes: number): void {
    for (const each of this.#all('FullDisk'))
      each.left = Math.max(0, Math.min(each.amount, each.left - bytes));
  }

  countChange(): void {
    if (this.killsAtNextChange) this.faultEffects.push('KillAtFileChange');
    for (const each of this.#all('KillAtFileChange')) each.left -= 1;
  }

  #all(kind: FileFault['type']): readonly Active[] {
    return this.#active.filter(({ type }) => type === kind);
  }
}
