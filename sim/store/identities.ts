/**
 * Maps node ids to member ids for the checks of Raft's invariants.
 *
 * A node that lost its disk rejoins the cluster under a new member id. Raft's invariants hold for members, not for nodes. So the
 * checks get member ids, and see a node's steps only while it takes part in the cluster. They treat a node that rejoins as a new
 * node.
 */

import { admit, peerRestarted } from '../../core/actors/identity/peers.js';
import { isMuted } from '../../core/actors/identity/state.js';
import type { Boot, Step, Turn } from '../../core/machine/machine.js';
import { NO_NODE, type NodeId } from '../../core/machine/units.js';
import type { HostRequest, NodeRequest } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { StoredIdentity } from '../../core/messages/identity.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeEffect, NodeEvent } from '../../core/node/host.js';
import { delivered, isIdentityMessage } from '../../core/node/member-mail.js';
import type { NodeState } from '../../core/node/state.js';
import { nodeOfMember } from '../../core/placement/member-id.js';
import type { RunContext } from '../system/system.js';
import type { NodeObserver } from './check/node-observer.js';

/** The member id of a node; 0 while it has none, or does not know it. */
export function memberOn(id: NodeId, state: NodeState | undefined): number {
  const { identity } = state ?? {};
  if (identity === undefined) return id;
  return identity.phase === 'running' ? identity.member : 0;
}

type Records = ReadonlyMap<string, unknown>;

function identityIn(records: Records | undefined): StoredIdentity | undefined {
  const record = records?.get('identity') as Stored | undefined;
  return record?.type === 'Identity' ? record : undefined;
}

/** Tracks the disks whose contents are lost, and the members to which they belonged. */
export interface Forgetting {
  /** Call this for every new state of a node, to learn which data folder belongs to which member. */
  saw(before: NodeState | undefined, after: NodeState): void;
  /**
   * Records that this disk's contents are lost or replaced by an older copy. From then on, the member that used the disk counts
   * as lost.
   */
  lose(records: Records): void;
  /** The nodes that hold the data of these members, with 0 for each member whose data is lost. */
  holders(members: readonly number[]): readonly number[];
  /**
   * Whether a majority of the founders (the cluster's initial nodes) has ever taken part. Until then the cluster needs every
   * founder, because a founder that does not answer might hold the cluster's data. A founder counts only when its
   * disk has recorded that it is a member, because a crash before that makes it ask the others again.
   */
  isFounded(founders: readonly number[], diskOf: (node: number) => Records | undefined): boolean;
}

export function createForgetting(): Forgetting {
  const lost = new Set<string>();
  /** The data folder of each member. Groups may still need members that the newest roster no longer lists. */
  const folders = new Map<number, string>();
  /** The first data folder with which each node took part. */
  const tookPart = new Map<number, string>();
  return {
    saw(before, { identity, membership }) {
      const { roster } = membership;
      if (identity?.phase === 'running' && !tookPart.has(identity.node))
        tookPart.set(identity.node, identity.storage);
      const isKnown =
        before?.membership.roster === roster && before?.identity?.founders === identity?.founders;
      if (isKnown) return;
      for (const { node, storage } of [...(identity?.founders ?? []), ...(roster?.members ?? [])]) {
        if (storage !== undefined && storage !== '') folders.set(node, storage);
      }
    },
    lose(records) {
      const record = identityIn(records);
      if (record !== undefined) lost.add(record.storage);
    },
    isFounded(founders, diskOf) {
      const members = founders.filter((node) => {
        const folder = tookPart.get(node);
        const isRecorded = (identityIn(diskOf(node))?.member ?? NO_NODE) !== NO_NODE;
        return folder !== undefined && (isRecorded || lost.has(folder));
      });
      return 2 * members.length > founders.length;
    },
    holders: (members) =>
      members.map((member) => (lost.has(folders.get(member) ?? '') ? 0 : nodeOfMember(member as NodeId))),
  };
}

/** A step, with the type that the checks declare. That type names only clients' requests and answers, although the checks get all kinds. */
type Seen = Parameters<NodeObserver['started']>[2];

