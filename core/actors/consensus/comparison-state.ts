/** What a replica knows of its own digests and those of its peers (`comparison.ts`). Only `isCopy` survives a restart. */

import { EMPTY_LIST } from '../../collections/list.js';
import { logIndex, type LogIndex, type NodeId } from '../../machine/units.js';

export interface Comparison {
  /** The period of the newest entry with a command. */
  readonly period: number | undefined;
  /** This replica's newest marks, oldest first, and the index of the last one that it has sent. */
  readonly own: readonly Mark[];
  readonly told: LogIndex;
  readonly peers: readonly PeerMark[];
  /** True if a mark has not been compared yet. */
  readonly hasNews: boolean;
  /** The state came from a peer, and all voters have not had the same digest since. */
  readonly isCopy: boolean;
  /** The majority that has another state; undefined unless this replica differs. */
  readonly outvotedBy: readonly NodeId[] | undefined;
  /** The index at which this replica was last outvoted. It stays after the repair, for the host's log. */
  readonly outvotedAt: LogIndex | undefined;
}

/** The digest of a state after the entry at an index. */
export interface Mark {
  readonly index: LogIndex;
  readonly digest: number;
}

export interface PeerMark extends Mark, Pick<Comparison, 'isCopy'> {
  readonly peer: NodeId;
}

export const NO_COMPARISON: Comparison = {
  period: undefined,
  own: EMPTY_LIST,
  told: logIndex(0),
  peers: EMPTY_LIST,
  hasNews: false,
  isCopy: false,
  outvotedBy: undefined,
  outvotedAt: undefined,
};
