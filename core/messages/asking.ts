/** Requests that actors of a node make to partitions, as clients of their own gateway. */

import type { GroupId, Term } from '../machine/units.js';
import type { ClientAnswer, Operation, PageItem, RequestId, ScanOperation } from '../operations/command.js';
import type { TransactionId } from '../operations/transaction-command.js';
import type { CallSite } from './call-site.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import type { FinalizingStep } from '../transactions/commit-state.js';

/** The actor that asked, and what it needs to find the request among its own. */
export type Asker =
  /** A session of the coordinator, at a step that it numbered. */
  | { readonly type: 'Session'; readonly session: string; readonly step: number }
  /** A script without a session, at the place where it asked. */
  | { readonly type: 'Script'; readonly site: CallSite }
  /** The commit of such a script, for a job of that step. */
  | { readonly type: 'Commit'; readonly commit: number; readonly step: FinalizingStep; readonly job: number }
  /** The answer is dropped. */
  | { readonly type: 'Nobody' }
  /** The intent resolver of a group that this node leads, in that term, and the item that it works on. */
  | { readonly type: 'Resolver'; readonly group: GroupId; readonly term: Term; readonly item: string }
  /** The entities actor of a group that this node leads, in that term, for a message in the outbox of that key. */
  | {
      readonly type: 'Courier';
      readonly group: GroupId;
      readonly term: Term;
      readonly key: string;
      readonly id: string;
    }
  /** The ranges actor, under a number that it gave. */
  | { readonly type: 'Ranges'; readonly number: number }
  /** The gateway itself, for one range of the scan that has this token. */
  | { readonly type: 'RangeScan'; readonly token: number; readonly scan: RangeScan };

export const NOBODY: Asker = { type: 'Nobody' };

/** How far a scan of a registered key space has come (`gateway/range-scans.ts`). */
export interface RangeScan {
  /** What is still to be read, from the range that is being asked on. */
  readonly left: ScanOperation;
  /** The keys of earlier ranges. */
  readonly found: readonly PageItem[];
  /** While the time of the scan is being found: the newest one so far. */
  readonly timing?: Timestamp;
}

/**
 * Asks a partition. The operation must be valid: nobody checks it. The asker gets exactly one answer, unless the node stops before.
 * An asker must not repeat at once what was refused.
 */
export interface Ask {
  readonly to: 'gateway';
  readonly type: 'Ask';
  readonly operation: Operation;
  readonly asker: Asker;
  /** The same when something is asked again after a `mustRetry`, so that it takes effect once; absent for one of its own. */
  readonly requestId?: RequestId;
  /** The transaction on whose behalf it is asked: its own locks do not exclude it. */
  readonly within?: TransactionId;
  /** Milliseconds until the answer is `mustRetry`; absent for `requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

export interface AskerAnswer {
  readonly asker: Asker;
  readonly operation: Operation;
  readonly answer: ClientAnswer;
}
