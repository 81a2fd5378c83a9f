/** The history of the calls that programs report with `record`. A call stays unanswered if its process ends first. */

import type { Operation } from '../../check/linearizability/history.js';
import type { RunNotice } from './protocol.js';

export class RecordedCalls {
  readonly history: Operation<unknown, unknown>[] = [];
  /** For each host whose process runs: maps the number of each unanswered call to its index in the history. */
  readonly #open = new Map<string, Map<number, number>>();

  started(process: string): void {
    this.#open.set(process, new Map());
  }

  /** @returns whether the process was running. */
  ended(process: string): boolean {
    return this.#open.delete(process);
  }

  invoked(
    process: string,
    { call, key, input }: Extract<RunNotice, { type: 'Invoked' }>,
    atUs: number,
  ): void {
    const id = this.history.length;
    this.#open.get(process)?.set(call, id);
    this.history.push({
      id,
      client: process,
      key,
      input,
      invokedAt: atUs,
      answeredAt: undefined,
      output: undefined,
    });
  }

  /** @returns whether the call was open. */
  returned(
    process: string,
    { call, output }: Extract<RunNotice, { type: 'Returned' }>,
    atUs: number,
  ): boolean {
    const open = this.#open.get(process);
    const operation = this.history[open?.get(call) ?? -1];
    open?.delete(call);
    if (operation === undefined) return false;
    this.history[operation.id] = { ...operation, answeredAt: atUs, output };
    return true;
  }
}
