/** An operator who gives the commands of a scenario through any node, follows hints to the leader, and checks what the answers promise. */

import { nodeId, type GroupId } from '../../../core/machine/units.js';
import {
  isAdminAnswer,
  isRangeAnswer,
  type NodeAnswer,
  type NodeRequest,
} from '../../../core/messages/admin.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import type { RangeAnswer, RangeCommand, RangeStatus } from '../../../core/messages/range-admin.js';
import type { RangeRules } from '../check/range-rules.js';
import { hearOrder } from '../members.js';
import type { NodeWorld } from '../replicas.js';
import type { RunContext } from '../../system/system.js';
import { drawOne, streamOf } from '../../world/chance.js';
import { ask } from '../../world/client-link.js';
import { callAt, nodesInUse, PropertyBroken } from '../../world/state.js';
import type { OperatorCommand } from './settings.js';

const MS = 1_000;
const AGAIN_MS = 100;
const TIMEOUT_MS = 1_500;
const MAX_ATTEMPTS = 8;

/**
 * The statuses after which the operator retries. They include `NoRange` and `BelowMinRangeSize`, because the key space may not be
 * registered yet, or its keys not written yet.
 */
const PASSING: readonly RangeStatus[] = [
  'NotLeader',
  'Indeterminate',
  'NoRange',
  'BelowMinRangeSize',
  'QuiesceWindowOpen',
  'ConcurrentSplit',
];

export function startOperator(
  world: NodeWorld,
  commands: readonly OperatorCommand[],
  rules: RangeRules,
  context: RunContext,
): void {
  for (const command of commands) {
    const stream = streamOf(world.settings.seed, 'range operator', `${command.type} ${command.atMs}`);
    let attempts = 0;
    let isOver = false;
    const attempt = (leader?: number): void => {
      if (isOver || world.calm || attempts >= MAX_ATTEMPTS) return;
      const mine = (attempts += 1);
      const again = (ms: number, hint?: number): void =>
        callAt(world, world.nowUs + ms * MS, () => void (mine === attempts && attempt(hint)));
      const request = requestOf(command, rules, world);
      if (request === undefined) return again(TIMEOUT_MS);
      const since = rules.map().head.version;
      ask(
        world,
        nodeId(leader ?? drawOne(stream, nodesInUse(world), mine).id),
        request,
        (answer: NodeAnswer) => {
          if (isAdminAnswer(answer)) {
            context.reach(`${command.type}: ${answer.refusal ?? answer.outcome}`);
            if (hearOrder(answer) === 'again') again(AGAIN_MS * mine);
            else isOver = true;
          }
          if (!isRangeAnswer(answer) || !('ranges' in request)) return;
          context.reach(`${command.type}: ${answer.status}`);
          checkAnswer(request.ranges, answer, rules, since);
          if (!PASSING.includes(answer.status)) isOver = true;
          else again(answer.leader === undefined ? AGAIN_MS * mine : 0, answer.leader);
        },
      );
      again(TIMEOUT_MS);
    };
    callAt(world, command.atMs * MS, attempt);
  }
}

function requestOf(command: OperatorCommand, rules: RangeRules, world: NodeWorld): NodeRequest | undefined {
  const { type } = command;
  switch (type) {
    case 'RegisterKeySpace':
    case 'UnregisterKeySpace':
      return { ranges: { type, keySpace: command.keySpace } };
    case 'SplitRange':
      return { ranges: { type, keySpace: command.keySpace, splitKey: command.splitKey } };
    case 'MergeRanges':
      return { ranges: { type } };
    case 'SetReplicationFactor': {
      const partition = picked(rules.serving(), command.pick) as GroupId;
      return { admin: { type, partition, replicationFactor: command.replicationFactor } };
    }
    case 'MoveReplica': {
      const placed = rules.map().partitions.filter(({ replicas }) => replicas.length > 0);
      const record = picked(placed, command.pick);
      const hosts = record?.replicas.map(nodeOfMember) ?? [];
      const others = nodesInUse(world).filter(({ id }) => !hosts.includes(id));
      const [from, to] = [picked(hosts, command.pick >>> 2), picked(others, command.pick >>> 4)?.id];
      return record && from && to && { admin: { type, partition: record.id, from, to } };
    }
  }
}

function picked<T>(choices: readonly T[], pick: number): T | undefined {
  return choices[pick % choices.length];
}

/** Checks an answer to a range command: some version of the partition map since the command was sent must show what the answer says. */
function checkAnswer(command: RangeCommand, answer: RangeAnswer, rules: RangeRules, since: number): void {
  if (!('keySpace' in command)) return;
  const { status, partition } = answer;
  const isTrue = rules.versions.slice(since).some((map) => {
    const ranges = map.ranges.filter(({ keySpace }) => keySpace === command.keySpace);
    if (status === 'Seeded' || status === 'AlreadySeeded') return ranges.length > 0;
    if (status === 'Removed' || status === 'NoRange') return ranges.length === 0;
    if (status !== 'Succeeded' || command.type !== 'SplitRange') return true;
    return ranges.some((range) => range.start === command.splitKey && range.partition === partition);
  });
  if (isTrue) return;
  throw new PropertyBroken(
    'answers are true',
    `${command.type} of "${command.keySpace}" is answered with ${status}, which no map since version ${since} shows`,
  );
}
