/**
 * Decides whether the user's watcher expects a request to be refused, as a test of access rules does. A run has then tested
 * something, although the request never succeeded.
 *
 * A detached copy of the watcher is called with made-up successes of the request, and must reject them. The watcher itself gets
 * only real exchanges, because it may share variables with other checks, other runs and the user's test.
 */

import { gapsInEvidence } from '../../sweep/evidence.js';
import type { Outcome, RequestCount } from '../../system/outcome.js';
import type { HttpExchange } from './clients.js';
import type { Environment } from './protocol.js';
import type { Watcher } from './watcher.js';

const SUCCESSES = [200, 201, 202, 203, 204, 205, 206, 207];
/** A check that reads any other field may reject a success only for its made-up body, or only for this one path. */
const DECIDING_FIELDS: readonly PropertyKey[] = ['name', 'ok', 'status', 'error'];

/**
 * Calls `work` with a copy whose functions share no variable with the original. `isExact` tells whether the calls so far have
 * needed nothing that could not be copied.
 */
export type Detach = <Value>(
  original: Value,
  work: (copy: Value, isExact: () => boolean) => boolean,
) => boolean;

export class Refusals {
  /** By the name of a request: its first exchange with a status from 300 to 499. */
  readonly #examples = new Map<string, HttpExchange>();

  /** @param used the watcher of this run. */
  constructor(
    readonly used: Watcher,
    readonly watch: (env: Environment) => Watcher,
    readonly env: Environment,
    readonly detach: Detach,
  ) {}

  exchanged(exchange: HttpExchange): void {
    const { name, status = 0 } = exchange;
    if (status >= 300 && status < 500 && !this.#examples.has(name)) this.#examples.set(name, exchange);
  }

  /** The outcome of a judged run, with `isRefusalExpected` for each request that must not succeed. */
  marked(outcome: Outcome): Outcome {
    if (this.#examples.size === 0 || gapsInEvidence(outcome).length === 0) return outcome;
    const requests = Object.entries(outcome.requests ?? {}).map(([name, count]): [string, RequestCount] => [
      name,
      this.#isExpected(name, count) ? { ...count, isRefusalExpected: true } : count,
    ]);
    return { ...outcome, requests: Object.fromEntries(requests) };
  }

  #isExpected(name: string, count: RequestCount): boolean {
    const example = this.#examples.get(name);
    const refusals = Object.keys(count.statuses ?? {})
      .map(Number)
      .filter((status) => status < 500);
    if (example === undefined || refusals.length === 0) return false;
    const { used, watch, env } = this;
    if (typeof Reflect.get(used, 'exchanged') !== 'function') return false;
    return this.detach({ used, watch, env, example }, (copy, isExact) => {
      const watchers = [copy.used, newWatcher(copy.watch, copy.env)];
      // A new watcher must agree, or the rejection depends on what has happened in this run.
      return watchers.every((each) => rejectsEverySuccess(each, copy.example)) && isExact();
    });
  }
}

function newWatcher(watch: (env: Environment) => Watcher, env: Environment): Watcher {
  try {
    return watch(env);
  } catch {
    // It needs something that the copy lacks, so it confirms nothing.
    return {};
  }
}

function rejectsEverySuccess(watcher: Watcher, refused: HttpExchange): boolean {
  return SUCCESSES.every((status) => {
    const { isRejected, read } = trySuccess(watcher, refused, status);
    return isRejected && read.every((field) => DECIDING_FIELDS.includes(field));
  });
}

function trySuccess(
  watcher: Watcher,
  refused: HttpExchange,
  status: number,
): { readonly isRejected: boolean; readonly read: readonly PropertyKey[] } {
  const read: PropertyKey[] = [];
  const success = new Proxy<HttpExchange>(
    { ...refused, ok: true, status, body: {} },
    {
      get(exchange, field): unknown {
        read.push(field);
        return Reflect.get(exchange, field);
      },
    },
  );
  try {
    return { isRejected: typeof watcher.exchanged?.(success) === 'string', read };
  } catch {
    // The check needs the body of a real success, so it expects one.
    return { isRejected: false, read };
  }
}
