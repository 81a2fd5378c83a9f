/** Judges an operator's command about one partition: returns its next record, or the answer. */

import { NO_NODE } from '../../machine/units.js';
import type { AdminAnswer, AdminRefusal } from '../../messages/admin.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type { MoveReplica, SetReplicationFactor } from '../../messages/placement-admin.js';
import { memberOfNode, nameNodes } from '../../placement/roster.js';
import type { PartitionRecord } from '../../placement/map-records.js';
import { headOf, partitionRecord } from '../../placement/partition-map.js';
import { isMoving, loadOf, plannerNodes, recordOf, wantedVoters } from '../cluster-load.js';
import type { Turn } from '../turn.js';
import { mapOf, rosterOf } from '../views.js';

export type Verdict = { readonly record: PartitionRecord } | Omit<AdminAnswer, 'version'>;

function refused(refusal: AdminRefusal, reason: string): Verdict {
  return { outcome: 'Refused', refusal, reason };
}

/**
 * Decides an operator's command to move a replica or set a replication factor: returns the partition's new record, or the final
 * answer.
 *
 * @param wrote true if this request has already proposed the change. Finding it done is then a success.
 */
export function judge(turn: Turn, command: SetReplicationFactor | MoveReplica, wrote: boolean): Verdict {
  const { partition } = command;
  const map = mapOf(turn);
  if (partition > map.pool && partitionRecord(map, partition) === undefined)
    return refused(
      'UnknownGroup',
      `there is no partition ${partition}; the report of placement lists them all`,
    );
  if (headOf(map).retiring.includes(partition))
    return refused('UnknownGroup', `a merge has emptied partition ${partition}, and it will be removed`);
  const record = recordOf(turn, partition);
  const done = (reason: string): Verdict => ({
    outcome: wrote ? 'Done' : 'Unchanged',
    reason,
    generation: record.generation,
  });
  return command.type === 'MoveReplica'
    ? judgeMove(turn, record, command, done)
    : judgeFactor(turn, record, command, done);
}

function judgeFactor(
  { options }: Turn,
  record: PartitionRecord,
  { partition, replicationFactor }: SetReplicationFactor,
  done: (reason: string) => Verdict,
): Verdict {
  const goal =
    replicationFactor === 0 ? "the cluster's replication factor" : `replication factor ${replicationFactor}`;
  if (record.replicationFactor !== replicationFactor)
    return { record: { ...record, replicationFactor, reason: `an operator has given it ${goal}` } };
  const hint = options.placementRebalancer === 1 ? '' : '; no replica moves while placementRebalancer is off';
  return done(`partition ${partition} has ${goal}${hint}`);
}

function judgeMove(
  turn: Turn,
  record: PartitionRecord,
  { partition, from, to }: MoveReplica,
  done: (reason: string) => Verdict,
): Verdict {
  const target = memberOfNode(rosterOf(turn), to);
  if (target === undefined) return refused('UnknownNode', `node ${to} is no member of the cluster`);
  if (target.role !== 'voter') return refused('NotAVoter', `node ${to} is a learner; promote it first`);
  const voters = wantedVoters(turn, record);
  const source = voters.find((member) => nodeOfMember(member) === from);
  const where = `partition ${partition} is on ${nameNodes(voters)}`;
  const isThere = voters.includes(target.node);
  if (source === undefined)
    return isThere ? done(where) : refused('InvalidInput', `node ${from} has no replica to move: ${where}`);
  if (isThere) {
    const hint = record.replicas.length === 0 ? 'give it a replication factor first' : 'choose another node';
    return refused('InvalidInput', `node ${to} has a replica already: ${where}; ${hint}`);
  }
  const { liveness, isLeaving } = plannerNodes(turn).find(({ node }) => node === target.node) ?? {};
  if (isLeaving === true)
    return refused('DrainInProgress', `node ${to} is leaving the cluster; choose another node`);
  if (liveness !== 'alive')
    return { outcome: 'Unavailable', reason: `node ${to} does not answer; nothing was done` };
  // Allow the command during a move if its source is not a voter yet. So an operator can redirect a new replica that never
  // catches up.
  const isRedirected = loadOf(turn, partition)?.voters.includes(source) === false;
  if (isMoving(turn, record) && !isRedirected)
    return refused(
      'ChangeInProgress',
      `a replica of partition ${partition} is moving; wait until it has arrived`,
    );
  const replicas = [...voters.filter((member) => member !== source), target.node].sort((a, b) => a - b);
  const leader = nodeOfMember(record.leader) === from ? NO_NODE : record.leader;
  const reason = `an operator has moved the replica of node ${from} to node ${to}`;
  return { record: { ...record, replicas, leader, reason } };
}
