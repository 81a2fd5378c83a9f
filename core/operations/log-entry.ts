/**
 * The contents of an entry of a partition's log: operations, or maintenance that the leader proposes itself.
 *
 * For compatibility with earlier releases every entry is encoded as a `Command`. Only `stored-forms.ts` knows how each kind maps
 * to a `Command`.
 */

import { EMPTY_LIST } from '../collections/list.js';
import type { GroupId } from '../machine/units.js';
import type { Command, Expiry, Named, Operation, Reclaim, Tick, Trim } from './command.js';

export type LogEntry = Header & (Operations | Upkeep);

/** One operation, or the writes of a batch. */
export interface Operations {
  readonly type: 'Operations';
  readonly operations: readonly Named[];
  /** The group of a batch; undefined for an operation that was requested alone. */
  readonly joinedIn: GroupId | undefined;
}

/** Maintenance that a leader proposes without a request. No caller waits for its outcome. */
export type Upkeep =
  | { readonly type: 'Tick'; readonly tick: Tick }
  | { readonly type: 'Sweep'; readonly lapsed: readonly Expiry[] }
  /** Removes archived revisions. `key` is the key of the first history page. */
  | { readonly type: 'Trim'; readonly trim: Trim; readonly key: string }
  | { readonly type: 'Reclaim'; readonly reclaim: Reclaim }
  /**
   * Changes nothing but the parameters that it names. A new checkpoint needs a log entry after the previous checkpoint, and so does a
   * fresh mark for ephemeral writes.
   */
  | { readonly type: 'Checkpoint'; readonly parameters?: Command['parameters'] };

type Optional =
  | 'lapsed'
  | 'tick'
  | 'isUpgraded'
  | 'keepsExpiry'
  | 'stampsExtension'
  | 'leavesPlaceholder'
  | 'isUndated'
  | 'startsLeases'
  | 'versionsPerBlock'
  | 'tellsExpiries'
  | 'parameters';

export type Header = Pick<Command, 'requestId' | 'basis' | 'stampedAt'> & {
  readonly [Field in Optional]?: Command[Field] | undefined;
} & {
  /**
   * The operation as it is encoded in the log (`stored-forms.ts`). Digests and retry records use this form, so that they equal
   * those of earlier releases.
   */
  readonly storedAs: Operation;
};

/** An operation of an entry, with the header fields that its execution needs. */
export interface Stamped
  extends
    Pick<
      Header,
      | 'requestId'
      | 'basis'
      | 'stampedAt'
      | 'keepsExpiry'
      | 'stampsExtension'
      | 'leavesPlaceholder'
      | 'isUndated'
      | 'startsLeases'
    >,
    Pick<Named, 'take'> {
  readonly operation: Operation;
}

/** All operations of a log entry in their order, including the placeholders of postponed writes. */
export function namedIn(entry: LogEntry): readonly Named[] {
  return entry.type === 'Operations' ? entry.operations : EMPTY_LIST;
}

/** The operation that was requested alone; undefined for a batch and for upkeep. */
export function soleOperationOf(entry: LogEntry): Operation | undefined {
  return entry.type === 'Operations' && entry.joinedIn === undefined
    ? entry.operations[0]?.operation
    : undefined;
}
