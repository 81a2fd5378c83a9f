/**
 * Gives the options of all nodes in a process the same object shape (V8's hidden class), so that they share compiled code
 * (`with-fields.ts`).
 */

import { DEFAULT_NODE_OPTIONS, type FullNodeOptions } from '../settings/options.js';

/** The options that have no default, listed only to fix the order of the fields. An option that is missing from this list still works. */
const WITHOUT_DEFAULTS: Partial<Record<keyof FullNodeOptions, undefined>> = {
  node: undefined,
  voters: undefined,
  named: undefined,
  addresses: undefined,
  storages: undefined,
  checksIdentity: undefined,
  bootstrapWithout: undefined,
  zone: undefined,
  entities: undefined,
  clusterVersion: undefined,
  limits: undefined,
  ephemeralBytes: undefined,
  sessionValueBytes: undefined,
};

/** The same options, with all fields in one order. */
export function inFixedOrder(options: FullNodeOptions): FullNodeOptions {
  return Object.assign({}, WITHOUT_DEFAULTS as object, DEFAULT_NODE_OPTIONS, options);
}
