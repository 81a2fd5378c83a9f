/** Computes the costs of one run so far. A run that will probably not ask for them counts its messages only on demand. */

import type { HostEffect } from '../../core/machine/machine.js';
import type { Clients } from '../workload/load.js';
import { SPREADING, spreadsOf, type Spreading, type WithSpreading } from '../workload/spread.js';
import { failureBy } from '../world/state.js';
import type { Measured } from './cost-limits.js';
import { MessageCounter } from './costs.js';

export interface MeterPlan {
  readonly typeOf: (message: unknown) => string;
  readonly bytesOf: (message: unknown) => number;
  readonly workload: object | undefined;
}

export interface CostMeter {
  see(node: number, effects: readonly HostEffect<unknown, unknown, unknown>[]): void;
  measured(): Measured;
}

/** So many sends are kept uncounted at most. */
const MAX_UNCOUNTED = 16_384;

export function createCostMeter(
  { typeOf, bytesOf, workload }: MeterPlan,
  nodes: number,
  clientsOf: () => Clients<unknown, unknown> | undefined,
  isLazy: boolean = false,
): CostMeter {
  const counter = new MessageCounter();
  /** Cached, because an `atEnd` asks for the costs after every step. */
  let last: { readonly progress: string; readonly measured: Measured } | undefined;
  const uncounted: (readonly unknown[])[] = [];
  const count = (): void => {
    for (const messages of uncounted.splice(0))
      for (const message of messages) counter.add(typeOf(message), bytesOf(message));
  };
  return {
    see(node, effects) {
      if (clientsOf()?.finalFrom !== undefined) return;
      for (const effect of effects) {
        if (effect.type !== 'Send' || effect.to === node) continue;
        if (uncounted.push(effect.messages) >= (isLazy ? MAX_UNCOUNTED : 1)) count();
      }
    },
    measured() {
      count();
      const { history = [], replies, finalFrom } = clientsOf() ?? {};
      const progress = `${counter.messages} ${history.length} ${replies?.size}`;
      if (last?.progress === progress) return last.measured;
      let spreading: Spreading = { values: [], reads: [] };
      // An answer that the workload cannot read is ignored here, because the judge reports it.
      failureBy(
        () => (spreading = (workload as WithSpreading | undefined)?.[SPREADING]?.(history) ?? spreading),
        0,
      );
      const operations = history.slice(0, finalFrom);
      const values = spreading.values.filter(({ id }) => id < operations.length);
      const spreads = spreadsOf({ ...spreading, values }, nodes);
      const readsAt = spreading.reads.map(({ operation }) => operation.invokedAt);
      last = {
        progress,
        measured: { costs: counter.costs(operations, spreads), operations, spreads, readsAt },
      };
      return last.measured;
    },
  };
}
