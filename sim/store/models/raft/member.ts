/**
 * One member of a Raft group as a state machine for exhaustive exploration. It wraps the unchanged `core/raft` in a minimal node
 * that stores writes, sends messages and sets the timer.
 *
 * As in `core/node`, a message that depends on a write is held until the newest write is durable, and is lost in a crash. There
 * are two differences. A write holds the whole durable state instead of a log segment, so that disks with the same contents are
 * equal whatever their history. And entries are applied to nothing: a snapshot holds only its index.
 */

import type { Boot, HostEffect, HostEvent, Machine, Step, Turn } from '../../../../core/machine/machine.js';
import { groupId, NO_NODE, term, type NodeId, type WriteNumber } from '../../../../core/machine/units.js';
import type { RaftWrite } from '../../../../core/raft/durability.js';
import type { RaftMessage } from '../../../../core/raft/messages.js';
import {
  nextDeadline,
  restoreRaft,
  type DurableImage,
  type RaftOptions,
  type RaftState,
} from '../../../../core/raft/state.js';
import { stepRaft, type RaftInput } from '../../../../core/raft/step.js';
import type { Outgoing } from '../../../../core/raft/turn.js';

/** The contents of a snapshot: only its index. */
export type Image = number;
export type Disk = DurableImage<Image>;
export type MemberMessage = RaftMessage<Image>;
/** A client's request. `Compact` stands for the state machine taking a snapshot at the commit index. */
export type MemberRequest =
  { readonly type: 'Propose'; readonly payload: Uint8Array } | { readonly type: 'Read' | 'Compact' };
/** A read was confirmed, and may see everything up to `index`. */
export interface MemberAnswer {
  readonly index: number;
}
export type MemberEvent = HostEvent<MemberMessage, MemberRequest>;
export type MemberEffect = HostEffect<MemberMessage, MemberAnswer, Disk>;
export type MemberMachine = Machine<MemberState, MemberMessage, MemberRequest, MemberAnswer, Disk>;

export interface MemberState {
  readonly raft: RaftState<Image>;
  /** The contents of the disk once all issued writes are durable. */
  readonly image: Disk;
  readonly timerAt: number | undefined;
  readonly held: readonly Held[];
}

/** A message that may leave when this write is durable. */
export interface Held {
  readonly write: WriteNumber;
  readonly to: NodeId;
  readonly message: MemberMessage;
}

/** The only key of a member's storage. */
const KEY = 'raft';

const EMPTY_DISK: Disk = { term: term(0), vote: NO_NODE, snapshot: undefined, entries: [] };

export function createMember(self: NodeId, voters: readonly NodeId[], options: RaftOptions): MemberMachine {
  return {
    start: (boot) => startMember(self, voters, options, boot),
    step: (state, turn) => stepMember(options, state, turn),
  };
}

function startMember(
  self: NodeId,
  voters: readonly NodeId[],
  options: RaftOptions,
  { now, stored }: Boot<Disk>,
): Step<MemberState, MemberEffect> {
  const image = stored[0]?.value ?? EMPTY_DISK;
  const group = groupId(1);
  const timeoutMs = options.electionTimeoutMs + (options.electionTimeoutMs >>> 1);
  const raft = restoreRaft({ group, self, voters }, image, now.monotonic, timeoutMs);
  const timerAt = nextDeadline(raft);
  return {
    state: { raft, image, timerAt, held: [] },
    effects: timerAt === undefined ? [] : [{ type: 'SetTimer', at: timerAt }],
  };
}

