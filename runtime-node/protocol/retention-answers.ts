/** What the routes under `/v1/retention` answer. */

import type { RetentionPolicy } from '../../core/partition/mvcc/policies.js';
import type { ChangeAnswer } from './member-answers.js';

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
