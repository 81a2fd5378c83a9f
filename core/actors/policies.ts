/** The retention that a leader applies: the cluster's policies (`partition/mvcc/policies.ts`), and else the settings of its node. */

import { EMPTY_LIST } from '../collections/list.js';
import { policyOf, type RetentionPolicy } from '../partition/mvcc/policies.js';
import { limitsHistory, type FullNodeOptions } from '../settings/options.js';
import type { Turn } from './turn.js';

export function policiesOf({ published }: Turn): readonly RetentionPolicy[] {
  return published.membership.state.retention?.policies ?? EMPTY_LIST;
}

/** Whether anything may be trimmed, stripped or removed. */
export function reclaimsSpace(turn: Turn): boolean {
  const { options } = turn;
  return limitsHistory(options) || options.removeDeadEntriesAfterMs > 0 || policiesOf(turn).length > 0;
}

/** Destroyed entities lose their history without any retention. */
export function reclaimsDead(turn: Turn): boolean {
  return turn.options.entities !== undefined || reclaimsSpace(turn);
}

export function defaultPolicy(options: FullNodeOptions): RetentionPolicy {
  return {
    prefix: '',
    keepRevisions: options.persistentRevisionRetentionCount,
    keepMs: options.persistentRevisionRetentionAgeMs,
    removeAfterMs: options.removeDeadEntriesAfterMs,
  };
}

export function policyFor(turn: Turn, name: string): RetentionPolicy {
  return policyOf(policiesOf(turn), name) ?? defaultPolicy(turn.options);
}
