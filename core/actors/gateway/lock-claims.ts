/** Claims of locks (`partition/locks.ts`) while an upgrade is pending. The previous release would apply a request without its claim. */

import type { Operation } from '../../operations/command.js';
import { isEnabled } from '../../versions/cluster-version.js';
import { whyDisabled } from '../previous-release.js';
import type { Turn } from '../turn.js';

/** An acquisition only offers its claim. The answer says whether the lock has it (`isClaimed`), and what lease was granted. */
export function withoutEarlyClaim(turn: Turn, operation: Operation): Operation {
  if (operation.type !== 'AcquireLock' || isEnabled(turn, 'lockClaims')) return operation;
  const { claim: _, ...plain } = operation;
  return plain;
}

/**
 * Why an extension or a release must be tried again; undefined if it need not. Its claim comes from a node that has finalized the
 * upgrade, so this node soon does the same.
 */
export function whyClaimMustWait(turn: Turn, operation: Operation): string | undefined {
  return 'claim' in operation ? whyDisabled(turn, 'lockClaims', 'claims of locks') : undefined;
}
