/** Handing over the leadership of one group, as an operator asks. */

import { avoidedPeers, unwantedLeaders } from '../../health/verdict.js';
import { unreachable } from '../../machine/assert.js';
import { NO_NODE, type NodeId } from '../../machine/units.js';
import type { TransferLeadership } from '../../messages/admin.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOfNode, nameNodes } from '../../placement/roster.js';
import type { ToMembership } from '../../messages/to-membership.js';
import { send, type Turn } from '../turn.js';
import { groupView, isHosted, leaderOf, leads, rosterOf, useRoute } from '../views.js';
import type { AdminStage, AdminTask, MembershipActor } from './state.js';
import { finish, keep, refusedAnswer, saveTask, taskNumbered } from './tasks.js';
import { rosterOfGroup } from '../group-rosters.js';

export function beginTransfer(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  { group, target: wanted }: TransferLeadership,
): void {
  const roster = rosterOf(turn);
  const named = memberOfNode(roster, wanted)?.node ?? wanted;
  const target = wanted === NO_NODE ? undefined : named;
  saveTask(own, { ...task, stage: { type: 'Seek' } });
  send(turn, {
    to: 'consensus',
    type: 'Transfer',
    group,
    target,
    roster: rosterOfGroup(turn, group),
    task: task.number,
    avoided: unwantedLeaders(own.state.health),
  });
}

/** The leader has begun to hand over, or says why not. */
export function transferStarted(
  turn: Turn,
  own: MembershipActor,
  { task: number, target, start }: Extract<ToMembership, { readonly type: 'TransferStarted' }>,
): void {
  const task = taskNumbered(own, number);
  if (task?.command.type !== 'TransferLeadership') return;
  const { group } = task.command;
  const { version } = rosterOf(turn);
  if (target === undefined || start === undefined) {
    const reason = `no other voter of group ${group} answers and has caught up with its leader`;
    return finish(turn, own, task, { outcome: 'Unavailable', reason, version });
  }
  switch (start.type) {
    case 'Unchanged': {
      const reason = `node ${nodeOfMember(target)} leads group ${group} already`;
      return finish(turn, own, task, { outcome: 'Unchanged', reason, version });
    }
    case 'Started':
      return keep(turn, own, task, { type: 'Transferring', group, target });
    case 'Refused': {
      if (start.why === 'no voter') {
        const { voters } = groupView(turn, group).raft.config;
        return finish(turn, own, task, refusedAnswer(turn, 'NotAVoter', noVote(group, target, voters)));
      }
      if (start.why === 'not answering') {
        const reason = `node ${nodeOfMember(target)} has not answered for ${turn.options.electionTimeoutMs} ms`;
        return finish(turn, own, task, { outcome: 'Unavailable', reason, version });
      }
      return keep(turn, own, task, { type: 'Seek' });
    }
    default:
      return unreachable(start);
  }
}

function noVote(group: number, target: NodeId, voters: readonly NodeId[]): string {
  const others = `${nameNodes(voters)} ${voters.length === 1 ? 'has' : 'have'}`;
  return `node ${nodeOfMember(target)} has no vote in group ${group}; ${others}`;
}

export function transferDue(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  stage: Extract<AdminStage, { readonly type: 'Transferring' }>,
): void {
  const { group, target } = stage;
  const leader = leaderOf(turn, group);
  const { version } = rosterOf(turn);
  if (leader === target) {
    const isAvoided = avoidedPeers(own.state.health).some(({ node }) => node === target);
    const warning = isAvoided
      ? ', but is avoided as a leader, and may hand it back: see `wavetank status`'
      : '';
    const reason = `node ${nodeOfMember(target)} leads group ${group}${warning}`;
    return finish(turn, own, task, { outcome: 'Done', reason, version });
  }
  if (!isHosted(turn, group)) useRoute(turn, group);
  if (leads(turn, group)) send(turn, { to: 'consensus', type: 'CheckTransfer', group });
  if (leads(turn, group) && groupView(turn, group).raft.transfer === undefined) {
    const reason = `node ${nodeOfMember(target)} did not take over group ${group} in time; node ${nodeOfMember(leader)} still leads it. Try again`;
    return finish(turn, own, task, { outcome: 'Unavailable', reason, version });
  }
  keep(turn, own, task, stage);
}
