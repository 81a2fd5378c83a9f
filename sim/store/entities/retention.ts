/** Which revisions of a live entity the retention of a scenario may have removed. */

import { MAX_HISTORY } from '../../../core/partition/key-entry.js';
import type { NodeSettings } from '../settings.js';
import type { Commit } from './commits.js';

export function mayBeTrimmed(node: NodeSettings, history: readonly Commit[], revision: number): boolean {
  const { persistentRevisionRetentionCount: count, persistentRevisionRetentionAgeMs: ageMs } = node;
  return (count > 0 || ageMs > 0) && revision < history.length - Math.max(count, MAX_HISTORY);
}
