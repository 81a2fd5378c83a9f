/**
 * Hosting: a node creates and deletes its replicas as the partition map says.
 *
 * A group is created when the map gives this node a replica. It is deleted (purged) when its partition has left the map, or when
 * the map has taken the replica away and the group's leader has confirmed the removal. The map alone is not enough for that: it
 * only states the goal, and the group may still need this replica's vote to change its members.
 */

import { added } from '../../collections/list.js';
import { radixDelete, radixForEach, radixGet, radixSet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import { groupId, monotonicMs, NO_NODE, type GroupId } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOf, META_GROUP } from '../../placement/roster.js';
import type { ToHosting } from '../../messages/to-hosting.js';
import { backupLearnersIn } from '../../placement/backup-learners.js';
import type { PartitionRecord } from '../../placement/map-records.js';
import { sameNodes } from '../../placement/members.js';
import {
  headOf,
  isRemoved,
  mapVersion,
  partitionRecord,
  partitionsOf,
  versionOfRecord,
} from '../../placement/partition-map.js';
import { isBehind, type LogEnd } from '../../raft/purged-log.js';
import { send, type Turn } from '../turn.js';
import { groupView, hasGroup, isAway, leads, mapOf, rosterOf } from '../views.js';
import { NO_HOSTING, type Hosting, type HostingActor } from './state.js';
import { MAIN_THREAD } from '../../messages/thread-post.js';

