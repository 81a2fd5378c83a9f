/**
 * One turn of a node: the mutable working copies of its actors' states, and the messages between the actors.
 *
 * Private to the step that created it; see `raft/turn.ts` for why the step is still a pure function. Each actor's `receive` gets
 * only that actor's own part.
 */

import { wallTimeOf, type ClusterTime } from '../clock/cluster-time.js';
import type { Clocks } from '../machine/machine.js';
import type { GroupId } from '../machine/units.js';
import type { BackgroundWriter } from '../actors/background-writer/state.js';
import { openGroup, type Consensus, type OpenGroup } from '../actors/consensus/state.js';
import { NO_COORDINATION, type Coordinator } from '../actors/coordinator/state.js';
import { NO_ENTITIES, type Entities } from '../actors/entities/state.js';
import type { Gateway } from '../actors/gateway/state.js';
import type { Holds } from '../actors/holds/holds.js';
import type { IdentityActor } from '../actors/identity/state.js';
import type { IntentResolver } from '../actors/intent-resolver/state.js';
import type { KeyValues } from '../actors/key-values/state.js';
import type { LeaderActor } from '../actors/leader-state.js';
import type { MembershipActor } from '../actors/membership/state.js';
import { openScripts, type Scripts } from '../actors/scripts/state.js';
import type { Sequences } from '../actors/sequences/sequences.js';
import type { Published, Turn } from '../actors/turn.js';
import { openView } from '../actors/views.js';
import type { GroupState, NodeState } from './state.js';
import { NO_RANGES, type Ranges } from '../actors/ranges/state.js';
import type { HostingActor } from '../actors/hosting/state.js';
import type { PlacementActor } from '../actors/placement/state.js';
import type { RoutingActor } from '../actors/routing/routing.js';
import type { OpenThreads } from './threads/turn.js';

export interface NodeTurn extends Turn {
  now: Clocks;
  durableWrite: Turn['durableWrite'];
  durableBackground: Turn['durableBackground'];
  diskWork: NodeState['diskWork'];
  /** The state at the start of the turn. */
  readonly before: NodeState;
  held: NodeState['held'];
  timerAt: NodeState['timerAt'];
  time: ClusterTime;
  readonly published: Published & { heard: Published['heard'] };

  readonly gateway: Gateway;
  readonly consensus: Consensus;
  readonly writer: BackgroundWriter;
  readonly holds: Holds;
  /** The working copies of these four actors are made when the turn's first message for them arrives. */
  coordinator: Coordinator | undefined;
  scripts: Scripts | undefined;
  entities: Entities | undefined;
  ranges: Ranges | undefined;
  readonly membership: MembershipActor;
  readonly identity: IdentityActor;
  readonly hosting: HostingActor;
  readonly routing: RoutingActor;
  readonly placement: PlacementActor;
  /** Undefined on a node with one thread. */
  readonly threads: OpenThreads | undefined;
}

/** This turn's working copies of the actors that each partition has besides consensus. */
export interface PartitionActors {
  readonly keyValues: KeyValues;
  readonly locks: LeaderActor;
  readonly sequences: Sequences;
  readonly resolver: IntentResolver;
}

/** The clock readings that a turn uses. If this node's wall clock is known to be wrong, the wall time is that of the majority of nodes. */
export function timeOfTurn(time: ClusterTime, shown: Clocks): Clocks {
  return time.wrongSince === undefined
    ? shown
    : { monotonic: shown.monotonic, wall: wallTimeOf(time, shown) };
}

/** Sets the cluster's time, and corrects the clock readings for the rest of the turn. */
export function setClusterTime(turn: NodeTurn, time: ClusterTime): void {
  if (time === turn.time) return;
  turn.time = time;
  turn.now = timeOfTurn(time, turn.shown);
  // Take back timestamps that a wrong clock gave before other nodes were heard. Each partition still keeps its own timestamps in
  // order.
  const { clock, now, options } = turn;
  const { newest } = clock;
  if (time.source !== 'own' && newest.wall > now.wall + options.maxClockErrorMs) {
    clock.newest = { node: newest.node, wall: now.wall, counter: 0 };
  }
}

export function coordinatorOf(turn: NodeTurn): Coordinator {
  turn.coordinator ??= { ...(turn.before.coordination ?? NO_COORDINATION) };
  return turn.coordinator;
}

export function entitiesOf(turn: NodeTurn): Entities {
  turn.entities ??= { ...(turn.before.entities ?? NO_ENTITIES) };
  return turn.entities;
}

export function rangesActorOf(turn: NodeTurn): Ranges {
  turn.ranges ??= { ...(turn.before.ranges ?? NO_RANGES) };
  return turn.ranges;
}

export function scriptsOf(turn: NodeTurn): Scripts {
  turn.scripts ??= openScripts(turn.before.scripts);
  return turn.scripts;
}

/** This turn's working copies of a partition's actors. The first call in a turn creates them. */
export function actorsOf(turn: NodeTurn, id: GroupId): PartitionActors {
  const opened = openView(turn.consensus, id) ?? openGroup(turn, turn.consensus, id);
  return (opened.actors as PartitionActors | undefined) ?? openActors(opened);
}

function openActors(group: OpenGroup): PartitionActors {
  const before = group.before as GroupState;
  const keyValues: KeyValues = { group, state: before.keyValues };
  const actors: PartitionActors = {
    keyValues,
    locks: { group, state: before.locks },
    sequences: { group, blocks: before.sequences },
    resolver: { group, keyValues, state: before.resolver },
  };
  group.actors = actors;
  return actors;
}
