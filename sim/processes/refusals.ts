/**
 * Decides whether the user's watcher expects a request to be refused, as a test of access rules does. A run has then tested
 * something, although the request never succeeded.
 *
 * The watcher is called with made-up successes of the request, and must reject them. It may share variables with other checks,
 * so it gets them only after the run is judged, and only if the run would otherwise have tested nothing.
 */

import { gapsInEvidence } from '../sweep/evidence.js';
import type { Outcome, RequestCount } from '../system/outcome.js';
import type { HttpExchange } from './clients.js';
import { seemsToExpectRefusal } from './released-spellings.js';
import type { Watcher } from './watcher.js';

const SUCCESSES = [200, 201, 202, 203, 204, 205, 206, 207];
/** A check that reads any other field may reject a success only for its made-up body, or only for this one path. */
const DECIDING_FIELDS: readonly PropertyKey[] = ['name', 'ok', 'status', 'error'];

export class Refusals {
  /** By the name of a request: its first exchange with a status from 300 to 499. */
  readonly #examples = new Map<string, HttpExchange>();

  /** @param used the watcher of this run. */
  constructor(
    readonly used: Watcher,
    readonly createWatcher: () => Watcher,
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
    const source = String(Reflect.get(this.used, 'exchanged'));
    if (refusals.some((status) => seemsToExpectRefusal(source, status)))
      return SUCCESSES.some((status) => trySuccess(this.used, example, status).isRejected);
    // A new watcher must agree, or the rejection depends on what has happened in this run.
    return rejectsEverySuccess(this.used, example) && rejectsEverySuccess(this.createWatcher(), example);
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
