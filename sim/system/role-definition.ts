/** Checks a definition with roles, and turns it into a plain one, whose machine and functions choose by the node. */

import { byName, fieldsOf, problemWithFields } from '../../core/machine/definition-fields.js';
import { ANY, REQUIRED } from '../../core/machine/known-options.js';
import { FLAG, FUNCTION, isRecord } from '../../core/machine/value-checks.js';
import { nodeId, type NodeId } from '../../core/machine/units.js';
import { problemWithAssumptions } from '../faults/assumptions.js';
import { nodesOf, roleOf, type RoleOfNodes, type Roles } from '../scenario/roles.js';
import { suggest } from '../scenario/shape.js';
import { inWords } from '../world/authored.js';
import type { Definition } from './definition.js';
import type { Cluster, Property } from './property.js';
import type { DefinitionWithRoles, Role } from './role-types.js';

type AnyRole = Role<unknown, string, unknown, unknown>;
type AnyGiven = Readonly<Record<string, AnyRole>>;
export type AnyWithRoles = DefinitionWithRoles<unknown, string, AnyGiven, unknown, unknown>;
type Plain = Definition<unknown, unknown, unknown, unknown, unknown, unknown>;
type ByRole<Result> = Readonly<Record<string, ((state: unknown, group?: number) => Result) | undefined>>;

/** As many nodes as a scenario may have. */
const MAX_NODES = 64;
const ROLE_NAME = /^[A-Za-z]\w{0,31}$/;

const isCount = (given: unknown): boolean => Number.isSafeInteger(given) && Number(given) >= 1;
const ROLE = {
  count(given: unknown, name: string): string | undefined {
    const counts: readonly unknown[] = [given].flat();
    const isRising = counts.every(
      (count, i) => isCount(count) && Number(count) >= Number(counts[i - 1] ?? 0),
    );
    if (counts.length > 0 && isRising) return undefined;
    return `${name} is ${inWords(given)}, but must be a whole number of 1 or more, or a rising list such as [3, 5]`;
  },
  machine: FUNCTION,
  laterVersions: [FUNCTION],
  takesRequests: FLAG,
  assumes: { maxDown: ANY, disks: ANY },
  [REQUIRED]: ['count', 'machine'],
};
const PLACES = {
  'Give it to the definition by the name of the role, as in `leads: { ROLE: (state) => … }`': [
    'leads',
    'recovered',
  ],
  'Give it to the definition by the name of the role, as in `describe: { state: { ROLE: (state) => … } }`': [
    'describe',
    'draw',
  ],
  'Put it into `assumes` of the role, which takes `maxDown` and `disks`': ['maxDown', 'disks', 'faults'],
  'Write `count`': ['nodes'],
};

export function hasRoles(definition: unknown): definition is AnyWithRoles {
  return isRecord(definition) && definition['roles'] !== undefined;
}

function problemWithRoles(definition: AnyWithRoles): string | undefined {
  const { roles, leads, recovered, describe, clients, workload } = definition;
  const misplaced = ['nodes', 'machine', 'laterVersions'].find((field) => field in definition);
  if (misplaced !== undefined)
    return `it has both \`roles\` and \`${misplaced}\`. Give each role its own \`${misplaced === 'nodes' ? 'count' : misplaced}\`.`;
  const ofList = byName('roles by name, such as { replica: { count: 3, machine } }', ANY)(roles, 'roles');
  if (ofList !== undefined) return ofList;
  const names = Object.keys(roles);
  if (names.length === 0) return '`roles` is empty. Name a role, such as { replica: { count: 3, machine } }.';
  for (const [name, role] of Object.entries<AnyRole>(roles)) {
    if (!ROLE_NAME.test(name))
      return `the role "${name}" must have a name of one word, with up to 32 letters and digits.`;
    const problem = problemWithFields(role, ROLE, PLACES) ?? problemWithAssumptions(role.assumes ?? {});
    if (problem !== undefined) return `the role "${name}": ${problem}`;
  }
  const parts = { leads, recovered, 'describe.state': describe?.state, 'describe.draw': describe?.draw };
  for (const [field, given] of Object.entries(parts)) {
    if (given === undefined) continue;
    const problem = byName(`functions by role, such as { ${names[0]}: (state) => … }`, FUNCTION)(
      given,
      field,
    );
    const stranger = Object.keys(given).find((name) => !names.includes(name));
    if (problem !== undefined) return problem;
    if (stranger !== undefined)
      return `${field} has "${stranger}", which is no role. ${suggest(stranger, names)}`;
  }
  if (
    (clients ?? workload) !== undefined &&
    Object.values<AnyRole>(roles).every((role) => role.takesRequests === false)
  )
    return 'it has clients, but no role takes requests. Leave out `takesRequests: false` for one of them.';
  const largest = Object.values<AnyRole>(roles).reduce((sum, role) => sum + countAt(role, Infinity), 0);
  return largest > MAX_NODES
    ? `its roles have ${largest} nodes, but a system may have at most ${MAX_NODES}.`
    : undefined;
}

function countAt({ count }: AnyRole, size: number): number {
  return typeof count === 'number' ? count : (count[Math.min(size, count.length - 1)] as number);
}

export interface WithoutRoles {
  readonly plain: Plain;
  readonly roles: Roles;
  /** The user's functions that make the machines. */
  readonly makers: readonly object[];
  /** @throws TypeError if the roles give no cluster of this size. */
  readonly roleIn: (node: number, nodes: number) => RoleOfNodes | undefined;
  readonly leads: (
    state: unknown,
    group: number | undefined,
    node: number | undefined,
  ) => boolean | undefined;
  readonly recovered: (state: unknown, node: number) => unknown;
}

