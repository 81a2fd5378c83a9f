/** The ready workloads. `sim/docs/workloads.md` is their guide. */

import { broadcast } from './broadcast.js';
import { counter } from './counter.js';
import { lock } from './lock.js';
import { log } from './log.js';
import { withOperator } from './operator.js';
import { keyValue, register } from './register.js';
import { set } from './set.js';
import { transactions } from './transactions.js';
import { uniqueIds } from './unique-ids.js';

/**
 * Clients with their checkers, for `workload` of `defineSystem`. You map their operations to your `requests`, and your
 * answers to their `results`.
 */
export const workloads = {
  register,
  keyValue,
  set,
  counter,
  log,
  lock,
  uniqueIds,
  broadcast,
  transactions,
  withOperator,
};
