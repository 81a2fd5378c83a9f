/**
 * The roles of a system's nodes. A node has the same role in every size of the cluster, because a larger size only adds nodes at the
 * end. So a shrunk run, a trace and a real node all know a role from the node's number alone.
 */

export type DiskLoss = 'kept' | 'empty' | 'older' | 'empty or older';

export interface RoleOfNodes {
  readonly name: string;
  /** Its nodes in the largest size, in ascending order. */
  readonly nodes: readonly number[];
  readonly takesRequests: boolean;
  readonly mayLead: boolean;
  readonly maxDown?: number | 'minority' | undefined;
  readonly disks?: DiskLoss | undefined;
}

export type Roles = readonly RoleOfNodes[];

/** Undefined for a system without roles. */
export function roleOf(roles: Roles | undefined, node: number): RoleOfNodes | undefined {
  return roles?.find(({ nodes }) => nodes.includes(node));
}

/** The nodes of a role in a cluster of this size. */
export function nodesOf({ nodes }: RoleOfNodes, size: number): readonly number[] {
  return nodes.filter((node) => node <= size);
}

/** The name of each node's role, from node 1 on. */
export function roleNames(roles: Roles): readonly string[] {
  const names: string[] = [];
  for (const { name, nodes } of roles) for (const node of nodes) names[node - 1] = name;
  return names;
}

export function takesRequests(roles: Roles | undefined, node: number): boolean {
  return roleOf(roles, node)?.takesRequests !== false;
}

/** Sorts members by the names of their roles. */
export function byRole<Member extends { readonly id: number }>(
  roles: Roles,
  members: readonly Member[],
): Record<string, Member[]> {
  return Object.fromEntries(
    roles.map(({ name, nodes }) => [name, members.filter(({ id }) => nodes.includes(id))]),
  );
}
