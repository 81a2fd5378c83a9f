/** The commands of operators, from their arrival until the partition map shows their result. */

import { NO_NODE } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { MAX_BORDER_LENGTH, type RangeAnswer, type RangeCommand } from '../../messages/range-admin.js';
import { META_GROUP } from '../../placement/roster.js';
import type { ClientAnswer, Operation } from '../../operations/command.js';
import { RangeCode } from '../../operations/range-command.js';
import { problemWithName, problemWithPlace } from '../../operations/validate-name.js';
import { changeOf, headOf, isRegistered, rangeAt, type PartitionMap } from '../../placement/partition-map.js';
import { partitionOfKeySpace } from '../../keys/partition-of-key.js';
import { whyFull } from '../mailbox.js';
import { reply } from '../outbox.js';
import type { Turn } from '../turn.js';
import { servesClients, leaderOf, leads, mapOf } from '../views.js';
import { afterAnswer, ask, inMs, isDue, mayAsk } from './asking.js';
import type { PendingCommand, Ranges } from './state.js';

export type Result = Omit<RangeAnswer, 'family'>;

export function requested(turn: Turn, own: Ranges, token: number, command: RangeCommand): void {
  const refused = refusalOf(turn, own, command);
  if (refused !== undefined) return reply(turn, token, { family: 'ranges', ...refused });
  const deadline = inMs(turn, turn.options.rangeCommandTimeoutMs);
  own.commands = [...own.commands, { token, command, deadline, isCurrent: false, wrote: false }];
}

function refusalOf(turn: Turn, own: Ranges, command: RangeCommand): Result | undefined {
  const problem = problemWith(command);
  if (problem !== undefined) return { status: 'InvalidInput', reason: problem };
  if (!turn.options.meta) {
    const reason =
      'the partition map is kept in group 0, and the nodes of this cluster were started without it';
    return { status: 'KeyRangeDisabled', reason };
  }
  if (needsLeader(command) && !leads(turn, META_GROUP)) return notLeader(turn);
  const busy = servesClients(turn)
    ? whyFull(turn, 'membership', own.commands.length)
    : 'this node takes no part in the cluster, and did nothing: ask another node';
  return busy === undefined ? undefined : { status: 'Indeterminate', reason: busy };
}

function problemWith(command: RangeCommand): string | undefined {
  if (!('keySpace' in command)) return undefined;
  const { keySpace } = command;
  const problem = problemWithBorder('key space', keySpace) ?? problemWithPlace('key spaces', keySpace);
  if (problem !== undefined) return problem;
  if (keySpace.endsWith('/meta')) return 'key spaces that end in "/meta" are reserved: choose another name';
  if (keySpace.endsWith('/'))
    return 'a key space is the text before the last "/" of its keys: leave out the final "/"';
  return command.type === 'SplitRange' ? problemWithBorder('split key', command.splitKey) : undefined;
}

function problemWithBorder(what: string, text: string): string | undefined {
  if (text.length <= MAX_BORDER_LENGTH) return problemWithName(what, text);
  return `the ${what} has ${text.length} characters; at most ${MAX_BORDER_LENGTH} are allowed`;
}

function needsLeader({ type }: RangeCommand): boolean {
  return type === 'SplitRange' || type === 'MergeRanges' || type === 'MeasureRanges';
}

function notLeader(turn: Turn): Result {
  const leader = nodeOfMember(leaderOf(turn, META_GROUP));
  const why = 'only the leader of partition 0 splits, merges and measures ranges';
  return leader === NO_NODE
    ? { status: 'NotLeader', reason: `${why}, and this node knows none: try again` }
    : { status: 'NotLeader', reason: `${why}: ask node ${leader}`, leader };
}

export function commandOf({ commands }: Ranges, token: number | undefined): PendingCommand | undefined {
  return commands.find((one) => one.token === token);
}

export function changeCommand(own: Ranges, token: number | undefined, change: Partial<PendingCommand>): void {
  own.commands = own.commands.map((one) => (one.token === token ? { ...one, ...change } : one));
}

/** Answers the command, unless it was answered before. */
export function finish(turn: Turn, own: Ranges, token: number | undefined, result: Result): void {
  const pending = commandOf(own, token);
  if (pending === undefined) return;
  own.commands = own.commands.filter((one) => one !== pending);
  reply(turn, pending.token, { family: 'ranges', ...result });
}

