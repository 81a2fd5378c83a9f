/**
 * Administrative requests. They are handled here or forwarded to the leader that they concern, and retried until their deadline.
 * The answer says what was done, or why not.
 *
 * A change of members first asks every member for the status of its groups (`survey.ts`), so that a refusal can name the
 * obstacle. Then it writes the roster by compare-and-set (`change-members.ts`).
 */

import { unreachable } from '../../machine/assert.js';
import { monotonicMs, NO_NODE, type GroupId, type NodeId } from '../../machine/units.js';
import type { AdminAnswer, AdminCommand, AdminRefusal } from '../../messages/admin.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type { AdminForward, AdminForwarded, ForwardedCommand } from '../../messages/node-message.js';
import { memberOf, META_GROUP, type Roster } from '../../placement/roster.js';
import { whyFull } from '../mailbox.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import {
  forEachGroup,
  groupView,
  isHosted,
  servesClients,
  leaderOf,
  leads,
  rosterOf,
  useRoute,
} from '../views.js';
import { membersReport, problemWithChange } from './admin-rules.js';
import { changeMembers } from './change-members.js';
import { formerMember } from './former-members.js';
import { beginToDrain, maintainAt } from './groups-to-reconcile.js';
import type { AdminOrigin, AdminStage, AdminTask, MembershipActor } from './state.js';
import {
  askAgain,
  beginSurvey,
  describeMissing,
  groupsOf,
  leavingIn,
  progressOf,
  type SurveyStage,
} from './survey.js';
import {
  dropTask,
  finish,
  keep,
  mayBeDone,
  nameOf,
  refusedAnswer,
  saveTask,
  takeNumber,
  taskNamed,
  taskNumbered,
} from './tasks.js';
import { beginTransfer, transferDue } from './transfer.js';
import { finalizeSurveyed, withUpgrades } from './upgrade.js';
import { problemWithPlacementCommand, type PlacementCommand } from '../../messages/placement-admin.js';
import { isPlaced, membersOfGroup } from '../group-rosters.js';
import { whyNeeded } from './may-stop.js';

/** Handles a request of a client of this node. */
export function adminRequested(turn: Turn, own: MembershipActor, token: number, command: AdminCommand): void {
  begin(turn, own, { type: 'Client', token }, command);
}

/** Handles a request that another node has forwarded. A duplicate of a request in progress is not started again. */
export function adminForwarded(
  turn: Turn,
  own: MembershipActor,
  from: NodeId,
  { id, command }: AdminForward,
): void {
  const isKnown = own.state.tasks.some(
    ({ origin }) => origin.type === 'Node' && origin.node === from && origin.id === id,
  );
  if (!isKnown) begin(turn, own, { type: 'Node', node: from, id }, command);
}

function begin(turn: Turn, own: MembershipActor, origin: AdminOrigin, command: AdminCommand): void {
  const { options, now } = turn;
  const task: AdminTask = {
    number: takeNumber(own),
    command,
    origin,
    deadline: monotonicMs(now.monotonic + options.requestTimeoutMs),
    stage: { type: 'Seek' },
    wrote: false,
  };
  // A node that takes no part in Raft yet (muted) still answers which members it knows.
  const isLook = command.type === 'ListMembers' && turn.isMuted && rosterOf(turn).members.length > 0;
  if (origin.type === 'Client' && command.type !== 'HandOver' && !servesClients(turn) && !isLook) {
    const answer = { outcome: 'Unavailable', reason: '', version: rosterOf(turn).version } as const;
    return send(turn, { to: 'identity', type: 'Refuse', token: origin.token, answer });
  }
  const full = whyFull(turn, 'membership', own.state.tasks.length);
  if (full !== undefined) {
    const { version } = rosterOf(turn);
    return finish(turn, own, task, { outcome: 'Unavailable', reason: full, version });
  }
  const problem = problemWith(turn, command);
  if (problem !== undefined) {
    return finish(turn, own, task, refusedAnswer(turn, problem.refusal, problem.reason));
  }
  pursue(turn, own, task);
}

