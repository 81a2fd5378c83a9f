/**
 * Draws a storm from a seed: the conditions and faults of a run, for a cluster of any kind of machine.
 *
 * This is swarm testing (Groce et al., 2012). Each seed leaves some kinds of fault out altogether, and draws the frequency and
 * duration of the others. It also draws sizes and timeouts, so that nothing comes to depend on one constant. At most a minority
 * of the disks is destroyed for good, unless the scenario expects refusal.
 */

import { draw, drawBelow, drawBetween, drawChance, drawOne, streamOf, type Stream } from '../world/chance.js';
import {
  FILE_DAMAGES,
  type Fault,
  type ProgramFault,
  type Target,
  SWAPPED_DISKS,
} from '../scenario/fault.js';
import { drawMemberChanges, type MemberChange } from './member-plan.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';

/** The facts about a cluster that are needed to draw its faults. */
export interface ClusterShape {
  readonly seed: number;
  readonly nodes: number;
  /** The number of spare nodes that may join; none when absent. */
  readonly spares?: number;
  /** Whether operators may transfer leadership. */
  readonly takesOrders?: boolean;
  /** The number of groups that can have a leader, numbered from 1; 0 for a system without leaders. */
  readonly groups: number;
  /** The number of versions of the machine, numbered from 0. */
  readonly versions: number;
  /** Whether nodes detect that they have another disk. */
  readonly knowsDisks?: boolean;
  /** The system's reaction time, such as its election timeout. Faults last about as long. */
  readonly paceMs: number;
  /** The typical gap between two faults of one kind is 3 to 18 times this many milliseconds. The default is 500. */
  readonly gapUnitMs?: number;
}

type Conditions = Pick<Scenario, 'network' | 'disk' | 'clocks' | 'host' | 'bends' | 'calm'>;

/**
 * Returns a function that draws one of some choices for a named setting. Each name has its own random stream, so adding a setting
 * changes the draw of no other.
 */
export function sizesOf(seed: number): <T>(name: string, choices: readonly T[]) => T {
  return (name, choices) => drawOne(streamOf(seed, 'size', name), choices, 0);
}

/** The network, disks and clocks of a seed. */
export function drawConditions({ seed, paceMs }: ClusterShape): Conditions {
  const pick = sizesOf(seed);
  return {
    network: {
      minDelayUs: pick('least delay', [50, 200]),
      maxDelayUs: pick('delay', [500, 2_000, 8_000, 20_000]),
      slowChance: pick('slow chance', [0, 1_000, 20_000]),
      slowMaxDelayUs: paceMs * pick('slow delay', [500, 1_500, 4_000]),
      lossChance: pick('loss', [0, 0, 2_000, 20_000, 80_000]),
      duplicateChance: pick('duplicates', [0, 0, 5_000, 50_000, 200_000]),
      corruptChance: pick('damage', [0, 0, 0, 2_000, 20_000]),
      checksums: true,
      inOrder: pick('order', [true, false, false]),
      bytesPerSecond: pick('bandwidth', [0, 0, 0, 0, 50_000, 400_000]),
      ...(pick('cut in flight', [false, false, true]) && { cutsLoseInFlight: true }),
    },
    disk: {
      minSyncUs: pick('least sync', [50, 1_000]),
      maxSyncUs: pick('sync', [1_000, 5_000, 20_000, 60_000]),
      slowChance: pick('slow sync chance', [0, 10_000]),
      slowMaxSyncUs: pick('slow sync', [100_000, 500_000]),
      failChance: pick('failed sync chance', [0, 0, 0, 1_000]),
      checksums: true,
      atomicWrites: true,
    },
    clocks: {
      maxDriftPpm: pick('drift', [0, 200, 20_000, 100_000]),
      maxWallOffsetMs: pick('wall offset', [0, 500, 3_600_000]),
    },
    host: { turnUs: pick('turn', [0, 0, 200, 2_000]), restartMs: pick('restart', [20, 400]) },
    bends: {
      onChance: pick('bent points', [0, 300_000, 600_000]),
      fireChance: pick('bends', [2_000, 30_000]),
      off: [],
    },
    calm: {
      atMs: pick('calm', [42_000, 46_000, 50_000]),
      heal: pick('heal', ['all', 'quorum'] as const),
      limitMs: 60_000,
    },
  };
}

