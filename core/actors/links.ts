/** Links: a node's state for each peer with which it shares quiescent groups. `consensus/liveness.ts` uses them. */

import { finish, mixNumber } from '../data/digest.js';
import { monotonicMs, type GroupId, type MonotonicMs, type NodeId } from '../machine/units.js';
import type { Tally } from '../messages/node-message.js';
import { busyUntil, lostAt, type Pause } from '../raft/pause.js';
import type { Link } from './turn.js';

export const NO_GROUPS: Tally = { count: 0, sum: 0 };

/** The link with a node; an empty one if no quiescent group is shared with it. */
export function linkOf(links: readonly Link[], peer: NodeId): Link {
  for (const link of links) if (link.peer === peer) return link;
  return {
    peer,
    covers: NO_GROUPS,
    lacking: 0,
    under: NO_GROUPS,
    answeredAt: monotonicMs(0),
    agreedAt: monotonicMs(0),
    disagrees: false,
  };
}

/** Adds a group and its term to a count and digest of quiescent groups, or removes it if `by` is -1. */
export function tallied(tally: Tally, group: GroupId, term: number, by: 1 | -1): Tally {
  const own = finish(mixNumber(mixNumber(0, group), term));
  return { count: tally.count + by, sum: (tally.sum + by * own) >>> 0 };
}

export function sameTally(a: Tally, b: Tally): boolean {
  return a.count === b.count && a.sum === b.sum;
}

/** When the quiescent groups next need attention: a beat (their shared heartbeat) is due, or a peer has been silent for too long. */
export function linkAlarm(
  { beatAt, links }: { readonly beatAt: MonotonicMs | undefined; readonly links: readonly Link[] },
  electionTimeoutMs: number,
): MonotonicMs | undefined {
  return linkAlarmAfter(undefined, { beatAt, links }, electionTimeoutMs);
}

/** `linkAlarm` for a node that may have paused. */
export function linkAlarmAfter(
  pause: Pause | undefined,
  { beatAt, links }: Parameters<typeof linkAlarm>[0],
  electionTimeoutMs: number,
): MonotonicMs | undefined {
  let earliest = beatAt;
  for (const link of links) {
    const lost = lostAtOf(link, electionTimeoutMs, pause);
    if (lost !== undefined && (earliest === undefined || lost < earliest)) earliest = lost;
  }
  return earliest;
}

export function needsBeat({ covers, lacking }: Link): boolean {
  return covers.count > 0 || lacking > 0;
}

function lostAtOf(
  { peer, under, covers, agreedAt, answeredAt }: Link,
  timeoutMs: number,
  pause: Pause | undefined,
): MonotonicMs | undefined {
  const lost = Math.min(
    under.count > 0 ? lostAt(agreedAt + timeoutMs, pause) : Number.POSITIVE_INFINITY,
    covers.count > 0 ? lostAt(answeredAt + timeoutMs, pause) : Number.POSITIVE_INFINITY,
  );
  return lost === Number.POSITIVE_INFINITY ? undefined : monotonicMs(Math.max(lost, busyUntil(pause, peer)));
}
