/** The start of a turn: gives every actor a mutable working copy of its part of the node's state. */

import { compareOwnClock } from '../clock/cluster-time.js';
import { EMPTY_LIST } from '../collections/list.js';
import type { Buggifier } from '../machine/bend.js';
import type { Clocks } from '../machine/machine.js';
import { nextMultiple, writeNumber } from '../machine/units.js';
import type { BackgroundWriter } from '../actors/background-writer/state.js';
import type { Consensus } from '../actors/consensus/state.js';
import { isMuted, type IdentityActor } from '../actors/identity/state.js';
import type { MembershipActor } from '../actors/membership/state.js';
import { newestPause } from '../raft/pause.js';
import { limitsOf } from '../settings/internal-limits.js';
import type { FullNodeOptions } from '../settings/options.js';
import type { NodeState } from './state.js';
import { timeOfTurn, type NodeTurn } from './turn.js';
import type { HostingActor } from '../actors/hosting/state.js';
import type { PlacementActor } from '../actors/placement/state.js';
import type { RoutingActor } from '../actors/routing/routing.js';
import { MAIN_THREAD } from '../messages/thread-post.js';
import { ONLY_MAIN } from './threads/state.js';
import { openThreads } from './threads/turn.js';

export function openNode(
  options: FullNodeOptions,
  state: NodeState,
  now: Clocks,
  entropy: number,
  bend?: Buggifier,
): NodeTurn {
  const write = writeNumber(state.lastWrite + 1);
  const time = compareOwnClock(state.time, now, options.maxClockErrorMs);
  const threads = state.threads ?? ((options.threads ?? 1) > 1 ? ONLY_MAIN : undefined);
  const memory = threads?.memory ?? options;
  // All fields are named, also those that are undefined: engines are much slower with objects of many shapes.
  const consensus: Consensus = {
    groups: state.groups,
    open: EMPTY_LIST,
    openById: undefined,
    raftContext: {
      options,
      now: now.monotonic,
      entropy,
      write,
      // The heartbeats of all groups are due at the same times, so that they travel together.
      heartbeatAt: nextMultiple(now.monotonic, options.heartbeatIntervalMs),
      pause: newestPause(state.pause, state.timerAt, now.monotonic, options),
      reluctant: state.membership.reluctant,
      bend,
    },
    reads: state.reads,
    nextRead: state.nextRead,
    openReads: state.openReads,
    groupAlarms: state.groupAlarms,
    links: state.links,
    beatAt: state.beatAt,
    beatIsDue: state.beatAt !== undefined && now.monotonic >= state.beatAt,
    areLinksChecked: false,
    bundles: EMPTY_LIST,
    isDiskLow: state.isDiskLow,
    refusedCopies: state.refusedCopies,
    keyBytes: state.keyBytes,
    bytesSincePacking: state.bytesSincePacking ?? 0,
    // Force a check for eviction if this thread is over its share of the memory. The share shrinks when other threads grow.
    addedKeyBytes: memory !== options && state.keyBytes > memory.maxKeyBytesInMemory ? 1 : 0,
  };
  const writer: BackgroundWriter = {
    groups: state.groups,
    records: EMPTY_LIST,
    writing: state.writing,
    sending: state.sending,
    receiving: state.receiving,
    values: state.values,
    ownsValues: false,
    valuesWritten: EMPTY_LIST,
  };
  const membership: MembershipActor = { state: state.membership };
  const identity: IdentityActor = { state: state.identity };
  const hosting: HostingActor = {
    state: state.hosting,
    creating: EMPTY_LIST,
    purging: EMPTY_LIST,
    updating: EMPTY_LIST,
  };
  const routing: RoutingActor = { state: state.routing };
  const placement: PlacementActor = { state: state.placement };
  return {
    options,
    limits: limitsOf(options),
    incarnation: state.incarnation,
    isMuted: isMuted(state),
    now: timeOfTurn(time, now),
    shown: now,
    entropy,
    write,
    durableWrite: state.durableWrite,
    durableBackground: state.diskWork?.background?.durable ?? state.durableWrite,
    bend,
    memory,
    shared: threads?.own === MAIN_THREAD ? undefined : threads?.shared,
    clock: { newest: state.clock },
    published: { heard: state.heard, consensus, writer, membership, identity, hosting, routing, placement },
    outbox: {
      messages: EMPTY_LIST,
      heldMessages: EMPTY_LIST,
      replies: EMPTY_LIST,
      changes: EMPTY_LIST,
      reads: EMPTY_LIST,
      notices: EMPTY_LIST,
      halt: undefined,
    },
    mail: EMPTY_LIST,
    before: state,
    held: state.held,
    diskWork: state.diskWork,
    timerAt: state.timerAt,
    time,
    gateway: {
      requests: state.requests,
      requestCount: state.requestCount,
      tokensOf: state.tokensOf,
      requestAlarms: state.requestAlarms,
      internal: state.internal,
      joining: state.joining,
      hasSpareCpu: state.hasSpareCpu,
      arrived: EMPTY_LIST,
      riders: state.riders ?? EMPTY_LIST,
    },
    consensus,
    writer,
    holds: { floors: state.floors, acquired: state.acquiredHolds },
    coordinator: undefined,
    scripts: undefined,
    entities: undefined,
    ranges: undefined,
    membership,
    identity,
    hosting,
    routing,
    placement,
    threads: threads && openThreads(threads),
  };
}