/** @throws TypeError that says what is wrong with the roles. */
export function withoutRoles(withRoles: AnyWithRoles): WithoutRoles {
  const whole = fieldsOf(withRoles);
  const problem = problemWithRoles(whole);
  if (problem !== undefined) throw new TypeError(`defineSystem of "${whole.name}": ${problem}`);
  const { roles: named, leads, recovered, describe, properties, ...rest } = whole;
  const given = Object.entries<AnyRole>(named);
  const nodes = given.map((): number[] => []);
  const sizes: number[] = [];
  for (let size = 0; size < Math.max(...given.map(([, { count }]) => [count].flat().length)); size += 1) {
    let last = sizes.at(-1) ?? 0;
    for (const [place, [, role]] of given.entries())
      for (const own = nodes[place] as number[]; own.length < countAt(role, size);) own.push((last += 1));
    sizes.push(last);
  }
  const roles = given.map(([name, { takesRequests = true, assumes }], place): RoleOfNodes => ({
    name,
    nodes: nodes[place] as number[],
    takesRequests,
    mayLead: leads?.[name] !== undefined,
    ...assumes,
  }));
  const roleIn = (node: number, size: number): RoleOfNodes | undefined => {
    if (sizes.includes(size)) return roleOf(roles, node);
    throw new TypeError(
      `the roles of "${whole.name}" give a cluster of ${[...new Set(sizes)].join(' or ')} nodes, and not of ${size}.`,
    );
  };
  const versions = new Map(
    given.map(([name, { machine, laterVersions = [] }]) => [name, [machine, ...laterVersions]]),
  );
  const versionOf =
    (version: number): Plain['machine'] =>
    (member) => {
      const own = versions.get(roleIn(member.node, member.nodes)?.name ?? '') ?? [];
      const all = roles.map((role) => [role.name, nodesOf(role, member.nodes).map(nodeId)]);
      const make = own[Math.min(version, own.length - 1)] as AnyRole['machine'];
      return make({
        ...member,
        neighbours: member.neighbours ?? [],
        roles: Object.fromEntries(all) as Record<string, [NodeId]>,
      });
    };
  const [machine = versionOf(0), ...laterVersions] = Array.from(
    { length: Math.max(...[...versions.values()].map(({ length }) => length)) },
    (_, version) => versionOf(version),
  );
  const ofNode = <Result>(
    functions: object | undefined,
    node: number | undefined,
  ): ByRole<Result>[string] => {
    const name = roleOf(roles, node ?? 0)?.name ?? '';
    return functions !== undefined && Object.hasOwn(functions, name)
      ? (functions as ByRole<Result>)[name]
      : undefined;
  };
  const described = describe && fieldsOf(describe);
  const plain = {
    ...rest,
    nodes: sizes,
    machine,
    laterVersions,
    // Only their presence matters: `defineSystem` calls those of the result, which get the node.
    ...(leads && { leads: () => false }),
    ...(recovered && { recovered: () => true }),
    ...(described && {
      describe: {
        ...described,
        ...(described.state && {
          state: (state: unknown, node?: number) => ofNode(described.state, node)?.(state),
        }),
        ...(described.draw && {
          draw: (state: unknown, node?: number) => ofNode(described.draw, node)?.(state),
        }),
      },
    }),
    properties:
      typeof properties === 'function'
        ? (make: object) =>
            properties({
              ...make,
              ofRole: (name: string, all: readonly AnyProperty[]) => ofRole(roles, name, all),
            } as never)
        : properties,
  } as Plain;
  return {
    plain,
    roles,
    makers: [...versions.values()].flat(),
    roleIn,
    leads: (state, group, node) => ofNode<boolean>(leads, node)?.(state, group),
    recovered: (state, node) => (ofNode(recovered, node) ?? (() => true))(state),
  };
}

type AnyProperty = Property<unknown, unknown>;
type AnyCluster = Cluster<unknown, unknown>;

function ofRole(roles: Roles, name: string, properties: readonly AnyProperty[]): readonly AnyProperty[] {
  const role = roles.find((each) => each.name === name);
  if (role === undefined)
    throw new TypeError(
      `ofRole: "${name}" is no role. ${suggest(
        String(name),
        roles.map((each) => each.name),
      )}`,
    );
  if (!Array.isArray(properties)) throw new TypeError(`ofRole("${name}", …) takes a list of properties.`);
  const isOwn = (node: number): boolean => role.nodes.includes(node);
  const within =
    <Rest extends readonly unknown[]>(holds: (cluster: AnyCluster, ...rest: Rest) => boolean | string) =>
    (cluster: AnyCluster, ...rest: Rest): boolean | string => {
      const nodes = nodesOf(role, cluster.size);
      const groups = (role.maxDown === 0 ? [nodes] : (cluster.groups ?? [nodes])).map((group) =>
        group.filter(isOwn),
      );
      return holds(
        {
          ...cluster,
          up: cluster.up.filter(({ id }) => isOwn(id)),
          healed: cluster.healed.filter(isOwn),
          size: nodes.length,
          groups: groups.filter(({ length }) => length > 0),
        },
        ...rest,
      );
    };
  return properties.map((property: AnyProperty) => {
    if (typeof property?.holds !== 'function') return property;
    const { holds, begin, withHistory } = property;
    return {
      ...property,
      holds: within(holds),
      ...(begin && { begin: () => within(begin()) }),
      ...(withHistory && { withHistory: within(withHistory) }),
    };
  });
}