/**
 * The kinds of fault that are drawn. `Depose` combines two: a leader still receives old answers, but its own messages are lost,
 * so another is elected while it believes that it leads.
 */
export type FaultKind =
  | Exclude<
      Fault['type'],
      | 'BitRot'
      | 'LoseDisk'
      | 'SwapDisk'
      | 'MessageFault'
      | 'OperatorStep'
      | MemberChange
      | ProgramFault['type']
    >
  | 'Depose';

/** The chance, per million, that a seed leaves each kind out. The faults that break most protocols are left out least often. */
const LEFT_OUT: Readonly<Record<FaultKind, number>> = {
  Isolate: 400_000,
  Deafen: 400_000,
  Mute: 400_000,
  Split: 400_000,
  Squall: 400_000,
  Lag: 400_000,
  Depose: 400_000,
  Crash: 400_000,
  CrashAtWrite: 400_000,
  Blackout: 400_000,
  Pause: 400_000,
  Partial: 750_000,
  Bridge: 750_000,
  Flap: 800_000,
  SlowLink: 750_000,
  Throttle: 850_000,
  SlowDisk: 800_000,
  StuckDisk: 800_000,
  FullDisk: 750_000,
  LowDisk: 700_000,
  FailSync: 600_000,
  TornWrite: 800_000,
  ClockJump: 800_000,
  ClockFreeze: 850_000,
  ClockDrift: 850_000,
  CrashLoop: 850_000,
  SlowNode: 850_000,
  Upgrade: 800_000,
  Transfer: 700_000,
  HandOver: 850_000,
};

const KINDS = Object.keys(LEFT_OUT) as readonly FaultKind[];

/**
 * The chance, per million, that a seed destroys disks. The next constant is the chance that it then destroys more than the system
 * can survive.
 */
const DESTROYS = 60_000;
const DESTROYS_TOO_MUCH = 200_000;

/**
 * Draws the faults of a seed, and whether the system must still serve after them.
 *
 * @param only draws exactly these kinds, and destroys no disk. By default each kind is drawn with its own chance.
 */
export function drawFaults(
  shape: ClusterShape,
  calmAtMs: number,
  only?: readonly FaultKind[],
): Pick<Scenario, 'faults' | 'expect'> {
  const faults: Fault[] = [];
  for (const kind of only ?? KINDS) {
    if (shape.takesOrders !== true && (kind === 'Transfer' || kind === 'HandOver')) continue;
    // A single node has no link.
    if (kind === 'SlowLink' && machinesOf(shape) < 2) continue;
    const stream = streamOf(shape.seed, 'fault', kind);
    if (only === undefined && drawChance(stream, LEFT_OUT[kind], 0)) continue;
    const gapMs = (shape.gapUnitMs ?? 500) * drawOne(stream, kind === 'Blackout' ? [24, 50] : [3, 8, 18], 1);
    const lastMs = shape.paceMs * drawOne(stream, [1, 3, 8], 2);
    let atMs = drawBelow(stream, gapMs, 3);
    for (let nth = 1; atMs < calmAtMs; nth += 1) {
      const untilMs = Math.min(calmAtMs, atMs + drawBetween(stream, Math.min(10, lastMs), lastMs, nth, 1));
      if (kind === 'Depose') faults.push(...drawDeposition(stream, nth, atMs, calmAtMs, shape));
      else if (kind === 'ClockJump') faults.push(...drawClockJump(stream, nth, atMs, calmAtMs, shape));
      else faults.push(drawFault(kind, stream, nth, atMs, untilMs, shape));
      atMs += drawBetween(stream, gapMs >>> 2, gapMs * 2, nth, 2);
    }
  }
  if (only !== undefined) {
    faults.push(...drawMemberChanges(shape, calmAtMs));
    return { faults: faults.sort((a, b) => a.atMs - b.atMs), expect: 'service' };
  }
  const { losses, expect } = drawLosses(shape, calmAtMs);
  const changes = drawMemberChanges(shape, calmAtMs);
  const swaps = drawSwaps(shape, calmAtMs);
  const damages = losses.length === 0 && expect === 'service' ? drawDamages(shape, calmAtMs) : [];
  return {
    faults: [...faults, ...losses, ...changes, ...swaps, ...damages].sort((a, b) => a.atMs - b.atMs),
    expect,
  };
}

