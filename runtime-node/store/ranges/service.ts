/** The node's interface for the API's calls about key ranges and placement. */

import { radixGet } from '../../../core/collections/radix-array.js';
import { NO_NODE, type NodeId } from '../../../core/machine/units.js';
import type { RangeAnswer, RangeCommand } from '../../../core/messages/range-admin.js';
import type { NodeState } from '../../../core/node/state.js';
import { mapOfNode } from '../../../core/node/status.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { mapIn, type PartitionMap } from '../../../core/placement/partition-map.js';
import { foundingRoster, memberOfNode, META_GROUP } from '../../../core/placement/roster.js';
import { DEFAULT_NODE_OPTIONS, type NodeOptions } from '../../../core/settings/options.js';
import { HostStopped } from '../../adapter/host/host.js';
import { keyText } from '../protocol/range-words.js';
import type { Log } from '../../adapter/support/log.js';
import type { NodeHost } from '../node-host.js';
import { createMoveWatch, type MoveWatch } from './move-watch.js';

export interface RangeService {
  /** The partition map, as far as this node has applied it. */
  map(): PartitionMap;
  /** Sends a command about key ranges to the node. If the node stops, this resolves with the status `Indeterminate` and does not reject. */
  ask(command: RangeCommand): Promise<RangeAnswer>;
  /** The leader of the meta partition; undefined if it is this node. */
  otherLeader(): OtherLeader | undefined;
  readonly replicationFactor: number;
  readonly rebalancerEnabled: boolean;
  readonly drainTimeoutMs: number;
  readonly moves: MoveWatch;
}

/** The leader of the meta partition, if that is another node. Each field is null while it is unknown. */
export interface OtherLeader {
  readonly node: number | null;
  readonly endpoint: string | null;
  readonly url: string | null;
}

/** @param host returns the running node, or undefined while it starts. */
export function createRangeService(
  options: NodeOptions,
  host: () => NodeHost | undefined,
  log: Log,
  clientUrlOf: (node: NodeId) => string | undefined = () => undefined,
): RangeService {
  const { replicationFactor, placementRebalancer, drainTimeoutMs } = { ...DEFAULT_NODE_OPTIONS, ...options };

  function leaderIn(state: NodeState | undefined): OtherLeader | undefined {
    const node = nodeOfMember((state && radixGet(state.groups, META_GROUP)?.raft.leader) ?? NO_NODE);
    if (node === options.node || !options.meta) return undefined;
    if (node === NO_NODE) return { node: null, endpoint: null, url: null };
    const member = memberOfNode(state?.membership.roster ?? foundingRoster(options), node);
    return { node, endpoint: member?.address || null, url: clientUrlOf(node) || null };
  }

  async function ask(command: RangeCommand): Promise<RangeAnswer> {
    try {
      const running = host();
      if (running === undefined) throw new HostStopped('this node is still starting');
      const answer = (await running.request({ ranges: command })) as RangeAnswer;
      if ('keySpace' in command && (answer.status === 'Seeded' || answer.status === 'Removed')) {
        const { keySpace } = command;
        const mode = answer.status === 'Seeded' ? 'ranges' : 'its hash';
        log.info({ event: 'key-space', keySpace }, `the key space ${keyText(keySpace)} is placed by ${mode}`);
      }
      return answer;
    } catch (error) {
      if (!(error instanceof HostStopped)) throw error;
      return { family: 'ranges', status: 'Indeterminate', reason: error.message };
    }
  }

  return {
    map() {
      const state = host()?.state();
      return state === undefined ? mapIn(options.partitions) : mapOfNode(options, state);
    },
    ask,
    otherLeader: () => leaderIn(host()?.state()),
    replicationFactor,
    rebalancerEnabled: placementRebalancer === 1,
    drainTimeoutMs,
    moves: createMoveWatch(options, log),
  };
}

/** The node's partition map. For a node without a range service, a map with only the hashed partitions. */
export function mapOf({
  ranges,
  partitions,
}: {
  readonly ranges?: RangeService;
  readonly partitions: number;
}): PartitionMap {
  return ranges?.map() ?? mapIn(partitions);
}
