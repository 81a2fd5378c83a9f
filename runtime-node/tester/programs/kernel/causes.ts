/**
 * Follows each callback of a host back to the request that caused it. A timer has the cause of the callback that set it, and an
 * answer has the cause of its question. The comparison tells requests from background jobs in this way.
 *
 * `run/origins.ts` follows single promises. That is exact for many concurrent requests, but too slow for every run.
 */

import type { CausedWrite, Trigger } from '../../../../sim/tester/processes/protocol.js';

interface Socket {
  readonly ends: { readonly id: number; readonly isClient: boolean };
}

export class Causes {
  /** The cause of the running callback. Undefined for what the program does by itself. */
  now: Trigger | undefined;
  readonly #writes: CausedWrite[] = [];
  readonly #questions = new WeakMap<Socket, { readonly cause: Trigger | undefined; isAnswered: boolean }>();

  /** The cause stays set after the task, for its promise jobs. */
  bind(task: () => void): () => void {
    const cause = this.now;
    return () => {
      this.now = cause;
      task();
    };
  }

  writes(socket: Socket, offset: number): void {
    if (!socket.ends.isClient) return;
    this.#writes.push({ connection: socket.ends.id, offset, cause: this.now });
    // If a request and a job share a connection, one read may answer both. The request then takes precedence.
    if (this.now !== undefined || this.#questions.get(socket)?.isAnswered !== false)
      this.#questions.set(socket, { cause: this.now, isAnswered: false });
  }

  /** @param offset the number of bytes up to the end of this read. */
  reads(socket: Socket, offset: number): void {
    const question = this.#questions.get(socket);
    if (!socket.ends.isClient) this.now = { connection: socket.ends.id, offset };
    else if (question !== undefined) {
      this.now = question.cause;
      question.isAnswered = true;
    }
  }

  finishTurn(): readonly CausedWrite[] {
    this.now = undefined;
    return this.#writes.splice(0);
  }
}
