/** A system's assumptions about faults, and the restriction of scenarios to them. */

import { drawBelow, drawBetween, drawLogarithmic, drawOne, streamOf } from '../world/chance.js';
import { nodeOf, type World } from '../world/state.js';
import { destroyed, type Fault } from '../scenario/fault.js';
import { LASTING_FAULTS, type LastingFault } from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { checkShape, describeProblem, type Shape } from '../scenario/shape.js';
import { keepToLinks } from './assumed-links.js';
import { groupsOf, isWithin, minorityOf, takeWithin } from './node-groups.js';
import { nodesOf, roleOf, type DiskLoss, type Roles } from '../scenario/roles.js';
import { inDrawnOrder } from './storm.js';
import { TOPOLOGIES, type Topology } from './topology.js';

/** The faults that a system is built to survive. Generated and shrunk scenarios never exceed them. */
export interface Assumptions {
  /** The maximum drift of a clock, fast or slow, in percent. Default 1. */
  readonly clockDriftPercent?: number;
  /** Which clocks may jump. Default `wall`. With `any`, monotonic clocks also jump forward and stand still. */
  readonly clockJumps?: 'none' | 'wall' | 'any';
  /** The maximum error of a wall clock. Default: any amount. With a bound, no clock jumps. */
  readonly maxClockErrorMs?: number;
  /**
   * The nodes of each group that needs a majority of its own, such as `[[1, 2, 3], [4, 5, 6]]` for two shards, or a function of the
   * number of nodes. `maxDown`, each majority and minority below, and `leads` then apply to each group. Default: one group for each
   * role, or one of all nodes. Without `groups`, `maxDown` counts the nodes of all roles together.
   */
  readonly groups?: readonly (readonly number[])[] | ((nodes: number) => readonly (readonly number[])[]);
  /**
   * The maximum number of nodes that are down at once. A node counts as down until `paceMs` after its restart, and while it has
   * not `recovered`. Default: all.
   */
  readonly maxDown?: number | 'minority';
  /**
   * Whether a healthy majority must answer while the other nodes stay faulty. By default answers are due only when all nodes are
   * healed.
   */
  readonly majorityAnswers?: boolean;
  /**
   * Whether requests must succeed after the faults, also while a minority of the nodes stays down. An answer such as "busy" is
   * not enough: see `isProgress` of the clients. Default false.
   */
  readonly majorityProgresses?: boolean;
  /**
   * The faults of one node or link that the system survives while they last: true for all, or a list. Leaders must then settle, a
   * sick node must be no worse than a dead one, and the healthy nodes must answer. After a `spike` of load, the earlier rate of
   * successes must return. By default all are tried, and a breach of these laws makes the verdict `unknown`. With false, none is tried.
   */
  readonly lastingFaults?: boolean | readonly LastingFault[];
  /** How the disks of a minority of the nodes may come back after a crash. Default `kept`. */
  readonly disks?: 'kept' | 'empty' | 'older' | 'empty or older';
  /** Messages between two nodes may be lost, but do not overtake each other and are not repeated. Default false. */
  readonly linksKeepOrder?: boolean;
  /** With false, each message arrives exactly once, unless its receiver is down. A cut link holds its messages back. Default true. */
  readonly linksLose?: boolean;
  /** The exact delay of each message that arrives. No node or disk is then slow or paused. Default: any delay. */
  readonly linkMs?: number;
  /** The nodes to which a node may send. A message to another one fails the run. Default: all. */
  readonly topology?: Topology;
  /** `defineSystem` sets this from `roles`. @internal */
  readonly roles?: Roles;
}

const MAX_LINK_MS = 60_000;

const ANYTHING: Shape = { type: 'anything', about: '' };

