/** A `TestCluster` with short timeouts, whose partitions are on some of its nodes. Every wait is for a condition. */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { groupId, nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, AdminCommand, ChangeMembers, NodeRequest } from '../../../core/messages/admin.js';
import type { PlacementReport } from '../../../core/messages/placement-admin.js';
import type { RangeCommand } from '../../../core/messages/range-admin.js';
import { mapOfNode } from '../../../core/node/status.js';
import { partitionRecord } from '../../../core/placement/partition-map.js';
import { startCluster, type InFlight, type TestCluster, type TestNode } from './support.js';

const FAST: Partial<FullNodeOptions> = {
  meta: true,
  partitions: 1,
  heartbeatIntervalMs: 40,
  electionTimeoutMs: 160,
  leaseMs: 0,
  forwardTimeoutMs: 160,
  requestTimeoutMs: 2_000,
  placementIntervalMs: 40,
  loadReportIntervalMs: 160,
  rebalanceIntervalMs: 160,
  deadNodeAfterMs: 600,
};

export class PlacedCluster {
  readonly cluster: TestCluster;
  /** Nodes whose messages are lost. */
  readonly silent = new Set<number>();
  /** Further messages that are lost. */
  loses: (one: InFlight) => boolean = () => false;
  #token = 0;

  constructor(size: number, options: Partial<FullNodeOptions> = {}, joiners: readonly number[] = []) {
    this.cluster = startCluster(size, { ...FAST, ...options }, joiners);
    this.until(() => this.leaderOf(0) !== undefined);
  }

  readonly #passes = (one: InFlight) =>
    !this.silent.has(one.from) && !this.silent.has(one.to) && !this.loses(one);

  pass(ms: number): void {
    this.cluster.pass(ms, this.#passes);
  }

  until(holds: () => boolean): void {
    this.cluster.settle(this.#passes);
    for (let passed = 0; !holds(); passed += 10) {
      if (passed > 10_000) throw new Error(`never came true: ${holds.toString()}`);
      this.pass(10);
    }
  }

  #answer<T>(at: number, request: NodeRequest, answers: (node: TestNode) => ReadonlyMap<number, T>): T {
    const token = (this.#token += 1);
    this.cluster.ask(at, token, request);
    this.until(() => answers(this.cluster.node(at)).has(token));
    return answers(this.cluster.node(at)).get(token) as T;
  }

  call(at: number, request: NodeRequest) {
    return this.#answer(at, request, (node) => node.answers);
  }

  transact(at: number, request: NodeRequest) {
    return this.#answer(at, request, (node) => node.said);
  }

  admin(command: AdminCommand, at = this.anyNode): AdminAnswer {
    return this.#answer(at, { admin: command }, (node) => node.told);
  }

  ranges(command: RangeCommand) {
    return this.#answer(this.leaderOf(0) ?? 0, { ranges: command }, (node) => node.ranged);
  }

  report(isDryRun = false): PlacementReport {
    return this.admin({ type: 'ReportPlacement', isDryRun }).placement as PlacementReport;
  }

  changeMembers(parts: Partial<ChangeMembers>, at = this.anyNode): AdminAnswer {
    return this.admin(
      { type: 'ChangeMembers', add: [], promote: [], remove: [], priorities: [], ...parts },
      at,
    );
  }

  move(partition: number, from: number, to: number): AdminAnswer {
    return this.admin({
      type: 'MoveReplica',
      partition: groupId(partition),
      from: nodeId(from),
      to: nodeId(to),
    });
  }

  get heard(): readonly number[] {
    return this.cluster.ids.filter((id) => !this.silent.has(id));
  }

  get anyNode(): number {
    return this.heard[0] as number;
  }

  group(node: number, group: number) {
    return radixGet(this.cluster.node(node).state.groups, group);
  }

  leaderOf(group: number): number | undefined {
    return this.heard.find((id) => {
      const { raft, partition } = this.group(id, group) ?? {};
      return raft?.role === 'leader' && (partition?.applied ?? 0) >= raft.termStart;
    });
  }

  /** The nodes that are heard and have the group. */
  hosts(group: number): readonly number[] {
    return this.heard.filter((id) => this.group(id, group) !== undefined);
  }

  others(group: number): readonly number[] {
    return this.heard.filter((id) => this.group(id, group) === undefined);
  }

  record(group: number) {
    const { options, state } = this.cluster.node(this.leaderOf(0) ?? this.anyNode);
    return partitionRecord(mapOfNode(options, state), groupId(group));
  }

  /** Waits until exactly the wanted replicas exist and vote. */
  settle(group: number, count: number): void {
    this.until(() => {
      const voters = this.group(this.leaderOf(group) ?? this.anyNode, group)?.raft.config.voters;
      return (
        this.leaderOf(group) !== undefined &&
        voters?.length === count &&
        voters.join() === this.record(group)?.replicas.join() &&
        this.hosts(group).length === count
      );
    });
  }

  /** The storage keys of a group, without its prefix. */
  keysOf(node: number, group: number): readonly string[] {
    const name = `/${group.toString(16).padStart(8, '0')}/`;
    return this.cluster
      .node(node)
      .stored.filter(({ key }) => /^[a-z]+(\/\w{8}\/)/.exec(key)?.[1] === name)
      .map(({ key }) => key.replace(name, ':'));
  }
}
