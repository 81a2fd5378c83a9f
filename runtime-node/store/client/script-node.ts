/**
 * Chooses the node for scripts that can share a commit. Scripts share only with others on the same node, and nodes do not forward
 * them. So all clients choose the leader of the first partition, on which they agree without talking to each other.
 *
 * A script whose answer is lost cannot be repeated, so no script may be used to find out whether a node is alive. A node is chosen
 * only when it has itself answered that it leads, and after any trouble or a long pause it must answer so again.
 */

import type { ClientRequest } from './port.js';
import { isShareable } from './shareable-script.js';

/** Places are indexes of the endpoints. */
export interface ScriptNode {
  /** Whether the request is a script that belongs on the chosen node. */
  takes(ask: ClientRequest): boolean;
  /** Undefined while no node is chosen. */
  place(): number | undefined;
  /** Tells that a node has answered such a script. If the choice is old, it is renewed in the background. */
  answered(place: number): void;
  /** Tells that a node has had trouble. */
  leave(place: number): void;
}

/**
 * After a change of leader, clients disagree for this long, and after trouble they stay away for this long. With a shorter time,
 * more routing maps are fetched.
 */
export const CHOICE_MS: number = 10_000;

/**
 * @param leaderSeenBy asks a node which node leads the first partition; undefined if it names none of the endpoints, or is silent.
 * @param now monotonic milliseconds.
 */
export function createScriptNode(
  leaderSeenBy: (place: number) => Promise<number | undefined>,
  now: () => number,
): ScriptNode {
  const shareable = new WeakMap<Uint8Array, boolean>();
  const troubledAt = new Map<number, number>();
  let chosen: number | undefined;
  let askedAt = -Infinity;
  let answeredAt = -Infinity;
  /** Rare scripts gain little from the choice, so they cost no routing map. */
  const isInUse = (): boolean => now() - answeredAt < CHOICE_MS;

  async function choose(first: number): Promise<void> {
    askedAt = now();
    const leader = await leaderSeenBy(first);
    const isConfirmed = leader !== undefined && (leader === first || (await leaderSeenBy(leader)) === leader);
    chosen = isConfirmed && now() - (troubledAt.get(leader) ?? -Infinity) >= CHOICE_MS ? leader : undefined;
  }

  return {
    takes(ask) {
      if (ask.type !== 'RunScript') return false;
      let known = shareable.get(ask.script);
      if (known === undefined)
        shareable.set(ask.script, (known = isShareable(new TextDecoder().decode(ask.script))));
      return known;
    },
    place() {
      if (!isInUse()) chosen = undefined;
      return chosen;
    },
    answered(place) {
      if (isInUse() && now() - askedAt >= CHOICE_MS) void choose(place);
      answeredAt = now();
    },
    leave(place) {
      troubledAt.set(place, now());
      if (chosen === place) chosen = undefined;
    },
  };
}