/** Draws disks that are emptied, rolled back or mixed up, and nodes that are down or have little disk space when the others start. */
function drawSwaps(
  { seed, nodes, paceMs, knowsDisks = false }: ClusterShape,
  calmAtMs: number,
): readonly Fault[] {
  if (!knowsDisks) return [];
  const stream = streamOf(seed, 'fault', 'swaps');
  const gapMs = drawOne(stream, [4_000, 9_000, 20_000], 0, 1);
  const swaps: Fault[] = [];
  for (let node = 1; node <= nodes; node += 1) {
    const untilMs = drawOne(stream, [0, 0, 300, 3_000], node, 2);
    if (untilMs > 0) swaps.push({ type: 'Crash', atMs: 0, untilMs, target: { node } });
    // Some nodes become members while their disks have little free space.
    const lowUntilMs = drawOne(stream, [0, 0, 0, 6_000], node, 9);
    if (lowUntilMs > 0) swaps.push({ type: 'LowDisk', atMs: 0, untilMs: lowUntilMs, target: { node } });
  }
  let atMs = 1_000 + drawBelow(stream, gapMs, 0, 3);
  for (let nth = 1; atMs < calmAtMs; nth += 1) {
    const disk = drawOne(stream, SWAPPED_DISKS, nth, 4);
    const downMs = Math.min(calmAtMs - atMs, drawOne(stream, [1, 50, 5 * paceMs], nth, 5));
    const ageMs = drawBetween(stream, paceMs, 10 * paceMs, nth, 6);
    swaps.push({
      type: 'SwapDisk',
      atMs,
      downMs,
      node: drawBetween(stream, 1, nodes, nth, 7),
      disk,
      ageMs,
    });
    atMs += drawBetween(stream, gapMs >>> 2, 2 * gapMs, nth, 8);
  }
  return swaps;
}

/** Draws repeated damage to logs, if nodes can recover from that. It always hits the same minority. */
function drawDamages(shape: ClusterShape, calmAtMs: number): readonly Fault[] {
  const machines = machinesOf(shape);
  const minority = (machines - 1) >>> 1;
  if (shape.knowsDisks !== true || minority === 0) return [];
  const stream = streamOf(shape.seed, 'fault', 'damages');
  const affected = drawNodes(stream, 0, machines, minority);
  return Array.from({ length: drawOne(stream, [0, 1, 2, 4], 0, 1) }, (_, i) => ({
    type: 'BitRot',
    atMs: drawBelow(stream, calmAtMs, i, 2),
    node: drawOne(stream, affected, i, 3),
    how: drawOne(stream, FILE_DAMAGES, i, 4),
  }));
}

/** Draws the disks that are lost for good: at most a minority, or so many that the system is only expected to refuse requests. */
function drawLosses(
  shape: ClusterShape,
  calmAtMs: number,
): { readonly losses: readonly Fault[]; readonly expect: Scenario['expect'] } {
  const { seed } = shape;
  const nodes = machinesOf(shape);
  const stream = streamOf(seed, 'fault', 'losses');
  if (!drawChance(stream, DESTROYS, 0)) return { losses: [], expect: 'service' };
  const minority = (nodes - 1) >>> 1;
  const tooMuch = drawChance(stream, DESTROYS_TOO_MUCH, 0, 1);
  const count = tooMuch
    ? drawBetween(stream, minority + 1, nodes, 0, 2)
    : drawBetween(stream, 0, minority, 0, 3);
  const losses = drawNodes(stream, 0, nodes, count).map((node): Fault => {
    const type = drawOne(stream, ['BitRot', 'LoseDisk'] as const, node, 4);
    const atMs = drawBelow(stream, calmAtMs, node, 5);
    return type === 'LoseDisk'
      ? { type, atMs, node }
      : { type, atMs, node, how: drawOne(stream, FILE_DAMAGES, node, 6) };
  });
  return { losses, expect: tooMuch ? 'refusal' : 'service' };
}