export function commandAnswered(
  turn: Turn,
  own: Ranges,
  number: number,
  operation: Operation,
  answer: ClientAnswer,
): void {
  const pending = own.commands.find((one) => one.ask === number);
  if (pending === undefined) return;
  const isCurrent = pending.isCurrent || answer.code < RangeCode.errored;
  const wrote = pending.wrote || (operation.type === 'ChangeMap' && answer.code !== RangeCode.outdated);
  changeCommand(own, pending.token, { ...afterAnswer(turn, answer), isCurrent, wrote });
}

export function advanceCommands(turn: Turn, own: Ranges): void {
  for (const pending of own.commands) {
    const result =
      advance(turn, own, pending) ?? (isDue(turn, own, pending.deadline) ? late(turn, pending) : undefined);
    if (result !== undefined) finish(turn, own, pending.token, result);
  }
}

/**
 * Takes the next step of an operator's command; returns its result once there is one. Splits and merges are only awaited here:
 * `planner.ts` starts them.
 */
function advance(turn: Turn, own: Ranges, pending: PendingCommand): Result | undefined {
  const { command, token, wrote } = pending;
  const map = mapOf(turn);
  if (command.type === 'SplitRange' && pending.move !== undefined)
    return splitResult(map, command, pending.move);
  if (needsLeader(command) && !leads(turn, META_GROUP)) return wrote ? lostLead() : notLeader(turn);
  if (!mayAsk(turn, own, pending)) return undefined;
  const request = (operation: Operation): undefined =>
    void changeCommand(own, token, ask(turn, own, operation));
  // First read the meta partition to learn its current index, and wait until this node has applied it. An older map could give a
  // wrong answer. Any read will do.
  if (!pending.isCurrent) return request({ type: 'GetFloor' });
  if (command.type !== 'RegisterKeySpace' && command.type !== 'UnregisterKeySpace') return undefined;
  const { keySpace } = command;
  const { unregistering, move } = headOf(map);
  if (unregistering.includes(keySpace)) return undefined;
  if (command.type === 'RegisterKeySpace') {
    if (isRegistered(map, keySpace)) return { status: wrote ? 'Seeded' : 'AlreadySeeded', reason: '' };
    const partition = partitionOfKeySpace(keySpace, map.pool);
    return request(changeOf(map, { ranges: [{ keySpace, start: '', end: '', partition, generation: 1 }] }));
  }
  if (!isRegistered(map, keySpace)) return { status: 'Removed', reason: '' };
  if (!wrote && move?.phase === 'copying' && move.span.keySpace === keySpace)
    return {
      status: 'QuiesceWindowOpen',
      reason: `a ${move.kind} in "${keySpace}" is under way: try again when it has ended`,
    };
  return request(changeOf(map, { head: { unregistering: [...unregistering, keySpace] } }));
}

function splitResult(
  map: PartitionMap,
  { keySpace, splitKey }: Extract<RangeCommand, { readonly type: 'SplitRange' }>,
  { number, target }: NonNullable<PendingCommand['move']>,
): Result | undefined {
  const upper = rangeAt(map, keySpace, splitKey);
  if (upper?.start === splitKey && upper.partition === target)
    return { status: 'Succeeded', reason: '', partition: target, generation: upper.generation };
  const { move } = headOf(map);
  if (move?.number !== number || move.phase !== 'undoing' || move.span.start !== splitKey) return undefined;
  const status = move.cause === 'unsettled' ? 'QuiesceFailed' : 'TransferFailed';
  return { status, reason: `the split is undone, and no key is lost: ${move.reason}` };
}

function lostLead(): Result {
  return { status: 'Indeterminate', reason: 'this node has ceased to lead partition 0: read the map again' };
}

function late(turn: Turn, { command, wrote }: PendingCommand): Result {
  const within = `within ${turn.options.rangeCommandTimeoutMs} ms (rangeCommandTimeoutMs)`;
  if (command.type === 'SplitRange' && !wrote && headOf(mapOf(turn)).move !== undefined)
    return {
      status: 'ConcurrentSplit',
      reason: `another split or merge did not end ${within}: try again later`,
    };
  return {
    status: 'Indeterminate',
    reason: `the map did not show the result ${within}, but may still: read it again`,
  };
}
