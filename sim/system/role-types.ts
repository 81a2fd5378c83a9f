/** The types of a definition with roles. `sim/docs/roles.md` is the guide. */

import type { Machine } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import type { Assumptions } from '../faults/assumptions.js';
import type { Drawing } from '../trace/drawing.js';
import type { Costs } from './costs.js';
import type { Definition } from './definition.js';
import type { Description } from './plain-subject.js';
import type { Cluster, Member, Property } from './property.js';
import type { System } from './system.js';

/** One kind of node, such as a replica or a proxy. */
export interface Role<Settings, Name extends string, Request, Answer> {
  /**
   * The number of its nodes, or a rising list for several sizes of the cluster. The first entries of all roles make the smallest
   * cluster, the second ones the next, and so on. A shorter list repeats its last entry.
   */
  readonly count: number | readonly number[];
  /** Builds the state machine of one node. It also gets `roles`, which has the nodes of each role. */
  readonly machine: RoleMachineMaker<Settings, Name, Request, Answer>;
  readonly laterVersions?: readonly RoleMachineMaker<Settings, Name, Request, Answer>[];
  /** Whether clients ask its nodes. Default true. */
  readonly takesRequests?: boolean;
  /** Limits on the faults of its nodes. With `maxDown: 0`, they never crash, and get no fault that lasts. */
  readonly assumes?: Pick<Assumptions, 'maxDown' | 'disks'>;
}

type RoleMachineMaker<Settings, Name extends string, Request, Answer> = (member: {
  readonly node: NodeId;
  readonly nodes: number;
  readonly roles: Readonly<Record<Name, readonly [NodeId, ...NodeId[]]>>;
  readonly settings: Settings;
  readonly variant?: string | undefined;
  readonly neighbours: readonly number[];
}) => Machine<unknown, unknown, Request, Answer, unknown>;

type TypesOf<One> = One extends {
  readonly machine: (member: never) => Machine<infer State, infer Message, unknown, unknown, infer Stored>;
}
  ? { state: State; message: Message; stored: Stored }
  : never;
type OfAny<Given, Part extends 'state' | 'message' | 'stored'> = TypesOf<Given[keyof Given]>[Part];
/** A definition of the type `any` has no known roles. */
type OfSystem<Given, Part extends 'state' | 'message' | 'stored'> = unknown extends Given
  ? unknown
  : OfAny<Given, Part>;
type StateOf<Given, Name extends keyof Given> = TypesOf<Given[Name]>['state'];
type MemberOf<Given, Name extends keyof Given> = Member<
  StateOf<Given, Name>,
  TypesOf<Given[Name]>['stored']
> & {
  readonly role: Name;
};

/** The cluster of a system with roles, as a property sees it. */
export type ClusterOfRoles<Given> = Omit<Cluster<never, never>, 'up' | 'roles'> & {
  /** The nodes that run. A test of `role` gives `state` its type. */
  readonly up: readonly { [Name in keyof Given]: MemberOf<Given, Name> }[keyof Given][];
  /** The same nodes, by their roles. */
  readonly roles: { readonly [Name in keyof Given]: readonly MemberOf<Given, Name>[] };
};

type AnyProperty = Property<unknown, unknown>;
type Holds<Given> = (cluster: ClusterOfRoles<Given>) => boolean | string;

/** The functions that make the properties of a system with roles. */
export interface RoleMakers<Given, Input, Answer> {
  readonly always: (name: string, holds: Holds<Given>) => AnyProperty;
  readonly sometimes: (name: string, holds: Holds<Given>) => AnyProperty;
  readonly eventually: (
    name: string,
    holds: Holds<Given>,
    options?: { readonly staysForPaces?: number; readonly underLoad?: boolean },
  ) => AnyProperty;
  readonly atEnd: (
    name: string,
    holds: (
      cluster: ClusterOfRoles<Given>,
      history: readonly Operation<Input, Answer>[],
      costs: Costs,
    ) => boolean | string,
  ) => AnyProperty;
  /** Shows ready properties, such as those of `replicatedLog`, a cluster that has only the nodes of one role. */
  readonly ofRole: <Name extends keyof Given>(
    role: Name,
    properties: readonly Property<StateOf<Given, Name>, TypesOf<Given[Name]>['stored']>[],
  ) => readonly AnyProperty[];
}

type ByRole<Given, Result> = {
  readonly [Name in keyof Given]?: (state: StateOf<Given, Name>, group?: number) => Result;
};

/** The argument of `defineSystem` for a system with several kinds of node. Each function of a state is given by the name of its role. */
export interface DefinitionWithRoles<
  Settings,
  Name extends string,
  Given,
  Request,
  Answer,
  Input = Request,
> extends Omit<
  Definition<Settings, unknown, unknown, Request, Answer, unknown, Input>,
  'nodes' | 'machine' | 'laterVersions' | 'properties' | 'leads' | 'recovered' | 'describe'
> {
  /** The nodes are numbered in the order of the roles. The nodes that a larger size adds come after all those of the smaller one. */
  readonly roles: Record<Name, Role<Settings, Name, Request, Answer>> & Given;
  readonly properties: (make: RoleMakers<NoInfer<Given>, Input, Answer>) => readonly AnyProperty[];
  readonly leads?: ByRole<NoInfer<Given>, boolean>;
  readonly recovered?: ByRole<NoInfer<Given>, boolean>;
  readonly describe?: Omit<Description<never, OfAny<Given, 'message'>, Request, Answer>, 'state' | 'draw'> & {
    readonly state?: ByRole<NoInfer<Given>, string>;
    readonly draw?: ByRole<NoInfer<Given>, Drawing>;
  };
}

/** A system with roles. */
export type SystemWithRoles<Settings, Given, Request, Answer> = System<
  Settings,
  OfSystem<Given, 'state'>,
  OfSystem<Given, 'message'>,
  Request,
  Answer,
  OfSystem<Given, 'stored'>
> & {
  /** The `roles` of its definition. */
  readonly roles: Given;
};