function problemWith(
  turn: Turn,
  command: AdminCommand,
): { readonly refusal: AdminRefusal; readonly reason: string } | undefined {
  const { options } = turn;
  switch (command.type) {
    case 'ChangeMembers': {
      if (!options.meta) {
        const reason =
          'the members of this cluster are fixed: its nodes were started without a group for the roster';
        return { refusal: 'FixedMembership', reason };
      }
      const reason = problemWithChange(command);
      return reason === undefined ? undefined : { refusal: 'InvalidInput', reason };
    }
    case 'TransferLeadership': {
      const { group } = command;
      const first = options.meta ? 0 : 1;
      const groups = groupsOf(turn);
      if (groups.includes(group)) return undefined;
      const made = groups.filter((id) => id > options.partitions).length;
      const more = made === 0 ? '' : `, and ${made} that splits have created`;
      return {
        refusal: 'UnknownGroup',
        reason: `there is no group ${group}; there are ${first} to ${options.partitions}${more}`,
      };
    }
    case 'SetReplicationFactor':
    case 'MoveReplica':
    case 'ReportPlacement':
      return problemWithPlacement(turn, command);
    case 'ListMembers':
    case 'FinalizeUpgrade':
    case 'HandOver':
      return undefined;
    default:
      return unreachable(command);
  }
}

function problemWithPlacement(turn: Turn, command: PlacementCommand): ReturnType<typeof problemWith> {
  if (!turn.options.meta) {
    const reason =
      'every node of this cluster has every partition: its nodes were started without a group for the partition map';
    return { refusal: 'FixedMembership', reason };
  }
  const reason = problemWithPlacementCommand(command);
  return reason === undefined ? undefined : { refusal: 'InvalidInput', reason };
}

/** Advances the request as far as is possible now. Maintenance continues it later. */
function pursue(turn: Turn, own: MembershipActor, task: AdminTask): void {
  const { command } = task;
  switch (command.type) {
    case 'ListMembers':
    case 'FinalizeUpgrade':
      return beginSurvey(turn, own, task);
    case 'HandOver':
      return handOver(turn, own, task);
    case 'ChangeMembers':
      return leads(turn, META_GROUP)
        ? beginSurvey(turn, own, task)
        : forward(turn, own, task, META_GROUP, command);
    case 'TransferLeadership':
      return leads(turn, command.group)
        ? beginTransfer(turn, own, task, command)
        : forward(turn, own, task, command.group, command);
    case 'SetReplicationFactor':
    case 'MoveReplica':
    case 'ReportPlacement':
      return leads(turn, META_GROUP)
        ? askPlacement(turn, own, task, command)
        : forward(turn, own, task, META_GROUP, command);
    default:
      return unreachable(command);
  }
}

function askPlacement(turn: Turn, own: MembershipActor, task: AdminTask, command: PlacementCommand): void {
  const { number, deadline, wrote } = task;
  const since = monotonicMs(deadline - turn.options.requestTimeoutMs);
  keep(turn, own, task, { type: 'Seek' });
  send(turn, { to: 'placement', type: 'Command', task: number, command, since, wrote });
}

export function placementProposed(own: MembershipActor, number: number): void {
  const task = taskNumbered(own, number);
  if (task !== undefined) saveTask(own, { ...task, wrote: true });
}

export function placementAnswered(
  turn: Turn,
  own: MembershipActor,
  number: number,
  answer: AdminAnswer,
): void {
  const task = taskNumbered(own, number);
  if (task !== undefined) finish(turn, own, task, answer);
}

function forward(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  group: GroupId,
  command: ForwardedCommand,
): void {
  if (task.origin.type === 'Node') {
    // A request is forwarded only once. The node that forwarded it finds the leader itself.
    const { node, id } = task.origin;
    dropTask(own, task);
    return sendAtOnce(turn, node, { type: 'AdminForwarded', id, answer: undefined });
  }
  const { options, now } = turn;
  if (!isHosted(turn, group)) useRoute(turn, group);
  const leader = leaderOf(turn, group);
  if (leader === NO_NODE || leader === options.node) return keep(turn, own, task, { type: 'Seek' });
  const retryAt = monotonicMs(now.monotonic + options.forwardTimeoutMs);
  keep(turn, own, task, { type: 'Forwarded', to: leader, retryAt });
  sendAtOnce(turn, leader, { type: 'AdminForward', id: nameOf(turn, task), command });
}

/** The leader to which a request was forwarded answers. */
export function forwardedAnswered(
  turn: Turn,
  own: MembershipActor,
  from: NodeId,
  { id, answer }: AdminForwarded,
): void {
  const task = taskNamed(turn, own, id);
  if (task?.stage.type !== 'Forwarded' || task.stage.to !== from) return;
  if (answer === undefined) keep(turn, own, { ...task, isInDoubt: true }, { type: 'Seek' });
  else finish(turn, own, task, answer);
}

/** Continues the requests in progress when their alarm is due. */
export function tasksDue(turn: Turn, own: MembershipActor): void {
  for (const task of own.state.tasks) taskDue(turn, own, task);
}