function stepMember(
  options: RaftOptions,
  state: MemberState,
  { now, entropy, events }: Turn<MemberEvent>,
): Step<MemberState, MemberEffect> {
  const effects: MemberEffect[] = [];
  let after = state;
  for (const event of events) {
    const { raft } = after;
    const write = (raft.lastWrite + 1) as WriteNumber;
    if (event.type === 'WriteCompleted') after = letGo(after, event.write, effects);
    if (event.type === 'ReadCompleted') continue;
    if (event.type === 'WriteFailed' || event.type === 'ReadFailed') {
      effects.push({ type: 'Halt', reason: event.reason });
      continue;
    }
    const context = { options, now: now.monotonic, entropy, write };
    const step = stepRaft(raft, context, inputOf(raft, event));
    after = { ...after, raft: step.state };
    const said: Outgoing<Image>[] = [];
    for (const effect of step.effects) {
      switch (effect.type) {
        case 'Persist':
          after = { ...after, image: imageAfter(after.image, effect) };
          effects.push({ type: 'Persist', write, changes: [{ type: 'Put', key: KEY, value: after.image }] });
          break;
        case 'Send':
          said.push(effect);
          break;
        case 'ReadReady':
          for (const token of effect.tokens)
            effects.push({ type: 'Reply', token, answer: { index: effect.index } });
          break;
        case 'ReadsRefused':
        case 'Proposed':
        case 'Reconfigured':
        case 'Transferring':
          break;
      }
    }
    after = say(after, said, effects);
  }
  const timerAt = nextDeadline(after.raft);
  const isLater = timerAt !== state.timerAt || events.some(({ type }) => type === 'TimerFired');
  if (isLater && timerAt !== undefined) effects.push({ type: 'SetTimer', at: timerAt });
  return { state: { raft: after.raft, image: after.image, timerAt, held: after.held }, effects };
}

function inputOf(
  raft: RaftState<Image>,
  event: Exclude<MemberEvent, { type: 'WriteFailed' | 'ReadFailed' | 'ReadCompleted' }>,
): RaftInput<Image> {
  switch (event.type) {
    case 'MessageReceived':
      return event;
    case 'TimerFired':
      return { type: 'Tick' };
    case 'WriteCompleted':
      return { type: 'WritesCompleted', through: event.write };
    case 'RequestReceived': {
      const { request, token } = event;
      if (request.type === 'Propose') return request;
      if (request.type === 'Read') return { type: 'Read', token };
      return { type: 'Compact', index: raft.commit, state: raft.commit, keepEntries: 0 };
    }
  }
}

/** Sends the held messages that waited for this write, or an earlier one, to become durable. */
function letGo(state: MemberState, through: WriteNumber, effects: MemberEffect[]): MemberState {
  const kept: Held[] = [];
  for (const waiting of state.held) {
    if (waiting.write > through) kept.push(waiting);
    else effects.push({ type: 'Send', to: waiting.to, messages: [waiting.message] });
  }
  return { ...state, held: kept };
}

function say(state: MemberState, said: readonly Outgoing<Image>[], effects: MemberEffect[]): MemberState {
  const { durable, lastWrite } = state.raft;
  const waiting: Held[] = [];
  for (const { to, message, after } of said) {
    // Hold a message that depends on an unsynced write until the newest write is durable, as the real node does.
    if (after > durable.write) waiting.push({ write: lastWrite, to, message });
    else effects.push({ type: 'Send', to, messages: [message] });
  }
  return waiting.length === 0 ? state : { ...state, held: [...state.held, ...waiting] };
}

/** The contents of the disk after one more write. */
function imageAfter(image: Disk, write: RaftWrite<Image>): Disk {
  const { term: storedTerm, vote } = write.hardState ?? image;
  const snapshot = write.snapshot ?? image.snapshot;
  const knownBase = image.snapshot?.index ?? 0;
  const base = snapshot?.index ?? 0;
  const kept = write.replacesLog ? [] : image.entries.slice(base - knownBase);
  if (write.append === undefined) {
    return { term: storedTerm, vote, snapshot, entries: kept };
  }
  const { firstIndex, entries } = write.append;
  const from = Math.max(0, firstIndex - base - 1);
  const known = Math.max(0, base + 1 - firstIndex);
  const log = [...kept.slice(0, from), ...entries.slice(known)];
  return { term: storedTerm, vote, snapshot, entries: log };
}
