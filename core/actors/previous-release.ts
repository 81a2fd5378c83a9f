/**
 * What a node leaves out while its upgrade is pending, so that the previous release understands all that it sends and stores.
 *
 * New fields that only inform, such as clock reports, need no rule here: the previous release skips them.
 */

import type { ClientCall, Command } from '../operations/command.js';
import type { StartTransaction } from '../transactions/calls.js';
import type { SessionCall } from '../transactions/session-state.js';
import type { FullNodeOptions } from './options.js';
import type { Turn } from './turn.js';

const NO_LIMIT = Number.MAX_SAFE_INTEGER;

/** The options of a node until the upgrade is finalized. */
export function previousOptions(options: FullNodeOptions): FullNodeOptions {
  return {
    ...options,
    // These add records, or fields of log entries.
    shortCommits: 0,
    detectLostLocks: 0,
    transactionOriginTags: 0,
    maxKeyBytesInMemory: NO_LIMIT,
    // These answer with codes that the previous release cannot forward.
    maxTransactionMutations: 0,
    maxHolds: NO_LIMIT,
    maxHoldsPerHolder: 0,
  };
}

/** Whether the previous release may have applied this command on some replica. Then every replica applies it in that way, also later. */
export function isOfPreviousRelease({ published }: Turn, { isUpgraded }: Command): boolean {
  return published.membership.state.upgrade !== undefined && isUpgraded !== true;
}

/** Why a request must wait until the upgrade is finalized; undefined when it need not. */
export function whyRequestMustWait(turn: Turn, { operation, isInternal }: ClientCall): string | undefined {
  if (!isPending(turn)) return undefined;
  if (operation.type === 'AskEntity') return needsFinalizing('entities');
  return isInternal === true ? needsFinalizing('history holds') : undefined;
}

/** The same for a call of a transaction. */
export function whyCallMustWait(turn: Turn, call: StartTransaction | SessionCall): string | undefined {
  if (!isPending(turn)) return undefined;
  if (call.type === 'StartTransaction' && call.options.conflictPolicy === 'yield')
    return needsFinalizing('yielding transactions');
  // The session may be on a node of the previous release, which would ignore the flag.
  const isStatement =
    call.type === 'OperateInTransaction' &&
    'statement' in call.operation &&
    call.operation.statement === true;
  return isStatement ? needsFinalizing('statement snapshots') : undefined;
}

/** The same for the partition map. */
export function whyMapMustWait(turn: Turn): string | undefined {
  return isPending(turn) ? needsFinalizing('key ranges and replica placement') : undefined;
}

function isPending({ published }: Turn): boolean {
  return published.membership.state.upgrade?.phase === 'pending';
}

function needsFinalizing(features: string): string {
  return (
    `${features} need the new formats, and this cluster still uses those of release 0.1.0: ` +
    'upgrade every node, then run `wavetank upgrade finalize`'
  );
}