const FIELDS: Readonly<Record<Exclude<keyof Assumptions, 'roles'>, Shape>> = {
  clockDriftPercent: ANYTHING,
  clockJumps: { type: 'choice', about: 'It says which clocks may jump.', of: ['none', 'wall', 'any'] },
  maxClockErrorMs: {
    type: 'whole',
    about: 'It is in milliseconds.',
    least: 0,
    most: Number.MAX_SAFE_INTEGER,
  },
  groups: ANYTHING,
  maxDown: ANYTHING,
  majorityAnswers: { type: 'truth', about: 'It says whether a majority must answer.' },
  majorityProgresses: { type: 'truth', about: 'It says whether a majority must make progress.' },
  lastingFaults: { type: 'truth', about: "A list such as ['deaf', 'stuck disk'] is allowed too." },
  disks: {
    type: 'choice',
    about: 'It says how disks come back.',
    of: ['kept', 'empty', 'older', 'empty or older'],
  },
  linksKeepOrder: { type: 'truth', about: 'It says whether messages arrive in order.' },
  linksLose: { type: 'truth', about: 'It says whether messages may be lost.' },
  linkMs: {
    type: 'whole',
    about: 'It is the delay of a message in milliseconds.',
    least: 1,
    most: MAX_LINK_MS,
  },
  topology: {
    type: 'choice',
    about: 'A function (node, nodes) that gives the neighbours is allowed too.',
    of: TOPOLOGIES,
  },
};

const LASTING_LIST: Shape = {
  type: 'list',
  about: 'For none, write false.',
  of: { type: 'choice', about: 'It names a fault that lasts.', of: LASTING_FAULTS },
  least: 1,
};

export const ASSUMPTION_NAMES: readonly string[] = Object.keys(FIELDS);

const MAX_DRIFT_PERCENT = 90;

/** Describes what is wrong with the assumptions; undefined if they are valid. */
export function problemWithAssumptions(assumes: Assumptions): string | undefined {
  const shape: Shape = {
    type: 'record',
    about: 'See `Assumptions`.',
    fields: {
      ...FIELDS,
      ...(typeof assumes?.topology === 'function' && { topology: ANYTHING }),
      ...(Array.isArray(assumes?.lastingFaults) && { lastingFaults: LASTING_LIST }),
    },
    optional: Object.keys(FIELDS),
  };
  const [problem] = checkShape(shape, assumes, 'assumes');
  if (problem !== undefined) return describeProblem(problem);
  const { clockDriftPercent: drift = 1, maxDown = 0, maxClockErrorMs, clockJumps = 'none' } = assumes;
  if (typeof drift !== 'number' || !(drift >= 0 && drift <= MAX_DRIFT_PERCENT))
    return `assumes.clockDriftPercent is ${String(drift)}, but must be a number from 0 to ${MAX_DRIFT_PERCENT}.`;
  if (maxDown !== 'minority' && !(Number.isSafeInteger(maxDown) && maxDown >= 0))
    return `assumes.maxDown is ${String(maxDown)}, but must be a whole number of 0 or more, or "minority".`;
  if (maxClockErrorMs !== undefined && clockJumps !== 'none')
    return 'assumes.maxClockErrorMs bounds the clocks, so they cannot jump. Leave out it or clockJumps.';
  if (assumes.linkMs !== undefined && assumes.linksKeepOrder === false)
    return 'assumes.linkMs gives all messages the same delay, so they keep their order. Leave out it or linksKeepOrder.';
  const demand = (['majorityAnswers', 'majorityProgresses'] as const).find((name) => assumes[name] === true);
  if (assumes.topology !== undefined && demand !== undefined)
    return `assumes.${demand} needs links between all nodes: in a topology, a majority need not be connected. Leave out one of the two.`;
  if (assumes.majorityProgresses === true && assumes.maxDown === 0)
    return "assumes.majorityProgresses leaves a minority down, but maxDown is 0. Set maxDown to 'minority', or leave out one of the two.";
  return undefined;
}

/** At most `most` of the nodes `among` may be down at once. */
export interface LimitOnDown {
  readonly among: readonly number[];
  readonly most: number;
}

/** The limits of the groups and roles that may not be down as a whole. */
export function limitsOnDown(assumptions: Assumptions, nodes: number): readonly LimitOnDown[] {
  const { groups, roles = [], maxDown } = assumptions;
  const limitOf = (among: readonly number[], limit: Assumptions['maxDown'] = among.length): LimitOnDown => ({
    among,
    most: limit === 'minority' ? minorityOf(among.length) : limit,
  });
  return [
    ...groupsOf({ groups }, nodes).map((group) => limitOf(group, maxDown)),
    ...roles.map((role) => limitOf(nodesOf(role, nodes), role.maxDown)),
  ].filter(({ among, most }) => most < among.length);
}

export function mayBeDown(limits: readonly LimitOnDown[], down: readonly number[]): boolean {
  return limits.every(({ among, most }) => among.filter((node) => down.includes(node)).length <= most);
}

