/** Logs once for each entry, field or scan of a replicated service that has become costly. */

import { warningOfCost, type Cost, type CostKind, type Meter } from '../../../core/replicated/costs.js';
import type { Log } from '../../adapter/support/log.js';

/** From these amounts on, one command or read takes about a millisecond or more. */
export const COSTLY: Readonly<Record<CostKind, number>> = { entry: 64 << 10, field: 64 << 10, scan: 4_096 };
/** A program may make fields without end. */
const MAX_WARNINGS = 100;

export interface CostLog extends Meter {
  /** Call it after each turn. Within the user's function, an error of the log would refuse the command. */
  readonly flush: () => void;
}

export function createCostLog(log: Log): CostLog {
  const said = new Set<string>();
  const unsaid: string[] = [];
  const keyOf = ({ kind, name }: Cost): string => `${kind} ${name}`;
  return {
    wants: (kind, name, amount) =>
      amount >= COSTLY[kind] && said.size < MAX_WARNINGS && !said.has(keyOf({ kind, name, amount })),
    leastFieldBytes: COSTLY.field,
    note(cost, place) {
      said.add(keyOf(cost));
      const how = cost.kind === 'scan' ? `has passed ${cost.amount} entries` : `has ${cost.amount} bytes`;
      unsaid.push(warningOfCost(cost, place, how));
    },
    flush() {
      while (unsaid.length > 0) log.warn({ event: 'cost-grows' }, unsaid.shift() as string);
    },
  };
}
