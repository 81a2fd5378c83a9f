/**
 * An operator splits a bucket of the bursts just as one begins: once among the faults, and once after them. The workers of the burst
 * then commit during the move (`bursts.ts`).
 */

import { isRangeAnswer } from '../../../core/messages/admin.js';
import type { RangeCommand, RangeStatus } from '../../../core/messages/range-admin.js';
import { setOperation } from '../transactions/programs.js';
import { BURST_BUCKET, bursts } from './bursts.js';
import { perform, type Round, type SideClient } from './round.js';

/** Each request goes to a random node, and only the leader of the meta partition takes a command. */
const MAX_ATTEMPTS = 12;
const PASSING: readonly RangeStatus[] = ['NotLeader', 'NoRange'];

export const splits: SideClient = {
  workers: 1,
  requests: 1,
  calmRounds: 1,
  pauses: 0.1,
  *round({ settings, name, nowMs, isCalm }) {
    const { name: keySpace, keys } = BURST_BUCKET;
    const place = isCalm ? 2 : 1;
    const paceMs = settings.node.electionTimeoutMs;
    // The first leaders must be elected.
    if (!isCalm) yield { pauseMs: 2 * paceMs };
    yield* command({ type: 'RegisterKeySpace', keySpace });
    // Each half needs a key.
    for (const key of keys.slice(place - 1, place + 1)) yield* perform(setOperation(`${key}.edge`, name, {}));
    const periodMs = bursts.pauses * paceMs;
    yield { pauseMs: periodMs - (Math.floor(nowMs()) % periodMs) };
    yield* command({ type: 'SplitRange', keySpace, splitKey: keys[place] as string });
  },
};

function* command(ranges: RangeCommand): Round {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
    const answer = yield { ranges };
    if (answer === undefined || !isRangeAnswer(answer) || !PASSING.includes(answer.status)) return;
  }
}