function drawDeposition(
  stream: Stream,
  nth: number,
  atMs: number,
  calmAtMs: number,
  shape: ClusterShape,
): readonly Fault[] {
  const { groups, paceMs } = shape;
  const nodes = machinesOf(shape);
  const target: Target =
    groups === 0
      ? { node: drawBetween(stream, 1, nodes, nth, 7) }
      : { leaderOf: drawBetween(stream, 1, groups, nth, 7) };
  const delayMs = drawBetween(stream, paceMs, 5 * paceMs, nth, 11);
  const mutedMs = Math.min(calmAtMs, atMs + drawBetween(stream, 1, delayMs, nth, 12));
  const untilMs = Math.min(calmAtMs, mutedMs + 2 * delayMs);
  const lag: Fault = { type: 'Lag', atMs, untilMs, target, delayMs };
  return mutedMs < untilMs ? [lag, { type: 'Mute', atMs: mutedMs, untilMs, target }] : [lag];
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const YEAR_MS = 365 * DAY_MS;

/** Wall clocks jump only on a minority of nodes. Some jump back after a moment, and some stay wrong. */
function drawClockJump(
  stream: Stream,
  nth: number,
  atMs: number,
  calmAtMs: number,
  shape: ClusterShape,
): readonly Fault[] {
  const { paceMs } = shape;
  const nodes = machinesOf(shape);
  const affected = drawNodes(stream, 0, nodes, Math.max(1, (nodes - 1) >>> 1));
  const target = { node: drawOne(stream, affected, nth, 8) };
  const sizeMs = drawOne(stream, [500, HOUR_MS, DAY_MS, YEAR_MS], nth, 21);
  const wallMs = drawBelow(stream, 2, nth, 33) === 0 ? sizeMs : -sizeMs;
  // Monotonic clocks may jump in only a third of the runs, so that leases can be trusted in the others.
  const mayLeap = drawBelow(stream, 3, 0, 34) === 0;
  const monotonicMs = mayLeap ? drawOne(stream, [0, 50, paceMs, 10 * paceMs], nth, 22) : 0;
  const jump: Fault = { type: 'ClockJump', atMs, target, wallMs, monotonicMs };
  const backMs = atMs + drawBetween(stream, 1, paceMs, nth, 36);
  if (drawBelow(stream, 2, nth, 35) === 0 || backMs >= calmAtMs) return [jump];
  return [jump, { ...jump, atMs: backMs, wallMs: -wallMs, monotonicMs: 0 }];
}

function drawFault(
  kind: Exclude<FaultKind, 'Depose' | 'ClockJump'>,
  stream: Stream,
  nth: number,
  atMs: number,
  untilMs: number,
  shape: ClusterShape,
): Fault {
  const { paceMs } = shape;
  const nodes = machinesOf(shape);
  const window = { atMs, untilMs: Math.max(untilMs, atMs + 1) };
  const target = drawTarget(stream, nth, shape);
  const downMs = untilMs - atMs;
  const oneNode = (salt: number): number => drawBetween(stream, 1, nodes, nth, salt);
  switch (kind) {
    case 'Isolate':
    case 'Deafen':
    case 'Mute':
    case 'Crash':
    case 'Pause':
    case 'StuckDisk':
    case 'FullDisk':
    case 'LowDisk':
    case 'ClockFreeze':
      return { type: kind, ...window, target };
    case 'Lag':
      return { type: kind, ...window, target, delayMs: drawBetween(stream, 1, 4 * paceMs, nth, 11) };
    case 'CrashAtWrite':
    case 'TornWrite':
      return { type: kind, atMs, downMs, target };
    case 'FailSync':
      return { type: kind, atMs, target };
    case 'Blackout':
      return { type: kind, ...window };
    case 'Split':
      return { type: kind, ...window, side: drawSide(stream, nth, nodes) };
    case 'Partial':
      return { type: kind, ...window, pairs: drawPairs(stream, nth, nodes) };
    case 'Bridge':
      return { type: kind, ...window, side: drawSide(stream, nth, nodes), bridge: oneNode(13) };
    case 'Flap':
      return { type: kind, ...window, target, periodMs: drawBetween(stream, 5, paceMs, nth, 14) };
    case 'Squall':
      return {
        type: kind,
        ...window,
        lossChance: drawOne(stream, [0, 100_000, 400_000], nth, 3),
        duplicateChance: drawOne(stream, [0, 100_000, 400_000], nth, 4),
        corruptChance: drawOne(stream, [0, 0, 100_000], nth, 15),
        maxDelayUs: drawOne(stream, [20_000, 200_000, 1_000_000], nth, 5),
      };
    case 'SlowLink': {
      const from = oneNode(16);
      const to = 1 + ((from + drawBelow(stream, nodes - 1, nth, 17)) % nodes);
      return { type: kind, ...window, from, to, delayMs: drawBetween(stream, 1, 2 * paceMs, nth, 18) };
    }
    case 'Throttle':
      return { type: kind, ...window, target, bytesPerSecond: drawOne(stream, [2_000, 20_000], nth, 19) };
    case 'SlowDisk':
      return { type: kind, ...window, target, syncMs: drawBetween(stream, 1, 2 * paceMs, nth, 20) };
    case 'ClockDrift':
      return { type: kind, ...window, target, driftPpm: drawOne(stream, [-300_000, 300_000], nth, 23) };
    case 'CrashLoop':
      return {
        type: kind,
        ...window,
        target,
        upMs: drawBetween(stream, 5, paceMs, nth, 24),
        downMs: drawBetween(stream, 5, paceMs, nth, 25),
      };
    case 'SlowNode':
      return { type: kind, ...window, target, turnUs: drawOne(stream, [2_000, 20_000], nth, 26) };
    case 'Upgrade':
      return {
        type: kind,
        atMs,
        downMs,
        node: oneNode(27),
        version: drawBelow(stream, shape.versions, nth, 28),
      };
    case 'Transfer': {
      const least = (shape.spares ?? 0) > 0 ? 0 : 1;
      const group = drawBetween(stream, least, shape.groups, nth, 30);
      return { type: kind, atMs, group, node: oneNode(31) };
    }
    case 'HandOver':
      return { type: kind, atMs, node: oneNode(32), downMs };
  }
}

/** Draws the target of a fault. Half of the faults aim at a leader, because leaders have the most interesting state. */
function drawTarget(stream: Stream, nth: number, shape: ClusterShape): Target {
  const { groups } = shape;
  const nodes = machinesOf(shape);
  return groups > 0 && drawBelow(stream, 2, nth, 6) === 0
    ? { leaderOf: drawBetween(stream, 1, groups, nth, 7) }
    : { node: drawBetween(stream, 1, nodes, nth, 8) };
}

function drawSide(stream: Stream, nth: number, nodes: number): readonly number[] {
  return drawNodes(stream, nth, nodes, drawBetween(stream, 1, Math.max(1, nodes >>> 1), nth, 9));
}

/** Draws `count` distinct nodes, and returns them in ascending order. */
export function drawNodes(stream: Stream, nth: number, nodes: number, count: number): readonly number[] {
  return inDrawnOrder(stream, nth, nodes)
    .slice(0, count)
    .sort((a, b) => a - b);
}

export function inDrawnOrder(stream: Stream, nth: number, nodes: number): number[] {
  return Array.from({ length: nodes }, (_, i) => i + 1)
    .map((node) => ({ node, rank: draw(stream, nth * 16 + node, 10) }))
    .sort((a, b) => a.rank - b.rank || a.node - b.node)
    .map(({ node }) => node);
}

function drawPairs(stream: Stream, nth: number, nodes: number): readonly (readonly [number, number])[] {
  const [a = 1, b = 1] = drawNodes(stream, nth, nodes, 2);
  const more = drawNodes(stream, nth + 0x1000, nodes, 2);
  const [c = 1, d = 1] = more;
  return drawBelow(stream, 2, nth, 29) === 0 || (a === c && b === d)
    ? [[a, b]]
    : [
        [a, b],
        [c, d],
      ];
}
