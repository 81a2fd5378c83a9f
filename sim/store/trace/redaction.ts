/**
 * The contents of a redacted recording. It has no values, so it cannot be replayed, and holds an outline of each step's result
 * instead.
 *
 * Everything here is built from an allowlist, never by removing fields. Keys are left out too, because scripts make keys from
 * values and parameters. So are digests, which would confirm guesses, and error messages, which quote data.
 */

import { emptyRadixArray, radixFirstDifference, radixGet } from '../../../core/collections/radix-array.js';
import type { Step } from '../../../core/machine/machine.js';
import {
  isAdminAnswer,
  isRangeAnswer,
  type NodeAnswer,
  type NodeRequest,
} from '../../../core/messages/admin.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { AnyEffect, AnyEvent } from '../../trace/any-machine.js';
import { describeMessage } from './describe.js';
import { nameOfCode } from './words.js';

export interface RedactedMessage {
  readonly type: string;
  readonly text: string;
}

/**
 * The part of a node's state that a redacted recording keeps: for each Raft group, fields such as `role` and `term`, named as in
 * the debugger.
 */
export type Outline = Readonly<Record<number, Readonly<Record<string, number | string>>>>;

/** The outline of a step. Its state has only the groups that changed. */
export type RedactedOutcome = Step<Outline, AnyEffect>;

export const REDACTED: string = '(redacted)';

export function redactStep(
  before: NodeState | undefined,
  { state: { groups }, effects }: Step<NodeState, NodeEffect>,
): RedactedOutcome {
  const known = before?.groups ?? emptyRadixArray<GroupState>();
  const state: Record<number, Outline[number]> = {};
  let id = radixFirstDifference(known, groups, 0);
  for (; id !== undefined; id = radixFirstDifference(known, groups, id + 1)) {
    const group = radixGet(groups, id);
    if (group !== undefined) state[id] = outlineOf(group);
  }
  return { state, effects: effects.map(redactEffect) };
}

function outlineOf({ raft, partition }: GroupState): Outline[number] {
  const { role, term, vote, leader, commit, log } = raft;
  return {
    role,
    term,
    vote,
    leader,
    commit,
    applied: partition.applied,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    durable: raft.durable.lastIndex,
    snapshot: raft.snapshot?.index ?? log.baseIndex,
    keys: partition.keys.size,
  };
}

export function redactEvent(event: NodeEvent): AnyEvent {
  switch (event.type) {
    case 'MessageReceived':
      return { type: event.type, from: event.from, message: redactMessage(event.message) };
    case 'RequestReceived':
      return { type: event.type, token: event.token, request: kindOf(event.request) };
    case 'ReadCompleted':
      return { type: event.type, read: event.read, value: event.value?.type };
    case 'ReadFailed':
      return { type: event.type, read: event.read, reason: REDACTED };
    case 'WriteFailed':
      return { type: event.type, write: event.write, reason: REDACTED };
    case 'WriteCompleted':
    case 'TimerFired':
      return event;
  }
}

function redactEffect(effect: NodeEffect): AnyEffect {
  switch (effect.type) {
    case 'Send':
      return { type: effect.type, to: effect.to, messages: effect.messages.map(redactMessage) };
    case 'Persist':
      return { type: effect.type, write: effect.write, changes: [] };
    case 'Read':
      return { type: effect.type, read: effect.read, key: REDACTED };
    case 'Reply':
      return { type: effect.type, token: effect.token, answer: codeOf(effect.answer) };
    case 'Halt':
      return { type: effect.type, reason: REDACTED };
    case 'SetTimer':
      return effect;
  }
}

function redactMessage(message: NodeMessage): RedactedMessage {
  const { type } = message;
  switch (type) {
    case 'MemberMessage':
    case 'Detour':
      return redactMessage(message.message);
    // The descriptions of these messages contain no keys or values, so they need no redaction.
    case 'Group':
      return { type: message.message.type, text: describeMessage(message) };
    case 'Heartbeats':
    case 'HeartbeatAnswers':
    case 'SnapshotChunk':
    case 'SnapshotAnswer':
    case 'RosterNews':
      return { type, text: describeMessage(message) };
    case 'Forward':
      return { type, text: `forward ${message.requestId}: ${message.operation.type}` };
    case 'ForwardAnswer':
      return { type, text: `answer ${message.requestId}: ${message.result.type}` };
    default:
      return { type, text: type };
  }
}

function kindOf(request: NodeRequest): string {
  if ('admin' in request) return request.admin.type;
  if ('ranges' in request) return request.ranges.type;
  if ('direct' in request) return kindOf(request.direct);
  return 'transaction' in request ? request.transaction.type : request.operation.type;
}

function codeOf(answer: NodeAnswer): string {
  if (isRangeAnswer(answer)) return answer.status;
  return isAdminAnswer(answer) ? answer.outcome : nameOfCode(answer.family, answer.code);
}
