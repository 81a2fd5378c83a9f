/**
 * A replica's change history begins at its snapshot, so a restart loses changes that a history hold protects. The node fetches
 * them from another replica. So these changes survive a rolling restart of all nodes.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import type { WatchCursor } from '../watches/cursor.js';
import { prependFrom, reachesBackTo } from '../watches/history.js';
import { shadowFor, removeShadow, type Asker } from './shadows.js';
import type { Source } from './source.js';

/** The maximum number of attempts to fetch held changes for one replica. A limit is needed because perhaps no node has the changes. */
const MAX_MISSES = 120;

/**
 * Makes one attempt to fetch the held changes that a replica's history lacks. The host repeats it at each tick.
 *
 * @param held the times of the holds on the replica's partition, earliest first.
 */
export function refill(asker: Asker, replica: Source, held: readonly Timestamp[]): void {
  const { partition, history, misses = 0 } = replica;
  const cursorAt = (timestamp: Timestamp): WatchCursor => ({ partition, timestamp, index: 0 });
  const missing = held.filter((time) => !reachesBackTo(history, cursorAt(time)));
  // After a failed fetch, try the next later hold. Its changes may still exist although no node has those of the earlier hold.
  const { missed } = replica;
  const time =
    missing.find((one) => missed !== undefined && compareTimestamps(one, missed) > 0) ?? missing[0];
  if (time === undefined || misses >= MAX_MISSES) return;
  const shadow = shadowFor(asker, partition, cursorAt(time), true);
  if (shadow === 'loading') return;
  if (shadow === 'unavailable') {
    replica.misses = misses + 1;
    replica.missed = time;
    return;
  }
  if ((shadow.standing?.reached.index ?? 0) < history.lost.index) return;
  prependFrom(history, shadow.history);
  // A successful attempt counts towards `MAX_MISSES` too, because `watchHeldHistoryBytes` may drop the changes again.
  replica.misses = misses + 1;
  if (shadow.readers === 0) removeShadow(asker.shadows, shadow);
}