/** How many nodes of a group of this size may lose their disks. */
export function maxLostDisks(size: number): number {
  return Math.max(1, minorityOf(size));
}

/** Removes from a scenario the faults that the system rules out. `limitDown` suppresses further crashes during the run. */
export function keepTo<Settings>(
  assumes: Assumptions,
  scenario: Scenario<Settings>,
  paceMs: number,
): Scenario<Settings> {
  const { nodes, clocks, network, calm } = scenario;
  const { clockDriftPercent = 1, maxClockErrorMs, linksKeepOrder = false } = assumes;
  const jumps = assumes.clockJumps ?? (maxClockErrorMs === undefined ? 'wall' : 'none');
  // Split the allowed clock error: one half for the initial offset, and the other for the drift until the run ends.
  const halfMs = maxClockErrorMs === undefined ? Infinity : Math.floor(maxClockErrorMs / 2);
  const mostPpm = Math.floor(
    Math.min(clockDriftPercent * 10_000, (halfMs * 1_000_000) / (calm.atMs + calm.limitMs)),
  );
  const limitsDown = limitsOnDown(assumes, nodes).length > 0;
  const kept = (fault: Fault): readonly Fault[] => {
    if (fault.type === 'ClockFreeze') return jumps === 'any' ? [fault] : [];
    if (fault.type === 'ClockJump')
      return jumps === 'none' ? [] : [jumps === 'any' ? fault : { ...fault, monotonicMs: 0 }];
    if (fault.type === 'ClockDrift')
      return mostPpm === 0 || halfMs < Infinity
        ? []
        : [{ ...fault, driftPpm: Math.sign(fault.driftPpm) * mostPpm }];
    if (fault.type === 'Blackout') return limitsDown ? [] : [fault];
    if (fault.type !== 'Squall' || !linksKeepOrder) return [fault];
    const { stepRule } = fault;
    if (stepRule === undefined) return [{ ...fault, duplicateChance: 0 }];
    const disruptions = stepRule.disruptions.map((each) => (each === 'late copies' ? 'late messages' : each));
    return [{ ...fault, stepRule: { ...stepRule, disruptions } }];
  };
  return keepToLinks(assumes, {
    ...scenario,
    clocks: {
      // If the scenario has drawn a high drift (1 % or more), replace it by the largest drift that the system allows.
      maxDriftPpm: clocks.maxDriftPpm >= 10_000 ? mostPpm : Math.min(clocks.maxDriftPpm, mostPpm),
      maxWallOffsetMs: Math.min(clocks.maxWallOffsetMs, halfMs),
    },
    network: linksKeepOrder ? { ...network, inOrder: true, duplicateChance: 0 } : network,
    faults: scenario.faults.flatMap(kept),
    ...(limitsDown && calm.heal === 'quorum' && leavingMinorityFree(scenario, assumes, paceMs)),
  });
}

/**
 * If some nodes stay faulty after the fault phase, no node is stopped during the end of that phase, so that the others can
 * recover. This is that time, in multiples of `paceMs`.
 */
const RECOVERY_PACES = 3;

/**
 * Adapts a scenario in which only a majority is healed to a limit on the nodes that are down. The unhealed nodes may stay down,
 * so the fault phase is extended to let all others recover. If the limit is below a minority, all nodes are healed instead.
 */
function leavingMinorityFree(
  { nodes, calm }: Scenario,
  assumes: Assumptions,
  paceMs: number,
): Partial<Pick<Scenario, 'calm' | 'minimumMs'>> {
  const groups = groupsOf(assumes, nodes);
  const leftFaulty = (among: readonly number[]): number => {
    if (groups.some((group) => group.join() === among.join())) return minorityOf(among.length);
    const shares = groups.map((group) =>
      Math.min(minorityOf(group.length), group.filter((node) => among.includes(node)).length),
    );
    return shares.reduce((sum, share) => sum + share, 0);
  };
  if (limitsOnDown(assumes, nodes).some(({ among, most }) => most < leftFaulty(among)))
    return { calm: { ...calm, heal: 'all' } };
  const atMs = calm.atMs + RECOVERY_PACES * paceMs;
  return { calm: { ...calm, atMs }, minimumMs: atMs };
}

/** How the disk of this node may come back. */
export function diskLossOf(assumptions: Assumptions, node: number): DiskLoss {
  return roleOf(assumptions.roles, node)?.disks ?? assumptions.disks ?? 'kept';
}

