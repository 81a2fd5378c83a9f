/**
 * The parameters of a partition: values that its leaders write into the log (`actors/consensus/parameters.ts`).
 *
 * Among them are the settings that decide the result of an entry. So the log gives the same state on every node, after a restart with
 * other settings, and in a recovery. The node's own settings apply only to entries from before cluster version 10.
 */

import type { ParameterChange } from '../operations/command.js';
import type { Separated } from './contents.js';
import type { PartitionState } from './partition.js';
import { withChangedWindow } from './retry-table.js';
import { withFloorsOfStart } from './start-floors.js';

/** @opaque */
export interface PartitionParameters extends ParameterChange {
  /** Set by a restore or a recovery. A data partition serves nothing until a command has set `startedMs`. */
  readonly awaitsStart?: true;
  /** Set by a restore or a recovery. Sequences skip values for the time up to `startedMs` (`sequence-skip.ts`). */
  readonly skipsByTime?: true;
}

/** Applies the change that a command carries. A command may be in the log twice, or behind one with higher values. */
export function withParameters(state: PartitionState, change: ParameterChange): PartitionState {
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
export function retryWindowOf({ parameters }: Pick<PartitionState, 'parameters'>, setting: number): number {
  return parameters?.retryWindow ?? setting;
}

/** The node's rules for what is stored apart, with the `hotRevisions` of the log. */
export function separatedIn({ parameters }: PartitionState, own: Separated): Separated {
  const hotRevisions = parameters?.hotRevisions;
  return hotRevisions === undefined || hotRevisions === own.hotRevisions ? own : { ...own, hotRevisions };
}
