/** Checks that a node which has been isolated for long keeps no request waiting for a leader, so that its client can try another node. */

import { isServing } from '../../../core/actors/views.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { Turn } from '../../../core/machine/machine.js';
import { NO_NODE } from '../../../core/machine/units.js';
import type { NodeEvent } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { PropertyBroken } from '../../world/state.js';

export interface ReachRules {
  started(node: number, nowMs: number): void;
  stepped(node: number, turn: Turn<NodeEvent>, after: NodeState, electionTimeoutMs: number): void;
}

/**
 * The number of election timeouts that a node may need to notice its isolation. It must notice that an idle group's leader is
 * silent, wait for its turn to campaign, and then fail to get votes.
 */
const ELECTION_TIMEOUTS = 8;

/** @param reach records a coverage point when a node has received no message for long. */
export function createReachRules(reach: (feature: string) => void): ReachRules {
  /** By node: the time of its last turn, and for how long it has been running without receiving a message. */
  const silences = new Map<number, { atMs: number; silentMs: number }>();
  return {
    started: (node, nowMs) => void silences.set(node, { atMs: nowMs, silentMs: 0 }),
    stepped(node, { now, events }, after, electionTimeoutMs) {
      const silence = silences.get(node);
      if (silence === undefined) return;
      // Count at most one election timeout per step, because a node that was paused could not receive messages.
      const passedMs = Math.min(now.monotonic - silence.atMs, electionTimeoutMs);
      const isHeard = events.some((event) => event.type === 'MessageReceived');
      silence.atMs = now.monotonic;
      silence.silentMs = isHeard ? 0 : silence.silentMs + passedMs;
      if (after.halted || silence.silentMs <= ELECTION_TIMEOUTS * electionTimeoutMs) return;
      reach('a node heard nobody for long');
      radixForEach(after.requests, ({ group, requestId, sentTo, retryAt }) => {
        // A node whose replica is being moved away only forwards. It asks for no votes, so silence tells it nothing.
        const view = radixGet(after.groups, group);
        if (view === undefined || !isServing(after.hosting, view)) return;
        // The only voter of a group needs no other node. A replica that knows no voters has not started yet.
        if (sentTo !== NO_NODE || view.raft.config.voters.length < 2 || retryAt <= now.monotonic) return;
        throw new PropertyBroken(
          'who is cut off says so',
          `node ${node} has heard nobody for ${silence.silentMs} ms, and request ${requestId} still waits there for a leader`,
        );
      });
    },
  };
}
