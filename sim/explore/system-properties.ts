/** A system's properties as those of a model. They see a state of the model as a `Cluster`. */

import { joinLists } from '../../core/machine/list-records.js';
import type { StoredRecord } from '../../core/machine/machine.js';
import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { Groups } from '../faults/node-groups.js';
import { roleNames, type Roles } from '../scenario/roles.js';
import { ofRoles } from '../scenario/wording.js';
import type { CheckRunner } from '../system/check-runner.js';
import { viewOfCluster, withRoles } from '../system/cluster-watch.js';
import { checkOf } from '../system/properties.js';
import type { Cluster, Member, Property } from '../system/property.js';
import { failureBy } from '../world/state.js';
import type { World } from './machine-spec.js';
import type { Property as ModelProperty } from './model.js';

/** The parts of a `Cluster` that only a simulated run has. */
export type Lacking = 'sent' | 'writes';

export interface Modelling<State> {
  readonly runner: CheckRunner;
  readonly groups: Groups | undefined;
  readonly roles: Roles | undefined;
  readonly describeState: (node: number, state: State) => readonly string[];
  /** Called when an invariant uses such a part. */
  readonly onLacking: (invariant: string, part: Lacking) => void;
}

export function modelled<State, Message, Stored, History>(
  property: Property<State, Stored>,
  { runner, groups, roles, describeState, onLacking }: Modelling<State>,
): readonly ModelProperty<World<State, Message, Stored, History>>[] {
  const { type, name } = property;
  if (type === 'eventually') return [];
  const check = checkOf(property);
  const lacks = (part: Lacking): void => void (type === 'always' && onLacking(name, part));
  const verdictIn = (world: World<State, Message, Stored, History>): boolean | string => {
    let verdict: boolean | string = false;
    const failure = failureBy(() => {
      const cluster = clusterOf(world, lacks);
      verdict = runner.call(
        check,
        viewOfCluster({ ...cluster, ...(groups && { groups }), ...(roles && withRoles(roles, cluster.up)) }),
      );
    }, 0);
    return failure?.detail ?? verdict;
  };
  if (type === 'sometimes') {
    return [{ type: 'Sometimes', name, optional: true, holds: (world) => verdictIn(world) === true }];
  }
  return [
    {
      type: 'Always',
      name,
      breach(world) {
        const verdict = verdictIn(world);
        if (verdict === true) return undefined;
        const states = world.nodes.flatMap(({ node, state }) =>
          state === undefined
            ? [`${ofRoles(roles && roleNames(roles)).member(node)} is down`]
            : describeState(node, state),
        );
        return {
          property: name,
          detail: [...(typeof verdict === 'string' ? [verdict] : []), ...states].join('\n'),
        };
      },
    },
  ];
}

function clusterOf<State, Message, Stored>(
  { nodes }: World<State, Message, Stored, unknown>,
  lacks: (part: Lacking) => void,
): Cluster<State, Stored> {
  const ids: readonly NodeId[] = nodes.map((_, i) => nodeId(i + 1));
  return {
    nowMs: Math.max(...nodes.map(({ now }) => Math.floor(now))),
    up: nodes.flatMap(({ node, state, stored }) =>
      state === undefined ? [] : [new ExploredMember(node, state, () => joinLists(stored).records, lacks)],
    ),
    size: nodes.length,
    healed: ids,
    faults: nodes.flatMap(({ node, state }) =>
      state === undefined ? { type: 'down' as const, nodes: [node], sinceMs: 0, isLasting: false } : [],
    ),
    slow: [],
    sent() {
      lacks('sent');
      return 0;
    },
  };
}

/** It is a class so that `writes` is no own field, which a copy of the member would read. */
class ExploredMember<State, Stored> implements Member<State, Stored> {
  readonly #lacks: (part: Lacking) => void;

  constructor(
    readonly id: NodeId,
    readonly state: State,
    readonly stored: () => readonly StoredRecord<Stored>[],
    lacks: (part: Lacking) => void,
  ) {
    this.#lacks = lacks;
  }

  get writes(): undefined {
    this.#lacks('writes');
    return undefined;
  }
}
