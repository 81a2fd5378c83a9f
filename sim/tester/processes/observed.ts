/** What the checks of programs see. */

import type { HttpExchange } from './clients.js';
import type { Mail, ServiceRequest } from './outside-services.js';
import type { Environment } from './protocol.js';

/** The data that a program passed to `note`, with the name of its host and the simulated time in milliseconds, free of clock errors. */
export type Fact<Noted = Readonly<Record<string, unknown>>> = Noted & {
  readonly process: string;
  readonly atMs: number;
};

/**
 * What has happened in a run of programs so far, the oldest first. A check must depend on nothing else, and must not change it.
 * It is called again after each addition to a list that it has read, so `always` need only look at the last item.
 */
export interface Observed<Noted = Readonly<Record<string, unknown>>> {
  /** What the programs have passed to `note`, and the rows of a database's `observe`. */
  readonly facts: readonly Fact<Noted>[];
  /** The requests of `httpClients` that have got their answer, or have been given up. */
  readonly exchanges: readonly HttpExchange[];
  /** The mails that a `mailServer` has accepted. Their senders may never learn of that. */
  readonly mails: readonly Fact<Mail>[];
  /** The requests that an `httpService` has carried out. Their senders may never learn of that. */
  readonly serviceRequests: readonly Fact<ServiceRequest>[];
  /** The lines that processes have written to their standard output or error. */
  readonly logLines: readonly Fact<{ readonly text: string }>[];
  /** The ends of processes: by themselves, by a signal or by a power cut. */
  readonly exits: readonly Fact<object>[];
  /** Undefined while faults go on. Processes may still be restarting after it. */
  readonly faultsEndedAtMs: number | undefined;
  /** The variables that `env` has drawn. */
  readonly env: Environment;
}

/** Checks of programs, by name. Each returns true if it holds, and otherwise false or a text that says what is wrong. */
export type ProgramChecks<Noted = Readonly<Record<string, unknown>>> = Readonly<
  Record<string, (seen: Observed<Noted>) => boolean | string>
>;
