/** Which revisions of a live entity the retention of a scenario may have removed. */

import { MAX_HISTORY } from '../../../core/partition/key-entry.js';
import type { NodeSettings } from '../settings.js';
import type { Commit } from './commits.js';

export function mayBeTrimmed(node: NodeSettings, history: readonly Commit[], revision: number): boolean {
  const { persistentRevisionRetentionCount: count, persistentRevisionRetentionAgeMs: ageMs } = node;
  // Either limit alone removes a revision.
  const kept = ageMs > 0 ? MAX_HISTORY : Math.max(count, MAX_HISTORY);
  return (count > 0 || ageMs > 0) && revision < history.length - kept;
}
