/**
 * Detects when the runs of programs are too narrow to find a bug, or would hide one. Each text is a warning that is shown only if
 * no run of the sweep refutes it: see `Outcome.doubts`.
 */

import type { Outcome } from '../../system/outcome.js';
import type { Attempt, HttpExchange } from './clients.js';
import { HOST_FAULTS, type Notice } from './protocol.js';

export interface BreadthPlan {
  readonly names: readonly string[];
  readonly paceMs: number;
  /** For each host: the option `faults` of a user's program or database, if it has one. */
  readonly chosenFaults?: readonly (readonly string[] | undefined)[];
}

const ONE_AT_A_TIME =
  'no two requests were ever open at once, so no race was tested. Give `httpClients` several `clients`, or run more seeds';
const SHORT_PACE =
  '`paceMs` is below 10, so the faults were very short. It is in milliseconds, not in seconds';
const LEAST_PACE_MS = 10;
const ENDS_PROCESS = ['kill', 'power cut', 'deploy'];
/**
 * With fewer statements for each connection than this, on average, each connection may serve only one request. A lack of
 * interleaving then does not suggest a pool of size one.
 */
const POOLED_STATEMENTS = 10;
/**
 * Connections count as interleaved if two of them each took over from another connection this often. Twice is not enough, because
 * an abandoned connection can come back once with a late statement.
 */
const TURNS = 3;

/** Counts how the connections of one database interleave their statements. */
class Turns {
  /** For each connection: how often one of its statements came directly after a statement of another connection. */
  readonly #turns = new Map<number, number>();
  #statements = 0;
  #last: number | undefined;

  add(connection: number): void {
    this.#statements += 1;
    if (connection !== this.#last) this.#turns.set(connection, (this.#turns.get(connection) ?? 0) + 1);
    this.#last = connection;
  }

  get isPooled(): boolean {
    return this.#statements >= POOLED_STATEMENTS * this.#turns.size;
  }

  get areTaken(): boolean {
    return [...this.#turns.values()].filter((turns) => turns >= TURNS).length > 1;
  }
}

export class ProcessBreadth {
  readonly #started = new Set<string>();
  readonly #writers = new Set<string>();
  readonly #databases = new Map<string, Turns>();
  /** By the name of a request that got a 404: whether it got one before any restart. */
  readonly #notFound = new Map<string, boolean>();
  #lastEndMs: number | undefined;
  #hasOverlap = false;
  #hasSuccess = false;
  #hasRestart = false;

  /** @param clients the host of the built-in clients. */
  constructor(
    readonly plan: BreadthPlan,
    readonly clients: string | undefined,
  ) {}

  hear(host: string, notice: Notice): void {
    if (host === this.clients) return;
    if (notice.type === 'File') this.#writers.add(host);
    else if (notice.type === 'Started') {
      this.#hasRestart ||= this.#hasSuccess && this.#started.has(host);
      this.#started.add(host);
    } else if (notice.type === 'Session' && notice.statement !== undefined) {
      const turns = this.#databases.get(host) ?? new Turns();
      this.#databases.set(host, turns);
      turns.add(notice.statement.connection);
    }
  }

  attempted({ name, status, isSuccess }: Attempt): void {
    this.#hasSuccess ||= isSuccess;
    if (status === 404 && !isSuccess && !this.#notFound.has(name))
      this.#notFound.set(name, !this.#hasRestart);
  }

  exchanged({ sentAtMs, atMs }: HttpExchange): void {
    this.#hasOverlap ||= sentAtMs < (this.#lastEndMs ?? 0);
    this.#lastEndMs = atMs;
  }

  outcome(): Outcome {
    const { names, paceMs, chosenFaults = [] } = this.plan;
    const doubts = new Map<string, boolean>();
    const switchedOff: string[] = [];
    if (paceMs < LEAST_PACE_MS) doubts.set(SHORT_PACE, false);
    if (this.#lastEndMs !== undefined) doubts.set(ONE_AT_A_TIME, this.#hasOverlap);
    for (const [place, host] of names.entries()) {
      const chosen = chosenFaults[place];
      if (chosen === undefined || host === this.clients) continue;
      const off = HOST_FAULTS.filter((kind) => !chosen.includes(kind));
      if (off.length > 0)
        switchedOff.push(`${off.length === HOST_FAULTS.length ? 'all' : off.join(', ')} for ${host}`);
      if (this.#writers.has(host) && !ENDS_PROCESS.some((kind) => chosen.includes(kind)))
        doubts.set(
          `${host} writes files, but was never restarted. If they must survive that, add 'kill' and 'power cut' to its \`faults\``,
          false,
        );
    }
    for (const [host, { areTaken, isPooled }] of this.#databases)
      if (areTaken || (isPooled && this.#hasOverlap))
        doubts.set(
          `${host} was used through one connection at a time, so its transactions did not overlap. Give the service a pool of several, or run more seeds`,
          areTaken,
        );
    for (const [name, isOrdinary] of this.#notFound)
      doubts.set(
        `the request "${name}" got HTTP 404 only after a restart, so data may have been lost. Let \`always\` report that (\`ok\` is false for it), or add 404 to the request's \`status\``,
        isOrdinary,
      );
    return {
      doubts: Object.fromEntries([...doubts].map(([text, isRefuted]) => [text, Number(isRefuted)])),
      switchedOff,
    };
  }
}
