/**
 * The groups of a system's nodes, such as its shards. Each group needs a majority of its own, so every limit on faults that speaks
 * of a minority holds in each group. A system that names no groups has one for each role, or else one with all nodes.
 */

import { inWords } from '../world/authored.js';
import { nodesOf, type Roles } from '../scenario/roles.js';

/** The nodes of each group. The groups are numbered from 1, and may overlap. */
export type Groups = readonly (readonly number[])[];

interface WithGroups {
  readonly groups?: Groups | ((nodes: number) => Groups) | undefined;
  readonly roles?: Roles | undefined;
}

export function hasGroups({ groups, roles }: WithGroups): boolean {
  return (groups ?? roles) !== undefined;
}

/** @throws TypeError if the groups do not fit this number of nodes. */
export function groupsOf({ groups, roles }: WithGroups, nodes: number): Groups {
  const all = Array.from({ length: nodes }, (_, i) => i + 1);
  if (groups === undefined) return roles === undefined ? [all] : groupsOfRoles(roles, nodes);
  const given: unknown = typeof groups === 'function' ? groups(nodes) : groups;
  const problem = problemWithGroups(given, all);
  if (problem === undefined) return given as Groups;
  const remedy =
    typeof groups === 'function' ? '' : ' For several sizes, give a function of the number of nodes.';
  throw new TypeError(`assumes.groups is ${inWords(given)} for ${nodes} nodes, but ${problem}.${remedy}`);
}

/** The roles that may lead come first. Each node of a role that is never down is a group of its own, so it is always needed. */
function groupsOfRoles(roles: Roles, size: number): Groups {
  return roles
    .toSorted((a, b) => Number(b.mayLead) - Number(a.mayLead))
    .flatMap((role) =>
      role.maxDown === 0 ? nodesOf(role, size).map((node) => [node]) : [nodesOf(role, size)],
    );
}

/** How many groups may have a leader, in a system that has leaders. They are the first ones. */
export function countLedGroups(assumes: WithGroups, nodes: number): number {
  const { groups, roles } = assumes;
  const led = groups === undefined ? roles?.filter(({ mayLead }) => mayLead) : roles;
  return groupsOf({ groups, roles: led }, nodes).length;
}

function problemWithGroups(given: unknown, all: readonly number[]): string | undefined {
  if (!Array.isArray(given) || !given.every((group) => Array.isArray(group) && group.length > 0))
    return 'must list the nodes of each group, such as [[1, 2, 3], [4, 5, 6]]';
  const groups = given as Groups;
  const stranger = groups.flat().findIndex((node) => !all.includes(node));
  if (stranger >= 0) return `there is no node ${inWords(groups.flat()[stranger])}`;
  if (groups.some((group) => new Set(group).size < group.length)) return 'a group has a node twice';
  const missing = all.find((node) => !groups.some((group) => group.includes(node)));
  return missing === undefined ? undefined : `node ${missing} is in no group. A group may have a single node`;
}

export function minorityOf(nodes: number): number {
  return (nodes - 1) >>> 1;
}

/** Whether no group has more of these nodes than `most` allows for its size. */
export function isWithin(groups: Groups, nodes: readonly number[], most: (size: number) => number): boolean {
  return groups.every((group) => group.filter((node) => nodes.includes(node)).length <= most(group.length));
}

/** Takes the candidates in their order, and leaves out each one that would put a group above `most`. */
export function takeWithin(
  groups: Groups,
  candidates: readonly number[],
  most: (size: number) => number,
): readonly number[] {
  const taken: number[] = [];
  for (const node of candidates) if (isWithin(groups, [...taken, node], most)) taken.push(node);
  return taken;
}

/** Whether these nodes have a majority of every group. */
export function hasMajorities(groups: Groups, nodes: readonly number[]): boolean {
  return groups.every((group) => 2 * group.filter((node) => nodes.includes(node)).length > group.length);
}

/** The nodes without which every group still has a majority. */
export function dispensableNodes(groups: Groups): readonly number[] {
  return [...new Set(groups.flat())].filter((node) => isWithin(groups, [node], minorityOf));
}

/** Whether a node can lead the group with this number. Where no groups are named, every node can. */
export function isInGroup(groups: Groups | undefined, group: number, node: number): boolean {
  return groups === undefined || groups[group - 1]?.includes(node) === true;
}