function taskDue(turn: Turn, own: MembershipActor, task: AdminTask): void {
  const { now } = turn;
  const { stage } = task;
  if (now.monotonic >= task.deadline) return giveUp(turn, own, task, stage);
  switch (stage.type) {
    case 'Seek':
      return pursue(turn, own, task);
    case 'Forwarded':
      return now.monotonic >= stage.retryAt
        ? pursue(turn, own, { ...task, isInDoubt: true })
        : maintainAt(own, stage.retryAt);
    case 'Survey':
      return surveyDue(turn, own, task, stage);
    case 'Transferring':
      return transferDue(turn, own, task, stage);
    case 'Writing':
      return maintainAt(own, task.deadline);
    default:
      return unreachable(stage);
  }
}

function surveyDue(turn: Turn, own: MembershipActor, task: AdminTask, stage: SurveyStage): void {
  const { isComplete, isCovered, isOver } = progressOf(turn, stage);
  if (!(isCovered && isComplete) && !isOver) return askAgain(turn, own, task, stage);
  const { command, origin } = task;
  const { reports } = stage;
  if (command.type === 'ListMembers') {
    const roster = rosterOf(turn);
    const leaving = leavingIn(turn, reports).map((node) =>
      formerMember(groupView(turn, META_GROUP).partition, roster, turn.options, node),
    );
    const report = withUpgrades(
      turn,
      membersReport(roster, reports, groupsOf(turn), wantedMembers(turn), leaving),
      reports,
    );
    const needed = whyNeeded(turn, own, reports);
    const answer = {
      outcome: 'Done',
      reason: '',
      version: roster.version,
      report: needed === undefined ? report : { ...report, whyNeeded: needed },
    } as const;
    if (!turn.isMuted || origin.type === 'Node') return finish(turn, own, task, answer);
    // The node takes no part in Raft yet. Add the reason to the answer, because perhaps no other node can report it.
    dropTask(own, task);
    return send(turn, { to: 'identity', type: 'Refuse', token: origin.token, answer });
  }
  if (command.type === 'FinalizeUpgrade') return finalizeSurveyed(turn, own, task, reports, isCovered);
  if (command.type !== 'ChangeMembers') return;
  // A group that is in an election has no leader to report on it. Start the survey of the members again then.
  if (!isCovered || !leads(turn, META_GROUP)) return pursue(turn, own, task);
  changeMembers(turn, own, task, command, reports);
}

/**
 * Returns a function that gives the members that a group should have. A node that has left the cluster is omitted, even while the
 * partition map still names it.
 */
function wantedMembers(turn: Turn): (group: GroupId) => Roster {
  const roster = rosterOf(turn);
  return (group) => {
    if (!isPlaced(turn, group)) return roster;
    const { members } = membersOfGroup(turn, group);
    return { ...roster, members: members.filter(({ node }) => memberOf(roster, node) !== undefined) };
  };
}

function giveUp(turn: Turn, own: MembershipActor, task: AdminTask, stage: AdminStage): void {
  const ms = turn.options.requestTimeoutMs;
  const { version } = rosterOf(turn);
  if (task.command.type === 'HandOver') {
    const left = countLed(turn);
    const reason = `${left} of this node's groups could not be handed over within ${ms} ms: nobody else can lead them`;
    return finish(turn, own, task, { outcome: 'Unavailable', reason, version });
  }
  const isUncertain = mayBeDone(task) || (stage.type !== 'Seek' && stage.type !== 'Survey');
  const why =
    stage.type === 'Survey'
      ? describeMissing(turn, stage.reports)
      : stage.type === 'Transferring'
        ? `node ${nodeOfMember(stage.target)} did not take over`
        : 'no leader answered';
  finish(turn, own, task, {
    outcome: isUncertain ? 'Unknown' : 'Unavailable',
    reason: `${why} within ${ms} ms${isUncertain ? '; it may still be done: ask again, which is harmless' : '; nothing was done: try again'}`,
    version,
  });
}

/** Starts to hand over all leaderships of this node, and answers when none is left. The maintenance alarm repeats the check. */
function handOver(turn: Turn, own: MembershipActor, task: AdminTask): void {
  beginToDrain(turn, own);
  if (countLed(turn) > 0) return keep(turn, own, task, { type: 'Seek' });
  const reason = 'this node leads nothing';
  finish(turn, own, task, { outcome: 'Done', reason, version: rosterOf(turn).version });
}

/** Groups that this node leads and another node could lead. */
function countLed(turn: Turn): number {
  let count = 0;
  forEachGroup(turn, ({ raft }) => {
    if (raft.role === 'leader' && raft.config.voters.length > 1) count += 1;
  });
  return count;
}
