/** The answers of the routes under `/v1/retention`. */

import { isEntityKey, parseEntityKey, pathOfEntity } from '../../../core/operations/entity-command.js';
import type { RetentionPolicy } from '../../../core/partition/mvcc/policies.js';
import type { ChangeAnswer } from '../../adapter/support/member-answers.js';

export interface PoliciesAnswer extends ChangeAnswer {
  readonly policies: readonly RetentionPolicy[];
  /** The settings of the node that answers, for names without a policy. */
  readonly defaults: Omit<RetentionPolicy, 'prefix'>;
  readonly nodeId: number;
  /** All members, and where clients reach them; empty where that is not known. */
  readonly nodes: readonly { readonly nodeId: number; readonly endpoint: string }[];
}

export interface CompactAnswer extends ChangeAnswer {
  /** The size of the node's data folder. */
  readonly bytesBefore?: number;
  readonly bytesAfter?: number;
  /** Places that may still have erased values, such as backups, each with its remedy. */
  readonly copies?: readonly string[];
  /** For each partition, a text that changes when this node gets the partition's data from another node, or drops it. */
  readonly replicas?: Readonly<Record<string, string>>;
}

export interface EraseAnswer extends ChangeAnswer {
  /** The highest revision that an erased value can have had. */
  readonly revision?: number;
  /** Places that may have the values even after a compaction, as far as this node knows. */
  readonly copies?: readonly string[];
}

/** Describes a prefix, such as `"jobs/"` or `"account/" of entities`. */
export function describePrefix(prefix: string): string {
  return isEntityKey(prefix) && parseEntityKey(prefix).name !== ''
    ? `${JSON.stringify(pathOfEntity(prefix))} of entities`
    : JSON.stringify(prefix);
}

export function answerOf(
  outcome: 'Done' | 'Unchanged' | 'Unavailable' | 'Unknown',
  reason: string,
): ChangeAnswer {
  const retryable = outcome === 'Unavailable' || outcome === 'Unknown';
  return { outcome, refusal: null, reason, membershipVersion: 0, retryable };
}

export function refusedAnswer(
  refusal: 'InvalidInput' | 'NotUpgraded' | 'Held' | 'LimitReached' | 'Unauthorized' | 'Forbidden',
  reason: string,
): ChangeAnswer {
  return { outcome: 'Refused', refusal, reason, membershipVersion: 0, retryable: false };
}
