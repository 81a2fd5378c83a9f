/**
 * Which writes a leader refuses because a heap is full (`maxHeapPercent`): the same as on a full disk (`disk-space.ts`).
 *
 * A follower must apply all that its leader commits. So the leader also refuses them for each member of its group whose heap or disk is
 * full.
 */

import { NOTHING } from '../machine/refusals.js';
import type { Operation, Outcome } from '../operations/command.js';
import { refusalOf } from '../operations/operation.js';
import { nodeOfMember } from '../placement/member-id.js';
import { isMember, type Configuration } from '../raft/configuration.js';
import { addsData, DISK_REMEDY } from './disk-space.js';
import type { FullNode, Turn } from './turn.js';

export const HEAP_REMEDY =
  'Remove old revisions and deleted keys with `wavetank retention set PREFIX --keep-revisions 1 --remove-after 2h` and ' +
  '`wavetank compact`, or restart the node with a larger heap (NODE_OPTIONS=--max-old-space-size=MB)';

/** A full node: this one by its heap, or a member of the configuration. */
export function fullNode({ published, options, now }: Turn, config?: Configuration): FullNode | undefined {
  return published.membership.state.fullNodes?.find(
    ({ node, until }) =>
      now.monotonic < until && (node === options.node || (config !== undefined && isMember(config, node))),
  );
}

export function describeFull({ node, isDisk }: FullNode): string {
  return isDisk === true
    ? `the disk of node ${nodeOfMember(node)} is almost full (minFreeDiskBytes)`
    : `the heap of node ${nodeOfMember(node)} is full (maxHeapPercent)`;
}

/**
 * Why an operation cannot be taken now; undefined when it can.
 *
 * @param config the members that would store it. Absent for ephemeral data, which only the leader has.
 */
export function refusedByFullNode(
  turn: Turn,
  operation: Operation,
  config?: Configuration,
): { readonly outcome: Outcome; readonly reason: string } | undefined {
  const node = fullNode(turn, config);
  if (node === undefined || !addsData(operation)) return undefined;
  const remedy = node.isDisk === true ? `${DISK_REMEDY}. To go on without that node, stop it` : HEAP_REMEDY;
  const reason = `${describeFull(node)}: ${NOTHING.written}. ${remedy}`;
  return { outcome: refusalOf(operation, 'errored'), reason };
}
