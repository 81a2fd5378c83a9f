/** Follows a run, and shows its cluster as properties see it: the states, the faults, the writes and the sent messages. */

import { joinLists } from '../../core/machine/list-records.js';
import { byRole, roleOf, type Roles } from '../scenario/roles.js';
import { readDisk } from '../world/disk.js';
import { healedNodes, type SimNode, type World } from '../world/state.js';
import type { View } from './check-runner.js';
import type { Cluster, Member } from './property.js';
import { FaultWatch, slowAmong } from './seen-faults.js';
import type { SentMessages } from './sent-messages.js';
import type { RunHooks } from './system.js';
import { progressAfter, progressAtStart, progressAtSync, type WriteProgress } from './write-progress.js';

type Observer<S, M, Q, A, D> = RunHooks<S, M, Q, A, D>['observer'];

export class ClusterWatch<S, M, Q, A, D> {
  /** Undefined until the clients start. */
  world: World<S, M, Q, A, D> | undefined;
  readonly writes: WriteProgress[] = [];
  #faults: FaultWatch | undefined;

  constructor(readonly sent: SentMessages) {}

  begin(world: World<S, M, Q, A, D>): void {
    const faults = new FaultWatch(world);
    this.world = world;
    this.#faults = faults;
    world.listeners = [...world.listeners, { faultInjected: (fault, node) => faults.injected(fault, node) }];
  }

  /** Extends an observer. It calls `changed` after each start and each step of a node. */
  observer(
    inner: Observer<S, M, Q, A, D>,
    changed: (node: number, effects: Parameters<SentMessages['see']>[1]) => void,
  ): Observer<S, M, Q, A, D> {
    const { writes } = this;
    return {
      ...inner,
      started: (...seen) => {
        inner.started(...seen);
        const [node, , { effects }] = seen;
        writes[node] = progressAtStart(writes[node], effects);
        this.#faults?.started(node);
        changed(node, effects);
      },
      stepped: (...seen) => {
        inner.stepped(...seen);
        const [node, , { events }, { effects }] = seen;
        writes[node] = progressAfter(writes[node], events, effects);
        changed(node, effects);
      },
      crashed: (node) => {
        inner.crashed(node);
        this.#faults?.crashed(node);
      },
      synced: (node, synced) => {
        inner.synced(node, synced);
        const before = writes[node];
        if (before !== undefined) writes[node] = progressAtSync(before, synced);
      },
    };
  }

  /** It includes the current step, because a node's new state is in place when its observer is called. */
  clusterOf(world: World<S, M, Q, A, D>, writes: readonly WriteProgress[] = []): Cluster<S, D> {
    const faults = this.#faults?.now() ?? [];
    const healed = world.calm ? healedNodes(world) : world.nodes;
    const up = world.nodes
      .filter(({ state }) => state !== undefined)
      .map((node) => memberOf(node, writes[node.id]));
    return {
      nowMs: Math.floor(world.nowUs / 1_000),
      up,
      ...(world.roles && withRoles(world.roles, up)),
      size: world.nodes.length,
      healed: healed.map(({ id }) => id),
      ...(world.groups && { groups: world.groups }),
      faults,
      slow: slowAmong(faults),
      sent: this.sent.count,
    };
  }
}

/**
 * The states are not copied. The runs that check purity freeze them, so a check that changes one fails there.
 *
 * @param ofEnd the further arguments of an `atEnd`.
 */
export function viewOfCluster<State, Stored>(
  cluster: Cluster<State, Stored>,
  ofEnd: () => readonly unknown[] = () => [],
): View {
  return {
    parameters: PARAMETERS,
    given({ kind }) {
      const own = {
        ...cluster,
        up: [...cluster.up],
        healed: [...cluster.healed],
        faults: [...cluster.faults],
        slow: [...cluster.slow],
        ...(cluster.roles && {
          roles: Object.fromEntries(Object.entries(cluster.roles).map(([name, up]) => [name, [...up]])),
        }),
      };
      return kind === 'atEnd' ? [own, ...ofEnd()] : [own];
    },
  };
}

/** The parts of a cluster that a system with roles has. It marks each member. */
export function withRoles<S, D>(roles: Roles, up: readonly Member<S, D>[]): Pick<Cluster<S, D>, 'roles'> {
  for (const member of up) Object.assign(member, { role: roleOf(roles, member.id)?.name });
  return { roles: byRole(roles, up) };
}

const PARAMETERS = ['cluster', 'history', 'costs'];

function memberOf<S, M, Q, A, D>(
  { id, state, disk }: SimNode<S, M, Q, A, D>,
  writes: WriteProgress | undefined,
): Member<S, D> {
  return { id, state: state as S, writes, stored: () => joinLists(readDisk(disk)).records };
}
