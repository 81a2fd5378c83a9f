/**
 * Begins and ends a lasting condition in a world whose other faults have ended. It hits one node or one link, so in a group of
 * three or more nodes a majority can always reach each other. Of several groups it hits a drawn one, and never a node that a smaller
 * group needs.
 */

import { assert } from '../../core/machine/assert.js';
import { isFault, isOfLink, type LastingCondition, type LastingSettings } from '../scenario/lasting.js';
import { draw, drawOne, streamOf } from '../world/chance.js';
import { crashNode } from '../world/crashes.js';
import { resumeDisk } from '../world/disk-requests.js';
import { countEffect, INJECTED } from '../world/fault-effects.js';
import { linkOf, type LinkDefect } from '../world/network.js';
import { setClock } from '../world/node-clocks.js';
import { pauseNode, startNode, wakeNode } from '../world/turns.js';
import { callAt, nodesInUse, type SimNode, type World } from '../world/state.js';
import { dispensableNodes, isInGroup } from './node-groups.js';

const MS = 1_000;
const ALL = 1_000_000;

/** Returns the function that ends the condition. Undefined if the system does not allow it now, and nothing has changed. */
export function beginCondition<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { condition, aim, restarts }: LastingSettings,
  leads: (state: S, group: number, node: number) => boolean,
): (() => void) | undefined {
  assert(
    world.calm && world.lasting === undefined,
    () => 'a lasting condition begins once, after the faults',
  );
  const { group, candidates } = drawGroup(world);
  const isLeader = ({ id, state }: SimNode<S, M, Q, A, D>): boolean =>
    state !== undefined && leads(state, group, id);
  const count = !isFault(condition) ? 0 : isOfLink(condition) ? 2 : 1;
  const victims = inOrderOfAim(world, candidates, aim, isLeader).slice(0, count);
  if (victims.length < count) return undefined;
  const [victim] = victims;
  const name = `lasting ${condition.type}`;
  const stops = condition.type === 'down' || (condition.type === 'flapping' && condition.by === 'crash');
  if (victim !== undefined && stops && world.mayStop?.(victim.id, 'only asks') === false) {
    countEffect(world.felt, `${name} held back`);
    return undefined;
  }
  // A bound on the error of clocks was drawn for a run without this phase, so the error must not grow in it.
  for (const node of nodesInUse(world)) if (node.clock.driftPpm !== 0) setClock(world, node, { driftPpm: 0 });
  const record = {
    condition,
    nodes: victims.map(({ id }) => id),
    hitsLeader: victim !== undefined && isLeader(victim),
    sinceUs: world.nowUs,
  };
  world.lasting = record;
  countEffect(world.felt, `${name}${INJECTED}`);
  countEffect(world.felt, name);
  const restarted = inOrderOfAim(
    world,
    restarts !== true ? [] : candidates.length > 0 ? candidates : nodesInUse(world),
    'follower',
    isLeader,
  ).find(({ id }) => world.mayStop?.(id) !== false);
  if (restarted !== undefined) {
    countEffect(world.felt, 'restart under load');
    crashNode(world, restarted.id);
    callAt(world, world.nowUs + MS, () => startNode(world, restarted.id));
  }
  const undo = victim === undefined ? undefined : afflict(world, condition, victim, victims[1]);
  return () => {
    world.lasting = { ...record, untilUs: world.nowUs };
    undo?.();
  };
}

/** The group that the condition hits, and those of its nodes that it may hit. */
function drawGroup<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
): { readonly group: number; readonly candidates: readonly SimNode<S, M, Q, A, D>[] } {
  const { groups } = world;
  if (groups === undefined) return { group: 1, candidates: nodesInUse(world) };
  const dispensable = dispensableNodes(groups);
  const possible = groups.flatMap((nodes, i) =>
    nodes.some((node) => dispensable.includes(node)) ? [i + 1] : [],
  );
  const group =
    possible.length === 0 ? 1 : drawOne(streamOf(world.settings.seed, 'lasting group'), possible, 0);
  return {
    group,
    candidates: world.nodes.filter(({ id }) => dispensable.includes(id) && isInGroup(groups, group, id)),
  };
}

/** The nodes in a drawn order, with the leader first or last. */
function inOrderOfAim<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  candidates: readonly SimNode<S, M, Q, A, D>[],
  aim: LastingSettings['aim'],
  isLeader: (node: SimNode<S, M, Q, A, D>) => boolean,
): readonly SimNode<S, M, Q, A, D>[] {
  const stream = streamOf(world.settings.seed, 'lasting victim');
  const nodes = candidates.toSorted((a, b) => draw(stream, a.id) - draw(stream, b.id) || a.id - b.id);
  const leaders = nodes.filter(isLeader);
  const followers = nodes.filter((node) => !leaders.includes(node));
  return aim === 'leader'
    ? [...leaders.slice(0, 1), ...followers, ...leaders.slice(1)]
    : [...followers, ...leaders];
}

type Undo = () => void;

function afflict<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  condition: LastingCondition,
  node: SimNode<S, M, Q, A, D>,
  otherEnd: SimNode<S, M, Q, A, D> | undefined,
): Undo | undefined {
  const peers = (otherEnd === undefined ? world.nodes : [otherEnd]).filter((each) => each !== node);
  const inward = peers.map(({ id }) => linkOf(world.network, id, node.id));
  const outward = peers.map(({ id }) => linkOf(world.network, node.id, id));
  const both = [...inward, ...outward];
  const damage = (links: typeof both, defect: Partial<LinkDefect>): Undo => {
    for (const link of links) link.defect = { lossChance: 0, lagUs: 0, ...defect };
    return () => links.forEach((link) => (link.defect = undefined));
  };
  const crash = (): Undo => {
    crashNode(world, node.id);
    return () => startNode(world, node.id);
  };
  const pause = (forMs: number): Undo => {
    pauseNode(world, node.id, world.nowUs + forMs * MS);
    return () => wakeNode(world, node);
  };
  switch (condition.type) {
    case 'load':
    case 'spike':
      return undefined;
    case 'down':
      return crash();
    case 'deaf':
      return damage(inward, { lossChance: ALL });
    case 'mute':
      return damage(outward, { lossChance: ALL });
    case 'cut link':
      return damage(both, { lossChance: ALL });
    case 'lossy link':
      return damage(both, { lossChance: condition.lossChance });
    case 'slow':
      return damage(both, { lagUs: condition.delayMs * MS });
    case 'slow disk':
      node.disk.slowUs = condition.delayMs * MS;
      return () => void (node.disk.slowUs = 0);
    case 'stuck disk':
      node.disk.stuck = 1;
      return () => {
        node.disk.stuck = 0;
        resumeDisk(world, node);
      };
    case 'flapping': {
      const fail = {
        crash,
        cut: () => damage(both, { lossChance: ALL }),
        pause: () => pause(condition.downMs),
      };
      return flap(world, condition, fail[condition.by]);
    }
  }
}

function flap<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { downMs, upMs }: { readonly downMs: number; readonly upMs: number },
  fail: () => Undo,
): Undo {
  let isOver = false;
  let undo: Undo | undefined;
  const turn = (): void => {
    if (isOver) return;
    const wasDown = undo !== undefined;
    undo?.();
    undo = wasDown ? undefined : fail();
    callAt(world, world.nowUs + (wasDown ? upMs : downMs) * MS, turn);
  };
  turn();
  return () => {
    isOver = true;
    undo?.();
  };
}
