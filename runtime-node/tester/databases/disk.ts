/**
 * The simulated disk of a database. It stores no files, only the id of the server's state at the last sync. That state survives a
 * power cut.
 */

import type { StoredRecord } from '../../../core/machine/machine.js';
import { writeNumber } from '../../../core/machine/units.js';
import type { HostOutput } from '../../../sim/tester/processes/protocol.js';
import { invariant } from '../programs/own-fault.js';
import { FIRST_STATE } from './real/server.js';

const KEY = 'state';

export class Disk {
  /** The id of the current state of the files, synced or not. This state survives a kill of the process. */
  state: string;
  readonly wasUsed: boolean;
  /** The states to which a failover can go back, the oldest first. */
  #synced: { readonly atMs: number; readonly state: string }[];
  #waiting: { readonly write: number; readonly done: (error: number) => void }[] = [];
  #lastWrite = 0;

  /** @param lagMs the most that a failover can lose. */
  constructor(
    stored: readonly StoredRecord<string>[],
    readonly lagMs: number,
    readonly send: (effect: HostOutput) => void,
  ) {
    this.wasUsed = stored.length > 0;
    this.state = stored.find(({ key }) => key === KEY)?.value ?? FIRST_STATE;
    this.#synced = [{ atMs: -Infinity, state: this.state }];
  }

  sync(state: string, atMs: number, done: (error: number) => void): void {
    const write = (this.#lastWrite += 1);
    this.#waiting.push({ write, done });
    this.#synced = [...this.#synced.slice(this.#placeAt(atMs - this.lagMs)), { atMs, state }];
    this.send({
      type: 'Persist',
      write: writeNumber(write),
      changes: [{ type: 'Put', key: KEY, value: state }],
    });
  }

  completed(write: number): void {
    invariant(
      write <= this.#lastWrite,
      () => `The disk of a database has completed write ${write} of ${this.#lastWrite}`,
    );
    const count = this.#waiting.findLastIndex((each) => each.write <= write) + 1;
    for (const { done } of this.#waiting.splice(0, count)) done(0);
  }

  failed(error: number): void {
    for (const { done } of this.#waiting.splice(0)) done(error);
  }

  /** Fails over to a replica that has only the data that was synced `lostMs` ago. */
  goBack(nowMs: number, lostMs: number): void {
    const kept = this.#synced[this.#placeAt(nowMs - lostMs)];
    this.state = kept?.state ?? this.state;
    this.sync(this.state, nowMs, () => undefined);
    this.#synced = [{ atMs: -Infinity, state: this.state }];
  }

  #placeAt(ms: number): number {
    return Math.max(
      0,
      this.#synced.findLastIndex(({ atMs }) => atMs <= ms),
    );
  }
}
