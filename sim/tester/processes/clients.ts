/** The interface between a run and the built-in HTTP clients (`httpClients`), and the records of them that properties see. */

import type { Operation } from '../../check/linearizability/history.js';
import type { Scenario } from '../../scenario/scenario.js';
import type { Finding } from '../../system/findings/finding.js';
import type { World } from '../../world/state.js';
import type { Environment, HostRequest, HostState, Segment } from './protocol.js';

export const ANSWERS = 'the service answers';

/** Whether an HTTP status is a success: 2xx, 101 or 304. A redirect is not, because the handler may never have run. */
export function isSuccessful(status: number): boolean {
  return status === 101 || status === 304 || (status >= 200 && status < 300);
}

/** A request of `httpClients`, as it was drawn. It is the input of an operation in the history. */
export interface HttpRequest {
  /** The request's key in `setup`, `requests` or `final`. */
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

/** A request of `httpClients` with the outcome of its last attempt. */
export interface HttpExchange<Body = unknown> {
  /** The name of the request. */
  readonly name: string;
  /** The number of the client, from 1. */
  readonly client: number;
  readonly request: HttpRequest;
  /** Whether there is an answer with the `status` that the request names, or else with one below 400. */
  readonly ok: boolean;
  /** Undefined without an answer. The request may still have had its effect. */
  readonly status: number | undefined;
  /** The response headers, with lower-case names. */
  readonly headers: Readonly<Record<string, string>>;
  /** The decompressed response body: parsed if its type is JSON, and otherwise text. Undefined without an answer. */
  readonly body: Body;
  /** Why there is no answer, such as `ECONNRESET` or `timeout`. */
  readonly error: string | undefined;
  readonly attempts: number;
  /** When the request was sent, in simulated time, which no host's clock error affects. `atMs` is when the request ended. */
  readonly sentAtMs: number;
  readonly atMs: number;
}

/** Whether the body is JSON without a JSON content type. It stays text, so a property that reads a field of it gets undefined. */
export function isJsonAsText({ headers, body }: HttpExchange): boolean {
  if (typeof body !== 'string' || !/^\s*[{[]/.test(body) || /json/i.test(headers['content-type'] ?? ''))
    return false;
  try {
    JSON.parse(body);
    return true;
  } catch {
    return false;
  }
}

export type HostWorld = World<HostState, Segment, HostRequest, never, string>;

export interface ClientsPlan {
  /** The number of the simulated host on which the clients run. */
  readonly node: number;
  readonly count: number;
  /** For each request, by name: the option of `httpClients` in which it is defined. */
  readonly groups: ReadonlyMap<string, 'setup' | 'requests' | 'final'>;
  readonly serverErrors: 'fail' | 'allow';
  /** The hosts to which the clients send requests. */
  readonly targets: readonly number[];
  /** Whether a client may have several open requests. */
  readonly overlaps: boolean;
  /** Whether the faults begin only once the service answers. If so, the service may throw while it starts, and is then restarted. */
  readonly waitsForStart: boolean;
  /** For requests that are replayed from a file: the wall-clock time at which the requests of this seed were recorded. */
  epochOf?(seed: number): number | undefined;
  start(world: HostWorld, scenario: Scenario<Environment>, listener: ClientsListener): RunningClients;
  /** Runs instead of the workload: repeats each kind of request until it has an answer. */
  poll(world: HostWorld, scenario: Scenario<Environment>, listener: ClientsListener): RunningClients;
}

export interface ClientsListener {
  attempted(attempt: Attempt): void;
  exchanged(exchange: HttpExchange): void;
  /** Called when a final request is skipped, because no client has the earlier answer that it needs. */
  skipped(name: string): void;
  report(finding: Finding): void;
  /** Whether a deployment is under way. One may outlast the faults, and the requests after the faults wait for it. */
  isDeploying(): boolean;
}

/** One attempt to send a request of `httpClients`. A request that is retried has several. */
export interface Attempt {
  readonly name: string;
  readonly method: string;
  /** The host that was asked. */
  readonly node: number;
  readonly sentAtMs: number;
  readonly status: number | undefined;
  readonly error: string | undefined;
  /** Whether the answer has the expected status, or else one below 400 that is not a redirect. */
  readonly isSuccess: boolean;
  /** Whether the answer has the expected status, or one below 500. */
  readonly isAnswered: boolean;
  readonly isLast: boolean;
  /** Whether an attempt of any client was open at the same time. */
  readonly hasMetAnother: boolean;
  /** For a recorded request: its route, and whether the recording has this status for it or `notReplayed` lists it. */
  readonly recorded?: { readonly route: string; readonly isKnown: boolean } | undefined;
  describe(): string;
}

export interface RunningClients {
  /** Receives a probe (data that a host reports to the run) from the clients' host, or from a database that the clients have queried. */
  hear(probe: unknown): void;
  isDone(): boolean;
  /** Describes the answer that the clients still wait for after the faults, and gives the host that should send it. */
  waitsFor(): { readonly node: number; readonly text: string } | undefined;
  history(): readonly Operation<unknown, unknown>[];
}
