/** Changing the members: the leader of the meta partition writes the next roster. After that each group reconciles itself with it. */

import { unreachable } from '../../machine/assert.js';
import { monotonicMs } from '../../machine/units.js';
import type { AdminAnswer, ChangeMembers } from '../../messages/admin.js';
import type { ForwardResult } from '../../messages/node-message.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOf, META_GROUP, type Roster, rosterVoters } from '../../placement/roster.js';
import { couldFoundAgain, sizeToJudge, whyNotGrow } from '../../raft/founders.js';
import { isEnabled } from '../../versions/cluster-version.js';
import { KeyValueCode } from '../../operations/command.js';
import type { Turn } from '../turn.js';
import { groupView, rosterOf } from '../views.js';
import { changedRoster, changeOfMembers, lacksOnlyCommits, obstacleTo, type Judged } from './admin-rules.js';
import { maintainAt } from './groups-to-reconcile.js';
import { knowsNewestRoster, writeRoster } from './roster-writing.js';
import type { AdminTask, MemberSurvey, MembershipActor } from './state.js';
import { finish, keep, refusedAnswer, saveTask, taskNumbered } from './tasks.js';
import { undoneChange } from './undoing.js';
import { drainFor, withoutPlaced } from './draining.js';
import { mapVersion } from '../../placement/partition-map.js';

export function changeMembers(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  asked: ChangeMembers,
  reports: readonly MemberSurvey[],
): void {
  const { raft, partition } = groupView(turn, META_GROUP);
  // The entries that are not applied yet may hold a newer roster.
  if (partition.applied < raft.termStart) return keep(turn, own, task, { type: 'Seek' });
  const roster = rosterOf(turn);
  const command = changeOfMembers(roster, asked);
  const unplaced = withoutPlaced(turn, reports);
  const undone = undoneChange(roster, command, unplaced, partition, turn.options);
  const judged = undone ?? changedRoster(roster, command);
  if (judged.type !== 'Change') return conclude(turn, own, task, judged, roster);
  const unsafe = unsafeGrowth(turn, task, judged.roster, reports);
  if (unsafe !== undefined) return finish(turn, own, task, unsafe);
  const obstacle =
    undone === undefined
      ? obstacleTo(roster, judged.roster, command, unplaced, turn.options.maxPromotionLag)
      : undefined;
  const isPassing = obstacle?.type === 'Refused' && obstacle.refusal === 'ChangeInProgress';
  const draining = obstacle === undefined || isPassing ? drainFor(turn, command, reports) : undefined;
  // With a partition map, groups are created and change their leaders at any time. Such an obstacle passes soon, so retry instead
  // of refusing, as for a drain in progress. So does a group that has the wanted members, and only waits for a commit.
  const passesSoon = isPassing && (mapVersion(partition) > 0 || lacksOnlyCommits(unplaced, roster));
  const mayPass = draining === undefined ? passesSoon : draining.refusal === 'Draining';
  const hasTime = task.deadline - turn.now.monotonic > turn.options.requestTimeoutMs / 2;
  if (mayPass && hasTime) return keep(turn, own, task, { type: 'Seek' });
  if (draining !== undefined) return finish(turn, own, task, draining);
  if (obstacle !== undefined) return conclude(turn, own, task, obstacle, roster);

  if (!knowsNewestRoster(turn)) return keep(turn, own, task, { type: 'Seek' });
  saveTask(own, { ...task, stage: { type: 'Writing' }, wrote: true });
  maintainAt(own, task.deadline);
  const summary = judged.summary + warningOf(turn, roster, judged.roster);
  writeRoster(turn, own, expecting(turn, judged.roster), { task: task.number, summary });
}

/** Refuses to grow while the flags of a member could create a second cluster beside the larger one. */
function unsafeGrowth(
  turn: Turn,
  { origin }: AdminTask,
  next: Roster,
  reports: readonly MemberSurvey[],
): AdminAnswer | undefined {
  const roster = rosterOf(turn);
  const addsNodes = next.members.some(({ node }) => memberOf(roster, node) === undefined);
  const size = sizeToJudge(roster.members.length, next.members.length, addsNodes);
  const nodes = reports
    .filter(({ foundsWith = 0 }) => couldFoundAgain(foundsWith, size))
    .map(({ node }) => nodeOfMember(node))
    .sort((a, b) => a - b);
  if (nodes.length === 0) return undefined;
  const reason = whyNotGrow(nodes, size);
  // The previous release cannot read this refusal.
  if (origin.type === 'Node' && !isEnabled(turn, 'reportedFounders'))
    return refusedAnswer(turn, 'FixedMembership', reason);
  return { ...refusedAnswer(turn, 'CouldFoundAgain', reason), nodes };
}

function warningOf({ options: { replicationFactor } }: Turn, before: Roster, after: Roster): string {
  const { length } = rosterVoters(after);
  if (length >= replicationFactor || length >= rosterVoters(before).length) return '';
  return `. Warning: the replication factor is ${replicationFactor}, but partitions now have at most ${length} ${length === 1 ? 'replica' : 'replicas'}. Add nodes, or lower it`;
}

/**
 * Marks the members that this roster adds with an empty folder id. The id is recorded when each node reports its data folder
 * (`identity/enrolling.ts`).
 */
function expecting({ published }: Turn, roster: Roster): Roster {
  if (published.identity.state === undefined) return roster;
  const members = roster.members.map((member) =>
    member.since === roster.version ? { ...member, storage: '' } : member,
  );
  return { ...roster, members };
}

function conclude(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  judged: Judged,
  { version }: Roster,
): void {
  switch (judged.type) {
    case 'Unchanged':
      return finish(
        turn,
        own,
        task,
        task.wrote
          ? { outcome: 'Done', reason: 'the roster says so', version }
          : { outcome: 'Unchanged', reason: 'the roster says so already', version },
      );
    case 'Refused':
      return finish(turn, own, task, {
        outcome: 'Refused',
        refusal: judged.refusal,
        reason: judged.reason,
        version,
      });
    case 'Change':
      return;
    default:
      return unreachable(judged);
  }
}

/** Handles the result of a write of the roster. */
export function rosterWritten(
  turn: Turn,
  own: MembershipActor,
  number: number,
  summary: string,
  result: ForwardResult,
): void {
  const task = taskNumbered(own, number);
  if (task?.stage.type !== 'Writing') return;
  const outcome = result.type === 'Executed' ? result.outcome : undefined;
  if (outcome !== undefined && outcome.family === undefined && outcome.code === KeyValueCode.set) {
    const version = outcome.revision + 1;
    return finish(turn, own, task, { outcome: 'Done', reason: summary, version });
  }
  // Another request won the race, or the leadership was lost. Start over from the current state.
  const isRefused = result.type === 'Executed';
  saveTask(own, { ...task, wrote: task.wrote && !isRefused, stage: { type: 'Seek' } });
  maintainAt(own, monotonicMs(turn.now.monotonic + turn.options.heartbeatIntervalMs));
}