/** Wraps the rules so that they see member ids instead of node ids. */
export function showMembers(rules: NodeObserver, context: RunContext, { saw }: Forgetting): NodeObserver {
  const running = new Map<NodeId, NodeId>();
  const versions = new Map<NodeId, number>();
  /**
   * By node: the pending `SetTimer` effect from before the node took part in the cluster. The checks get it with the member's
   * first step.
   */
  const timers = new Map<NodeId, NodeEffect>();

  const begin = (node: NodeId, boot: Boot<Stored>, step: Step<NodeState, NodeEffect>): void => {
    const { identity } = step.state;
    const earlier = timers.get(node);
    for (const effect of step.effects) if (effect.type === 'SetTimer') timers.set(node, effect);
    if (identity === undefined || isMuted(step.state)) return;
    const { member } = identity;
    if (member !== node) context.reach('node without its data taken in as a new member');
    running.set(node, member);
    const effects = effectsOfMember(step.effects).filter(({ type }) => type !== 'Reply');
    if (earlier !== undefined) effects.unshift(earlier);
    rules.started(member, boot, { state: step.state, effects } as Seen, versions.get(node) ?? 0);
  };

  return {
    started(node, boot, step, version) {
      versions.set(node, version);
      timers.delete(node);
      saw(undefined, step.state);
      begin(node, boot, step);
    },
    stepped(node, before, turn, step, bent) {
      saw(before, step.state);
      const member = running.get(node);
      if (member === undefined) {
        if (turn.events.some(({ type }) => type === 'TimerFired')) timers.delete(node);
        noteWaiting(before, step.state, context);
        const { incarnation } = step.state;
        return begin(node, { now: turn.now, entropy: turn.entropy, incarnation, stored: [] }, step);
      }
      const seen = turnOfMember(member, admitted(before, turn)) as Parameters<NodeObserver['stepped']>[2];
      const effects = effectsOfMember(step.effects);
      rules.stepped(member, before, seen, { state: step.state, effects } as Seen, bent);
    },
    synced(node, writes) {
      const member = running.get(node);
      if (member !== undefined) rules.synced(member, writes);
    },
    crashed(node) {
      const member = running.get(node);
      running.delete(node);
      if (member !== undefined) rules.crashed(member);
    },
  };
}

function noteWaiting(before: NodeState, { identity }: NodeState, context: RunContext): void {
  if (identity === undefined || before.identity === identity) return;
  if (identity.isStale && before.identity?.isStale === false) context.reach('older copy of a disk noticed');
}

/** The turn without the messages that the node drops, because their senders have not shown the cluster's id. */
function admitted({ identity }: NodeState, turn: Turn<NodeEvent>): Turn<NodeEvent> {
  const own = { state: identity };
  const events = turn.events.filter((event) => {
    if (event.type === 'MessageReceived')
      return event.message.type === 'ThreadPost' || admit(turn, own, event.from, event.message);
    const request =
      event.type === 'RequestReceived' ? (event.request as NodeRequest | HostRequest) : undefined;
    if (request !== undefined && 'admin' in request && request.admin.type === 'ReportProcess')
      peerRestarted(turn, own, request.admin.node);
    return true;
  });
  return events.length === turn.events.length ? turn : { ...turn, events };
}

function turnOfMember(member: NodeId, turn: Turn<NodeEvent>): Turn<NodeEvent> {
  const isPlain = (event: NodeEvent): boolean =>
    event.type !== 'MessageReceived' ||
    delivered(member, event.from, event.message)?.message === event.message;
  if (turn.events.every(isPlain)) return turn;
  const { now, entropy, events } = turn;
  return { now, entropy, events: events.flatMap((event) => eventOfMember(member, event)) };
}

function eventOfMember(member: NodeId, event: NodeEvent): readonly NodeEvent[] {
  if (event.type !== 'MessageReceived') return [event];
  // Keep the messages of the identity check. Some rules apply only to a turn with a single event, so the number of events
  // matters.
  if (isIdentityMessage(event.message)) return [event];
  const given = delivered(member, event.from, event.message);
  if (given === undefined) return [];
  return [given.message === event.message ? event : { type: 'MessageReceived', ...given }];
}

function needsSorting(effect: NodeEffect): boolean {
  return (
    effect.type === 'Send' &&
    effect.messages.some((message) => message.type === 'MemberMessage' || isIdentityMessage(message))
  );
}

/** The effects, with each message addressed to its member id. */
function effectsOfMember(effects: readonly NodeEffect[]): readonly NodeEffect[] {
  if (!effects.some(needsSorting)) return effects;
  return effects.flatMap((effect): readonly NodeEffect[] => {
    if (effect.type !== 'Send') return [effect];
    const frames = new Map<NodeId, NodeMessage[]>();
    for (const message of effect.messages) {
      if (isIdentityMessage(message)) continue;
      const isNamed = message.type === 'MemberMessage';
      const to = isNamed ? message.to : effect.to;
      const frame = frames.get(to) ?? [];
      frame.push(isNamed ? message.message : message);
      frames.set(to, frame);
    }
    return [...frames].map(([to, messages]) => ({ ...effect, to, messages }));
  });
}
