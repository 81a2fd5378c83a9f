/**
 * The parameters of a partition: values that its leaders write into the log (`actors/consensus/parameters.ts`).
 *
 * Among them are the settings that decide the result of an entry. So the log gives the same state on every node, after a restart with
 * other settings, and in a recovery. The node's own settings apply only to entries from before cluster version 10.
 */

import type { ParameterChange } from '../operations/command.js';
import type { Contents, Separated } from './contents.js';
import { withChangedWindow, type RetryTable } from './retry-table.js';
import { withFloorsOfStart } from './start-floors.js';

/** Applies the change that a command carries. A command may be in the log twice, or behind one with higher values. */
export function withParameters<State extends Contents & { readonly retries: RetryTable }>(
  state: State,
  change: ParameterChange,
): State {
  const { awaitsStart, ...known } = state.parameters ?? {};
  const { longestLeaseMs = 0, reservedTokens = 0, startedMs, ...settings } = change;
  const parameters = {
    ...known,
    ...settings,
    ...(longestLeaseMs > (known.longestLeaseMs ?? 0) && { longestLeaseMs }),
    ...(reservedTokens > (known.reservedTokens ?? 0) && { reservedTokens }),
    ...(awaitsStart && (startedMs === undefined ? { awaitsStart } : { startedMs })),
  };
  const retries = settings.retryWindow === undefined ? state.retries : withChangedWindow(state.retries);
  const next = { ...state, retries, parameters };
  return awaitsStart && startedMs !== undefined ? withFloorsOfStart(next, startedMs) : next;
}

/** @param setting the node's own setting. */
export function retryWindowOf({ parameters }: Pick<Contents, 'parameters'>, setting: number): number {
  return parameters?.retryWindow ?? setting;
}

/** The node's rules for what is stored apart, with the `hotRevisions` of the log. */
export function separatedIn({ parameters }: Contents, own: Separated): Separated {
  const hotRevisions = parameters?.hotRevisions;
  return hotRevisions === undefined || hotRevisions === own.hotRevisions ? own : { ...own, hotRevisions };
}
