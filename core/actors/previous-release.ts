/**
 * The features that a node disables while its upgrade is pending, so that the release of its cluster version understands all that
 * it sends and stores.
 *
 * New fields that only inform, such as clock reports, need no rule here: earlier releases skip them.
 */

import {
  beganAtFirstVersion,
  isEnabled,
  releaseOf,
  versionInUse,
  type Feature,
} from '../versions/cluster-version.js';
import type { ClientCall, Operation } from '../operations/command.js';
import type { LogEntry } from '../operations/log-entry.js';
import { RETENTION_POLICIES_KEY } from '../operations/hold-command.js';
import type { StartTransaction } from '../transactions/calls.js';
import type { SessionCall } from '../transactions/session-state.js';
import type { FullNodeOptions } from '../settings/options.js';
import type { Turn } from './turn.js';
import { hasFieldOfRun } from '../workflows/workflow.js';
import { isEntityKey } from '../operations/entity-command.js';

const NO_LIMIT = Number.MAX_SAFE_INTEGER;

/** The options of a node at the first cluster version. */
export function firstVersionOptions(options: FullNodeOptions): FullNodeOptions {
  return {
    ...options,
    // These settings would add records, or fields of log entries.
    transactionOriginTags: 0,
    maxKeyBytesInMemory: NO_LIMIT,
    // These settings cause answers with codes that the previous release cannot forward.
    maxTransactionMutations: 0,
    maxHolds: NO_LIMIT,
    maxHoldsPerHolder: 0,
  };
}

/**
 * Whether a replica with the first release may have applied this entry. Then every replica must apply it by that release's rules,
 * even after the upgrade.
 */
export function isOfPreviousRelease({ published }: Turn, { isUpgraded }: LogEntry): boolean {
  return beganAtFirstVersion(published.membership.state) && isUpgraded !== true;
}

/** Why a request must wait until the upgrade is finalized; undefined when it need not. */
export function whyRequestMustWait(turn: Turn, { operation, isInternal }: ClientCall): string | undefined {
  if (!isEnabled(turn, 'entityRows') && needsRows(turn, operation))
    return whyDisabled(turn, 'entityRows', 'cancel, terminate, resume and erasures of entities');
  if (!isEnabled(turn, 'recordedInputs') && operation.type === 'AskEntity')
    if (hasFieldOfRun(turn.options.entities?.types, operation, ['accept', 'again']))
      return whyDisabled(turn, 'recordedInputs', 'accepted changes and repeated cancellations of runs');
  if (operation.type === 'AskEntity') return whyDisabled(turn, 'entities', 'entities');
  if (operation.type === 'Scan' && isEntityKey(operation.prefix))
    return whyDisabled(turn, 'entityMessages', 'lists of entities');
  if (operation.type === 'Delete' && operation.erases === true)
    return whyDisabled(turn, 'retentionPolicies', 'erasures');
  if ('key' in operation && operation.key === RETENTION_POLICIES_KEY)
    return whyDisabled(turn, 'retentionPolicies', 'retention policies');
  return isInternal === true
    ? whyDisabled(turn, 'historyHolds', 'history holds')
    : whyConditionsMustWait(turn, operation);
}

/** The previous release would skip the conditions of a deletion or an extension, and change the key. */
export function whyConditionsMustWait(turn: Turn, operation: object): string | undefined {
  if (!('conditions' in operation)) return undefined;
  return whyDisabled(turn, 'conditionalChanges', 'conditions of delete and extend');
}

function needsRows({ options }: Turn, operation: Operation): boolean {
  if (operation.type === 'Delete') return operation.erases === true && isEntityKey(operation.key);
  if (operation.type !== 'AskEntity') return false;
  if (operation.envelope?.kind === 'erase') return true;
  return hasFieldOfRun(options.entities?.types, operation, ['cancel', 'terminate', 'resume']);
}

/** Why a call of a transaction must wait for the upgrade; undefined if it need not. */
export function whyCallMustWait(turn: Turn, call: StartTransaction | SessionCall): string | undefined {
  if (call.type === 'StartTransaction' && call.options.conflictPolicy === 'yield')
    return whyDisabled(turn, 'yieldingTransactions', 'yielding transactions');
  // Refuse statement snapshots until the upgrade. The session may be on a node of the first release, which would ignore
  // `statement`.
  const isStatement =
    call.type === 'OperateInTransaction' &&
    'statement' in call.operation &&
    call.operation.statement === true;
  if (isStatement) return whyDisabled(turn, 'statementSnapshots', 'statement snapshots');
  return call.type === 'OperateInTransaction' ? whyConditionsMustWait(turn, call.operation) : undefined;
}

/** Why a change of the partition map must wait for the upgrade; undefined if it need not. */
export function whyMapMustWait(turn: Turn): string | undefined {
  return whyDisabled(turn, 'partitionMap', 'key ranges and replica placement');
}

/**
 * Why a feature cannot be used yet; undefined when it can.
 *
 * @param things what the user asked for, in the plural.
 */
export function whyDisabled(turn: Turn, feature: Feature, things: string): string | undefined {
  if (isEnabled(turn, feature)) return undefined;
  return (
    `${things} need the new formats, and this cluster still uses those of ${releaseOf(versionInUse(turn.published.membership.state))}: ` +
    'upgrade every node, then run `wavetank upgrade finalize`'
  );
}

/** Whether this node may begin one-round commits. An earlier release would take their prepares for ordinary ones, and abort them. */
export function commitsInOneRound(turn: Turn): boolean {
  return turn.options.oneRoundCommits === 1 && isEnabled(turn, 'oneRoundCommits');
}