export function receive(turn: Turn, own: HostingActor, message: ToHosting): void {
  switch (message.type) {
    case 'MetaApplied':
      return followMap(turn, own);
    case 'RemovalCommitted':
      return removalCommitted(turn, own, message.group, { lastIndex: message.index, lastTerm: message.term });
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

function change(own: HostingActor, fields: Partial<Hosting>): void {
  own.state = { ...(own.state ?? NO_HOSTING), ...fields };
}

function timerDue(turn: Turn, own: HostingActor): void {
  const { unsettled } = own.state ?? NO_HOSTING;
  change(own, { wakeAt: undefined, unsettled: [] });
  followMap(turn, own);
  for (const group of unsettled) lookAt(turn, own, group);
}

/**
 * After a change of the partition map or of the learners for backups, compares each partition that may be affected with this
 * node's replicas.
 */
function followMap(turn: Turn, own: HostingActor): void {
  const before = own.state ?? NO_HOSTING;
  const map = mapOf(turn);
  const version = mapVersion(map);
  const backupLearners = backupLearnersIn(groupView(turn, META_GROUP).partition);
  const hasSameLearners = sameNodes(backupLearners, before.backupLearners);
  if (version === before.mapVersion && hasSameLearners) return;
  change(own, { mapVersion: version, backupLearners });
  const isNext = hasSameLearners && before.mapVersion > 0 && version === before.mapVersion + 1;
  for (const group of isNext ? headOf(map).changed : allPartitions(turn)) {
    lookAt(turn, own, group);
    if (leads(turn, group)) send(turn, { to: 'membership', type: 'RecordChanged', group });
  }
}

/** The partitions of the map, and the partitions of this node. */
function allPartitions(turn: Turn): ReadonlySet<GroupId> {
  const groups = new Set(partitionsOf(mapOf(turn)));
  radixForEach(turn.published.consensus.groups, (_, id) => void groups.add(groupId(id)));
  groups.delete(META_GROUP);
  return groups;
}

function lookAt(turn: Turn, own: HostingActor, group: GroupId): void {
  const map = mapOf(turn);
  const known = radixGet((own.state ?? NO_HOSTING).replicas, group);
  // After a restart the meta partition replays its log, and so passes through old versions of the map. Wait until it has caught
  // up.
  if (mapVersion(map) < (known?.record.mapVersion ?? 0)) return lookAgain(turn, own, group);
  if (isRemoved(map, group)) return purge(turn, own, group);
  const record = partitionRecord(map, group);
  if (record === undefined) return;
  notePlacement(turn, own, record);
  const isWanted = wants(turn, own, group);
  if (hasGroup(turn, group)) {
    if (own.purging.includes(group)) return lookAgain(turn, own, group);
    const isNews = versionOfRecord(map, group) > (known?.record.mapVersion ?? 0);
    if (isNews && !own.updating.includes(group)) own.updating = added(own.updating, group);
    if (isWanted) return;
    send(turn, { to: 'routing', type: 'RouteNeeded', group });
    return lookAgain(turn, own, group);
  }
  // An initial member of the group is needed for its first election, even if the map has moved its replica since.
  const isFounding = known === undefined && isFounder(turn, record);
  if (!isWanted && !isFounding) return;
  // Wait until the deletion of the previous replica is durable. New records could otherwise overwrite old records that a crash
  // would bring back.
  if ((known?.purge?.write ?? 0) > turn.durableWrite) return lookAgain(turn, own, group);
  create(turn, own, record, isFounding);
  if (!isWanted) lookAgain(turn, own, group);
}

function notePlacement({ options }: Turn, own: HostingActor, { id, replicas }: PartitionRecord): void {
  const { placed } = own.state ?? NO_HOSTING;
  // Compare node ids, not member ids. A node that lost its storage rejoins under a new member id, and must host the same
  // replicas.
  const isHere = replicas.some((member) => nodeOfMember(member) === nodeOfMember(options.node));
  if (radixGet(placed, id) === (replicas.length === 0 ? undefined : isHere)) return;
  change(own, { placed: replicas.length === 0 ? radixDelete(placed, id) : radixSet(placed, id, isHere) });
}

function wants({ options }: Turn, { state = NO_HOSTING }: HostingActor, group: GroupId): boolean {
  return radixGet(state.placed, group) !== false || state.backupLearners.includes(options.node);
}

/**
 * Whether this node is one of the group's initial members. A node that was removed and added again since then is not: it has the
 * same id, but not the same storage.
 */
function isFounder(turn: Turn, { founders, foundedIn }: PartitionRecord): boolean {
  const { options, published } = turn;
  const since = Math.max(
    memberOf(rosterOf(turn), options.node)?.since ?? 0,
    published.identity.state?.since ?? 0,
  );
  return founders.includes(options.node) && since <= foundedIn;
}

function create({ options }: Turn, own: HostingActor, record: PartitionRecord, isFounding: boolean): void {
  const { id: group, founders, leader } = record;
  if (own.creating.some((one) => one.group === group)) return;
  const first = leader === NO_NODE ? founders[group % founders.length] : leader;
  own.creating = added(own.creating, {
    group,
    founders: isFounding ? founders : [],
    isFirstCandidate: isFounding && first === options.node,
  });
}

function lookAgain({ now, options }: Turn, own: HostingActor, group: GroupId): void {
  const { unsettled, wakeAt } = own.state ?? NO_HOSTING;
  change(own, {
    unsettled: unsettled.includes(group) ? unsettled : [...unsettled, group],
    wakeAt: wakeAt ?? monotonicMs(now.monotonic + options.heartbeatIntervalMs),
  });
}

/**
 * Deletes a replica after its group's leader has confirmed its removal. The confirmation may be old, so it is ignored if the log
 * has newer entries: the node may have been added again.
 */
function removalCommitted(turn: Turn, own: HostingActor, group: GroupId, removal: LogEnd): void {
  if (!hasGroup(turn, group) || wants(turn, own, group)) return;
  if (!isBehind(removal, groupView(turn, group).raft.log)) purge(turn, own, group);
}

function purge(turn: Turn, own: HostingActor, group: GroupId): void {
  own.creating = own.creating.filter((one) => one.group !== group);
  if (!hasGroup(turn, group) || own.purging.includes(group)) return;
  if (isAway(turn, group)) {
    send(turn, { to: 'threads', type: 'Move', group, thread: MAIN_THREAD });
    return lookAgain(turn, own, group);
  }
  own.purging = added(own.purging, group);
  send(turn, { to: 'consensus', type: 'Resign', group });
}
