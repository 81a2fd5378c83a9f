/**
 * Placement: the leader of the meta partition collects load reports, and decides where replicas and leaders are to be.
 *
 * It only writes the desired placement into the partition map. Each node creates and deletes its replicas by the map
 * (`hosting/`), and each group's leader changes its members (`consensus/reconcile.ts`). So a move continues under any leader of
 * the meta partition, and under none.
 *
 * Nodes are asked for reports only while there is a map, while settings need them, or for a moment after an operator has asked.
 */

import { emptyRadixArray, radixDelete, radixSet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import { monotonicMs, type MonotonicMs, type NodeId } from '../../machine/units.js';
import type { AdminAnswer } from '../../messages/admin.js';
import { memberOf, META_GROUP } from '../../placement/roster.js';
import type { ToPlacement } from '../../messages/to-placement.js';
import { headOf, isRemoved, mapVersion, partitionRecords } from '../../placement/partition-map.js';
import { hasStrayReplicas, isMoving } from '../cluster-load.js';
import { configuresPlacement } from '../../settings/options.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { groupView, leadsMeta, mapOf, rosterOf } from '../views.js';
import { judge } from './commands.js';
import { endLeaderPlace, leaderPlaceHeard } from './leaders-together.js';
import { askForReports, hasReportsSince, ownReport, takeReport } from './load-reports.js';
import { mayWrite, writeRecords } from './map-writing.js';
import { nextRecords } from './rebalancing.js';
import { placementReport } from './report.js';
import { changePlacement, changeSurvey, type PlacementActor, type Survey } from './state.js';

export function receive(turn: Turn, own: PlacementActor, message: ToPlacement): void {
  switch (message.type) {
    case 'MetaSettled':
      endLeaderPlace(turn, own);
      if (surveyOf(turn, own) !== undefined) noteMapChanges(turn, own);
      return;
    case 'Command':
      return commanded(turn, own, message);
    case 'Drain':
      return drain(turn, own, message.members);
    case 'MessageReceived':
      if (message.message.type === 'LoadReport') return takeReport(turn, own, message.from, message.message);
      // Create the actor's state, so that from now on this node stores the host's reports about its disk.
      changePlacement(own, {});
      if (message.message.leaders !== undefined) leaderPlaceHeard(turn, own, message.message.leaders);
      return sendAtOnce(turn, message.from, ownReport(turn, own));
    case 'SpaceReported':
      return changePlacement(own, { diskBytes: message.totalBytes, freeDiskBytes: message.freeBytes });
    case 'CpuReported':
      return changePlacement(own, { cpu: message.cpu });
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

/**
 * The load reports and plans of this node's current term as leader of the meta partition. The first call in a term creates them
 * and asks all nodes for reports. Undefined on a node that does not lead the meta partition.
 */
function surveyOf(turn: Turn, own: PlacementActor): Survey | undefined {
  const known = own.state?.survey;
  if (!leadsMeta(turn)) {
    if (known !== undefined) changePlacement(own, { survey: undefined, wakeAt: undefined });
    return undefined;
  }
  const { term } = groupView(turn, META_GROUP).raft;
  if (known?.term === term) return known;
  const now = turn.now.monotonic;
  const survey: Survey = {
    term,
    since: now,
    nodes: [],
    loads: emptyRadixArray(),
    changedAt: emptyRadixArray(),
    drain: undefined,
    askedAt: now,
    neededAt: now,
    planAt: now,
    moving: 0,
    mapVersion: mapVersion(mapOf(turn)),
    proposed: undefined,
  };
  changePlacement(own, { survey });
  askForReports(turn, own, survey);
  wakeIn(turn, own, turn.options.heartbeatIntervalMs);
  return own.state?.survey;
}

function wakeIn({ now }: Turn, own: PlacementActor, ms: number): void {
  changePlacement(own, { wakeAt: monotonicMs(Math.min(own.state?.wakeAt ?? Infinity, now.monotonic + ms)) });
}

/** Records when each partition's record in the map has changed, so that the balancer leaves that partition alone for a while. */
function noteMapChanges(turn: Turn, own: PlacementActor): void {
  const survey = own.state?.survey;
  const map = mapOf(turn);
  if (survey === undefined || survey.mapVersion === mapVersion(map)) return;
  let { changedAt, loads } = survey;
  const { changed, version } = headOf(map);
  for (const id of changed) {
    if (isRemoved(map, id)) {
      changedAt = radixDelete(changedAt, id);
      loads = radixDelete(loads, id);
    } else changedAt = radixSet(changedAt, id, turn.now.monotonic);
  }
  changeSurvey(own, { changedAt, loads, mapVersion: version });
  if (changed.length > 0) wakeIn(turn, own, turn.options.heartbeatIntervalMs);
}

function timerDue(turn: Turn, own: PlacementActor): void {
  const { options, now } = turn;
  changePlacement(own, { wakeAt: undefined });
  const survey = surveyOf(turn, own);
  if (survey === undefined) return;
  const isLasting = mapVersion(mapOf(turn)) > 0 || configuresPlacement(options);
  if (!isLasting && now.monotonic - survey.neededAt > options.requestTimeoutMs)
    return changePlacement(own, { survey: undefined, wakeAt: undefined });
  const isBusy = isLasting && rebalance(turn, own, survey);
  // Check more often during a move, because its end allows the next one to start.
  const intervalMs = Math.min(
    options.loadReportIntervalMs,
    isBusy ? 2 * options.heartbeatIntervalMs : Infinity,
  );
  const askInMs = survey.askedAt + intervalMs - now.monotonic;
  if (askInMs <= 0) askForReports(turn, own, survey);
  wakeIn(turn, own, askInMs > 0 ? askInMs : intervalMs);
}

/**
 * Plans moves of replicas and leaders if that is due, and writes them into the map. Returns true while reports, a write of the
 * map or a move are pending.
 */
function rebalance(turn: Turn, own: PlacementActor, survey: Survey): boolean {
  const { options, now } = turn;
  if (!hasReportsSince(turn, survey, survey.since) || !mayWrite(turn, survey)) return true;
  if (survey.drain !== undefined && isOver(turn, survey.drain)) changeSurvey(own, { drain: undefined });
  const records = partitionRecords(mapOf(turn));
  const moving = records.filter((record) => isMoving(turn, record)).length;
  changeSurvey(own, { moving });
  if (now.monotonic < survey.planAt && moving >= survey.moving) return moving > 0;
  changeSurvey(own, { planAt: monotonicMs(now.monotonic + options.rebalanceIntervalMs) });
  const isNeeded =
    configuresPlacement(options) ||
    survey.drain !== undefined ||
    records.some((record) => hasStrayReplicas(turn, record));
  const next = isNeeded ? nextRecords(turn) : [];
  if (next.length === 0) return moving > 0;
  writeRecords(turn, own, next);
  // Count the new moves now: a move may end before the next report, and a falling count triggers the next plan.
  const begun = next.filter((record) => isMoving(turn, record)).length;
  changeSurvey(own, { moving: moving + begun });
  return true;
}

function isOver(
  turn: Turn,
  { members, until }: { readonly members: readonly NodeId[]; readonly until: MonotonicMs },
): boolean {
  return (
    turn.now.monotonic >= until || members.every((member) => memberOf(rosterOf(turn), member) === undefined)
  );
}

/**
 * Starts to move all replicas off these members, unless a drain is in progress. A drain lasts for `drainTimeoutMs`. A request
 * after that starts a new drain, which continues the work.
 */
function drain(turn: Turn, own: PlacementActor, members: readonly NodeId[]): void {
  const { now, options } = turn;
  const survey = surveyOf(turn, own);
  if (survey === undefined || (survey.drain !== undefined && !isOver(turn, survey.drain))) return;
  const until = monotonicMs(now.monotonic + options.drainTimeoutMs);
  changeSurvey(own, { drain: { members, until }, planAt: now.monotonic });
  wakeIn(turn, own, 0);
}

function commanded(
  turn: Turn,
  own: PlacementActor,
  { task, command, since, wrote }: Extract<ToPlacement, { readonly type: 'Command' }>,
): void {
  const survey = surveyOf(turn, own);
  if (survey === undefined) return;
  changeSurvey(own, { neededAt: turn.now.monotonic });
  const answer = (given: Omit<AdminAnswer, 'version'>): void => {
    const { version } = rosterOf(turn);
    send(turn, { to: 'membership', type: 'PlacementAnswered', task, answer: { ...given, version } });
  };
  if (command.type !== 'SetReplicationFactor' && !wrote && !hasReportsSince(turn, survey, since)) {
    if (survey.askedAt < turn.now.monotonic) askForReports(turn, own, survey);
    return;
  }
  if (command.type === 'ReportPlacement')
    return answer({ outcome: 'Done', reason: '', placement: placementReport(turn, command.isDryRun) });
  const verdict = judge(turn, command, wrote);
  if (!('record' in verdict)) return answer(verdict);
  if (!mayWrite(turn, survey)) return;
  writeRecords(turn, own, [verdict.record]);
  changeSurvey(own, { planAt: turn.now.monotonic });
  send(turn, { to: 'membership', type: 'PlacementProposed', task });
}
