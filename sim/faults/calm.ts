/**
 * Ends the fault phase, and decides which nodes are healed and which stay faulty. The fault-free phase that follows is the
 * "calm".
 *
 * A protocol that claims to survive the failure of a minority must serve again when only a bare majority is healthy, whatever
 * state the rest is stuck in (the liveness mode of TigerBeetle's VOPR).
 */

import type { NodeId } from '../../core/machine/units.js';
import { draw, drawOne, streamOf } from '../world/chance.js';
import { countEffect } from '../world/fault-effects.js';
import { cutLink, healLink, linkOf, reconnect } from '../world/network.js';
import { crashNode } from '../world/crashes.js';
import { resumeDisk } from '../world/disk-requests.js';
import { setClock } from '../world/node-clocks.js';
import { pauseNode, reportSpace, startNode, wakeNode } from '../world/turns.js';
import { nodesInUse, type SimNode, type World } from '../world/state.js';
import type { CalmSettings, Scenario } from '../scenario/scenario.js';
import { hasMajorities, type Groups } from './node-groups.js';

/**
 * Begins the fault-free phase. Returns the healed nodes, in ascending order.
 *
 * @param electorates the sets of nodes that each need a healed majority. The default is the system's groups.
 */
export function endFaults<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { heal, limitMs }: CalmSettings,
  electorates: Groups = world.groups ?? [world.nodes.map(({ id }) => id)],
): readonly NodeId[] {
  world.calm = true;
  world.network.scripted = { lost: 0, delayed: 0 };
  const healed =
    heal === 'all' || world.hasRecoveringNode?.() === true ? sound(world) : drawQuorum(world, electorates);
  for (const from of world.nodes) {
    for (const to of world.nodes) {
      const link = linkOf(world.network, from.id, to.id);
      if (healed.includes(from) && healed.includes(to)) healLink(world.network, link, world.nowUs);
      else reconnect(world.network, link, world.nowUs);
    }
  }
  for (const node of nodesInUse(world)) {
    if (healed.includes(node)) healNode(world, node);
    else leaveFaulty(world, node, world.nowUs + (limitMs + 3_600_000) * 1_000);
  }
  return healed.map(({ id }) => id);
}

function sound<S, M, Q, A, D>(world: World<S, M, Q, A, D>): readonly SimNode<S, M, Q, A, D>[] {
  return nodesInUse(world).filter(({ refuses }) => refuses === undefined);
}

/**
 * Draws a minimal set of nodes that has a majority of every electorate (set of voters), among the nodes that can still start. If
 * those nodes are too few for that, it returns all of them.
 */
function drawQuorum<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  electorates: Groups,
): readonly SimNode<S, M, Q, A, D>[] {
  const stream = streamOf(world.settings.seed, 'calm');
  const rank = (node: SimNode<S, M, Q, A, D>): number => draw(stream, node.id);
  const isEnough = (nodes: readonly SimNode<S, M, Q, A, D>[]): boolean =>
    hasMajorities(
      electorates,
      nodes.map(({ id }) => id),
    );
  let healed: readonly SimNode<S, M, Q, A, D>[] = sound(world);
  for (const node of healed.toSorted((a, b) => rank(b) - rank(a) || b.id - a.id)) {
    const others = healed.filter((other) => other !== node);
    if (isEnough(others)) healed = others;
  }
  return healed;
}

function healNode<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  const { disk } = node;
  node.calm = true;
  node.crashAtWrite = undefined;
  node.turnUs = world.settings.host.turnUs;
  const wasLow = disk.low > 0;
  Object.assign(disk, { slowUs: 0, stuck: 0, full: 0, low: 0, failNext: false });
  node.drifts.length = 0;
  setClock(world, node, { frozen: false, driftPpm: node.driftPpm });
  resumeDisk(world, node);
  if (wasLow) reportSpace(world, node);
  wakeNode(world, node);
  startNode(world, node.id);
}

const AILMENTS = ['down', 'isolated', 'deaf', 'mute', 'paused', 'as it is'] as const;

/** Draws the lasting fault of a node that is not healed. If links are reliable or timely, a lasting cut or pause is ruled out. */
export function ailmentOf(
  { seed, network, calm }: Pick<Scenario, 'seed' | 'network'> & Partial<Pick<Scenario, 'calm'>>,
  node: number,
): (typeof AILMENTS)[number] {
  if (calm?.othersStayDown === true) return 'down';
  const staysOnTime = network.neverLoses === true || network.linkUs !== undefined;
  return drawOne(streamOf(seed, 'ailment'), staysOnTime ? (['down', 'as it is'] as const) : AILMENTS, node);
}

function leaveFaulty<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  endUs: number,
): void {
  const ailment = ailmentOf(world.settings, node.id);
  countEffect(world.felt, `calm without one: ${ailment}`);
  switch (ailment) {
    case 'down':
      crashNode(world, node.id);
      node.refuses ??= 'it stays down';
      return;
    case 'paused':
      return pauseNode(world, node.id, endUs);
    case 'as it is':
      return;
    case 'isolated':
    case 'deaf':
    case 'mute':
      for (const other of world.nodes) {
        if (other === node) continue;
        if (ailment !== 'mute') cutLink(world.network, other.id, node.id, ailment);
        if (ailment !== 'deaf') cutLink(world.network, node.id, other.id, ailment);
      }
  }
}
