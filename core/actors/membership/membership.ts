/** Membership: who belongs to the cluster, how operators change that, and how this node's groups follow. */

import { unreachable } from '../../machine/assert.js';
import { monotonicMs, type NodeId } from '../../machine/units.js';
import type { ClusterMessage } from '../../messages/node-message.js';
import type { ToMembership } from '../../messages/to-membership.js';
import { META_GROUP } from '../../placement/roster.js';
import { policiesIn } from '../../partition/mvcc/policies.js';
import { send, type Turn } from '../turn.js';
import { forEachGroup, groupView } from '../views.js';
import {
  adminForwarded,
  adminRequested,
  forwardedAnswered,
  placementAnswered,
  placementProposed,
} from './admin.js';
import { rosterWritten } from './change-members.js';
import { diskStallChanged, maintainAt, noteAllLed, noteGroup } from './groups-to-reconcile.js';
import { leaderMoved, maintain, metaApplied, reconciled, rosterAsked, rosterNews } from './maintenance.js';
import { probed, probeIfDue } from './node-health.js';
import { knowsNewestRoster, writeRoster } from './roster-writing.js';
import type { MembershipActor } from './state.js';
import { surveyAnswered, surveyAsked } from './survey.js';
import { transferStarted } from './transfer.js';
import { fullnessReported, noteFullness } from './full-reports.js';
import { finalize } from './upgrade.js';

/** The request number for a write of the roster that no administrative request waits for. */
const NO_TASK = -1;

export function receive(turn: Turn, own: MembershipActor, message: ToMembership): void {
  switch (message.type) {
    case 'AdminRequested':
      return adminRequested(turn, own, message.token, message.command);
    case 'MessageReceived':
      return messageReceived(turn, own, message.from, message.message);
    case 'MetaApplied':
      followPolicies(turn, own);
      followStart(turn, own);
      return metaApplied(turn, own);
    case 'GroupChanged':
      return noteGroup(turn, own, message.group);
    case 'RecordChanged':
      return noteGroup(turn, own, message.group, true);
    case 'LeaderPlaceChanged':
      return noteAllLed(turn, own, message.isUrgent);
    case 'PlacementProposed':
      return placementProposed(own, message.task);
    case 'PlacementAnswered':
      return placementAnswered(turn, own, message.task, message.answer);
    case 'MetaLeaderLost':
      return maintainAt(own, monotonicMs(turn.now.monotonic + turn.options.electionTimeoutMs));
    case 'Reconciled':
      return reconciled(turn, own, message.group, message.roster, message.isSettled);
    case 'LeaderMoved':
      return leaderMoved(turn, own, message.group, message.isStarted);
    case 'TransferStarted':
      return transferStarted(turn, own, message);
    case 'RosterWritten':
      return rosterWritten(turn, own, message.task, message.summary, message.result);
    case 'WriteRoster':
      if (knowsNewestRoster(turn)) writeRoster(turn, own, message.roster, { task: NO_TASK, summary: '' });
      return;
    case 'UpgradeHeard':
      return finalize(turn, own, message.version, message.beganLater);
    case 'DiskStallChanged':
      return diskStallChanged(turn, own, message.isStalled);
    case 'DatabaseReported':
      own.state = { ...own.state, isDatabaseDamaged: message.isDamaged };
      return;
    case 'HeapReported':
      return fullnessReported(turn, own, 'heap', message.isFull);
    case 'DiskReported':
      return fullnessReported(turn, own, 'disk', message.isFull);
    case 'WakeHolds':
      return maintainAt(own, message.at);
    case 'OverloadReported':
      own.state = { ...own.state, isOverloaded: message.isOverloaded };
      return;
    case 'TimerDue': {
      probeIfDue(turn, own);
      const { maintenanceAt } = own.state;
      if (maintenanceAt !== undefined && maintenanceAt <= turn.now.monotonic) maintain(turn, own);
      return;
    }
    default:
      return unreachable(message);
  }
}

function followStart(turn: Turn, own: MembershipActor): void {
  const startedMs = groupView(turn, META_GROUP).partition.parameters?.startedMs;
  if (startedMs !== undefined && startedMs !== own.state.startedMs) own.state = { ...own.state, startedMs };
}

/** Leaders apply new retention policies at once. */
function followPolicies(turn: Turn, own: MembershipActor): void {
  const retention = policiesIn(groupView(turn, META_GROUP).partition, own.state.retention);
  if (retention === undefined || retention === own.state.retention) return;
  own.state = { ...own.state, retention };
  forEachGroup(turn, ({ raft }, group) => {
    if (raft.role === 'leader')
      send(turn, { to: 'key-values', type: 'ApplyRetention', group, isUrgent: false });
  });
}

function messageReceived(turn: Turn, own: MembershipActor, from: NodeId, message: ClusterMessage): void {
  switch (message.type) {
    case 'RosterAsk':
      if (message.heap !== undefined) noteFullness(turn, own, from, 'heap', message.heap === 'full');
      if (message.disk !== undefined) noteFullness(turn, own, from, 'disk', message.disk === 'full');
      return rosterAsked(turn, own, from, message);
    case 'HealthProbe':
      return probed(turn, own, from, message.probe);
    case 'RosterNews':
      return rosterNews(turn, own, message);
    case 'SurveyAsk':
      return surveyAsked(turn, from, message);
    case 'SurveyAnswer':
      return surveyAnswered(turn, own, from, message);
    case 'AdminForward':
      return adminForwarded(turn, own, from, message);
    case 'AdminForwarded':
      return forwardedAnswered(turn, own, from, message);
    default:
      return unreachable(message);
  }
}