const SWAPS: Readonly<Record<DiskLoss, readonly ('empty' | 'older copy')[]>> = {
  kept: [],
  empty: ['empty'],
  older: ['older copy'],
  'empty or older': ['empty', 'older copy'],
};

/** Adds restarts with an empty or older disk, if the system allows them. They always hit the same minority of each group. */
export function withDiskSwaps<Settings>(
  assumes: Assumptions,
  scenario: Scenario<Settings>,
  paceMs: number,
): Scenario<Settings> {
  const { seed, nodes, calm } = scenario;
  if (
    (assumes.roles ?? [{ disks: undefined }]).every(
      ({ disks = assumes.disks }) => (disks ?? 'kept') === 'kept',
    )
  )
    return scenario;
  const stream = streamOf(seed, 'fault', 'disk swaps');
  const affected = takeWithin(
    groupsOf(assumes, nodes),
    inDrawnOrder(stream, 0, nodes).filter((node) => diskLossOf(assumes, node) !== 'kept'),
    maxLostDisks,
  ).toSorted((a, b) => a - b);
  const swaps = Array.from(
    { length: drawBetween(stream, 0, 1 + Math.floor(calm.atMs / (4 * paceMs)), 0, 1) },
    (_, i): Fault => ({
      type: 'SwapDisk',
      atMs: drawBelow(stream, calm.atMs, i, 2),
      downMs: drawLogarithmic(stream, 1, 2 * paceMs, i, 3),
      node: drawOne(stream, affected, i, 4),
      disk: drawOne(stream, SWAPS[diskLossOf(assumes, drawOne(stream, affected, i, 4))], i, 5),
      ageMs: drawLogarithmic(stream, Math.ceil(paceMs / 8), 4 * paceMs, i, 6),
    }),
  );
  return { ...scenario, faults: [...scenario.faults, ...swaps].sort((a, b) => a.atMs - b.atMs) };
}

/**
 * Whether at most a minority of each group, or a single node, has its disk swapped or destroyed. Shrinking can violate this when
 * it removes nodes.
 */
export function losesMinority({ nodes, faults }: Scenario, assumes: Assumptions = {}): boolean {
  const affected = faults.flatMap((fault) => (fault.type === 'SwapDisk' ? [fault.node] : []));
  const fitsRole = (fault: Fault): boolean =>
    fault.type !== 'SwapDisk' || SWAPS[diskLossOf(assumes, fault.node)].some((disk) => disk === fault.disk);
  if (assumes.roles !== undefined && !faults.every(fitsRole)) return false;
  return isWithin(groupsOf(assumes, nodes), [...affected, ...destroyed(faults)], maxLostDisks);
}

/**
 * Suppresses every fault that would leave more nodes down than the system allows. Call the returned function at every start of a
 * node.
 *
 * @param recovered is called only for nodes that a fault has stopped before.
 */
export function limitDown<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  assumes: Assumptions,
  paceMs: number,
  recovered?: (state: S, node: number) => boolean,
): ((node: number) => void) | undefined {
  const limits = limitsOnDown(assumes, world.nodes.length);
  if (limits.length === 0) return undefined;
  /** For each node that a fault has stopped: the time until which it counts as down. */
  const downUntilUs = new Map<number, number>();
  const { calm } = world.settings;
  const lastUs = calm?.heal === 'quorum' ? (calm.atMs - RECOVERY_PACES * paceMs) * 1_000 : Infinity;
  const isRecovering = (node: number): boolean => {
    const { state } = nodeOf(world, node);
    return recovered !== undefined && (state === undefined || !recovered(state, node));
  };
  world.hasRecoveringNode = () =>
    [...downUntilUs.keys()].some((node) => nodeOf(world, node).refuses === undefined && isRecovering(node));
  world.mayStop = (node, how) => {
    const others = [...downUntilUs].filter(
      ([other, untilUs]) => other !== node && (untilUs > world.nowUs || isRecovering(other)),
    );
    const down = [node, ...others.map(([other]) => other)];
    if (!mayBeDown(limits, down) || world.nowUs > lastUs) return false;
    if (how !== 'only asks') downUntilUs.set(node, Infinity);
    return true;
  };
  return (started) => {
    if (downUntilUs.has(started)) downUntilUs.set(started, world.nowUs + paceMs * 1_000);
  };
}
