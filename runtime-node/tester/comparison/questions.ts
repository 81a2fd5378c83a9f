/** Sends the simulator's own queries to hosts: SQL to Postgres, and commands to the host of the clients, which passes them to Valkey. */

import type { HostWorld } from '../../../sim/tester/processes/clients.js';
import type { Inspected, Inspection } from '../../../sim/tester/processes/protocol.js';
import { receiveRequest } from '../../../sim/world/turns.js';
import { callAt, nodeOf } from '../../../sim/world/state.js';
import { waitFor, type Script } from './script.js';

/** The state of a service cannot be read or set. */
export class StateError extends Error {
  /** @param sqlState the code of the error, if Postgres has refused a statement. */
  constructor(
    message?: string,
    readonly sqlState?: string,
  ) {
    super(message);
  }
}

/** The service's stored data is too large to track. Then it cannot be restored for the next trial either, so the run ends. */
export class LimitError extends Error {}

const TIMEOUT_MS = 10_000;

export class Questions {
  readonly #open = new Map<number, (answer: Inspected) => void>();
  #count = 0;

  constructor(readonly world: HostWorld) {}

  /** Returns the rows of each statement, or the replies to the commands. @throws StateError */
  *ask(node: number, inspection: Inspection): Script<readonly unknown[]> {
    const { world } = this;
    const question = (this.#count += 1);
    const { results, error, sqlState } = yield* waitFor<Inspected>((resume) => {
      this.#open.set(question, resume);
      receiveRequest(world, nodeOf(world, node), { type: 'Inspect', question, inspection }, () => undefined);
      callAt(world, world.nowUs + TIMEOUT_MS * 1_000, () =>
        this.hear({ question, results: [], error: 'there is no answer' }),
      );
    });
    if (error !== undefined) throw new StateError(error, sqlState);
    return results;
  }

  /** If the probe (data that a host reports to the simulator) answers a query of `ask`, resumes that query and returns true. */
  hear(probe: unknown): boolean {
    const answer = probe as Partial<Inspected> | undefined;
    if (answer?.question === undefined) return false;
    const resume = this.#open.get(answer.question);
    this.#open.delete(answer.question);
    resume?.(answer as Inspected);
    return true;
  }
}
