/** Key ranges and the placement of replicas. */

import type { ChangeAnswer } from '../../adapter/support/member-answers.js';
import type { PlacementReport } from '../protocol/placement-report.js';
import type {
  MergeAnswer,
  Placement,
  RangeMap,
  RangePlan,
  RegisterAnswer,
  ReplicationFactorAnswer,
  SplitAnswer,
  UnregisterAnswer,
} from '../protocol/range-answers.js';
import type { AdminCall, AdminOptions } from './admin-port.js';
import { WavetankError } from '../../service/client/error.js';
import type { ClientPort } from './port.js';

/** Which replica to move, and to which node. */
export interface ReplicaMove {
  readonly partitionId: number;
  readonly fromNodeId: number;
  readonly toNodeId: number;
}

/**
 * The client's methods for key ranges and placement. A refusal is an answer with `success: false`, a `status` and a `reason`. A
 * call throws a `WavetankError` when no node answers, or when the credentials do not allow it. The client finds the leader of
 * the meta partition where a call needs it. A call that moves keys waits up to a minute, unless it has a `timeoutMs` of its
 * own.
 *
 * @example
 * ```ts
 * await client.registerKeyRange('users');
 * for (let id = 10; id < 50; id += 1) await client.keys.set(`users/${id}`, 'Ada');
 * console.log((await client.splitRange('users', 'users/30')).status); //=> Succeeded
 *
 * const { keySpaces } = await client.getRanges('users');
 * console.log(keySpaces[0]?.descriptors.map(({ startKey }) => startKey)); //=> [ null, 'users/30' ]
 * ```
 */
export interface Partitioning {
  /** Registers a key space, so that its keys are assigned to partitions by key ranges and no longer by its hash. No key moves yet. */
  registerKeyRange(keySpace: string, options?: AdminOptions): Promise<RegisterAnswer>;
  /** Unregisters a key space, so that its hash decides its partition again. Its keys move back to one partition first. */
  removeKeyRange(keySpace: string, options?: AdminOptions): Promise<UnregisterAnswer>;
  /** The ranges of one key space, or of all key spaces, as the asked node knows them. */
  getRanges(keySpace?: string, options?: AdminOptions): Promise<RangeMap>;
  /** Moves the keys of one range, from `splitKey` on, to a new partition. */
  splitRange(keySpace: string, splitKey: string, options?: AdminOptions): Promise<SplitAnswer>;
  /** Merges at most one pair of adjacent ranges in each key space, if both are small and have few writes. */
  mergeRanges(options?: AdminOptions): Promise<MergeAnswer>;
  /** A dry run: reports the keys and writes of each range, and the splits and merges that these figures would cause. */
  planRanges(options?: AdminOptions): Promise<RangePlan>;
  /** Lists the replicas of each partition, in the format of Kahuna's API. */
  getClusterPlacement(options?: AdminOptions): Promise<Placement>;
  /** Ranges, replicas, sizes, load and moves. With `dryRun`, also the moves that would begin next. */
  getPlacementReport(options?: AdminOptions & { readonly dryRun?: boolean }): Promise<PlacementReport>;
  /** Sets the desired number of replicas of a partition, which the rebalancer reaches later. 0 restores the cluster's default. */
  setReplicationFactor(
    partitionId: number,
    replicationFactor: number,
    options?: AdminOptions,
  ): Promise<ReplicationFactorAnswer>;
  /**
   * Moves a replica to another node. The outcome is `Done` once the cluster has accepted the move. The placement report shows the
   * partition as `Moving` until its data is copied.
   */
  moveReplica(move: ReplicaMove, options?: AdminOptions): Promise<ChangeAnswer>;
}

/** Longer than a node's default `rangeCommandTimeoutMs`, so that the node times out first and reports the cause. */
const MOVE_TIMEOUT_MS = 60_000;

export function createPartitioning({ admin }: ClientPort, timeoutMs: number): Partitioning {
  async function call<Answer>(asked: AdminCall, options: AdminOptions | undefined): Promise<Answer> {
    if (admin === undefined) throw new TypeError(`${asked.operation} cannot be called through this port`);
    const own = options?.timeoutMs;
    const limits = {
      ...options,
      timeoutMs: own ?? timeoutMs,
      moveTimeoutMs: own === undefined ? MOVE_TIMEOUT_MS : 0,
    };
    return (await admin.call(asked, limits)) as Answer;
  }
  const ofSpace = (name: string, path: AdminCall['path'], keySpace: string): Omit<AdminCall, 'kind'> => ({
    operation: `${name} ${keySpace}`.trimEnd(),
    path,
    fields: { keySpace },
  });

  return {
    registerKeyRange: (keySpace, options) =>
      call({ ...ofSpace('RegisterKeyRange', '/v1/ranges/register', keySpace), kind: 'change' }, options),
    removeKeyRange: (keySpace, options) =>
      call({ ...ofSpace('RemoveKeyRange', '/v1/ranges/unregister', keySpace), kind: 'move' }, options),
    getRanges: (keySpace = '', options) =>
      call({ ...ofSpace('GetRanges', '/v1/ranges', keySpace), kind: 'read' }, options),
    splitRange: (keySpace, splitKey, options) =>
      call(
        {
          ...ofSpace('SplitRange', '/v1/ranges/split', keySpace),
          fields: { keySpace, splitKey },
          kind: 'move',
        },
        options,
      ),
    mergeRanges: (options) =>
      call({ operation: 'MergeRanges', path: '/v1/ranges/merge', fields: {}, kind: 'move' }, options),
    planRanges: (options) =>
      call({ operation: 'PlanRanges', path: '/v1/ranges/plan', fields: {}, kind: 'read' }, options),
    getClusterPlacement: (options) =>
      call({ operation: 'GetPlacement', path: '/v1/cluster/placement', fields: {}, kind: 'read' }, options),
    async getPlacementReport(options) {
      const operation = 'GetPlacementReport';
      const path = `/v1/cluster/placement/${options?.dryRun === true ? 'plan' : 'report'}` as const;
      const answer = await call<PlacementReport | ChangeAnswer>(
        { operation, path, fields: {}, kind: 'read' },
        options,
      );
      if (!('outcome' in answer)) return answer;
      throw new WavetankError({
        operation,
        code: answer.retryable ? 'mustRetry' : 'invalidInput',
        reason: answer.reason,
      });
    },
    setReplicationFactor: (partitionId, replicationFactor, options) =>
      call(
        {
          operation: `SetReplicationFactor ${partitionId}`,
          path: '/v1/cluster/replication-factor',
          fields: { partitionId, replicationFactor },
          kind: 'change',
        },
        options,
      ),
    moveReplica: (move, options) =>
      call(
        {
          operation: `MoveReplica ${move.partitionId}`,
          path: '/v1/cluster/placement/move',
          fields: { ...move },
          kind: 'change',
        },
        options,
      ),
  };
}
