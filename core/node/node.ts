/**
 * The state machine of one node, which combines all its actors in one step function.
 *
 * A step turns every event into a message for the actor that it concerns (`events.ts`), delivers messages until none is left
 * (`delivery.ts`), and then builds the next state and the effects for the host (`close.ts`).
 */

import { withFields } from '../collections/with-fields.js';
import { addDeadline } from '../collections/deadlines.js';
import { radixForEach, radixSet } from '../collections/radix-array.js';
import { assert } from '../machine/assert.js';
import type { Boot, Step, Turn } from '../machine/machine.js';
import { groupId, monotonicMs, type NodeId } from '../machine/units.js';
import { openGroup } from '../actors/consensus/state.js';
import { identityStarted } from '../actors/identity/identifying.js';
import { isMuted, optionsOfMember, recoverIdentity, type Identity } from '../actors/identity/state.js';
import {
  checkNodeOptions,
  withDefaultTuning,
  type FullNodeOptions,
  type ThreadedNodeOptions,
} from '../settings/options.js';
import { recoverUpgrade } from '../actors/membership/upgrade.js';
import { uniqueId } from '../actors/unique-id.js';
import type { Stored } from '../messages/disk.js';
import { nextDeadline, restartRaft } from '../raft/state.js';
import { close } from './close.js';
import { deliverAll, type Sender } from './delivery.js';
import { happen } from './events.js';
import type { NodeEffect, NodeEvent, NodeMachine } from './host.js';
import { noticeDiskStall } from './disk-stall.js';
import { openNode } from './open.js';
import { inFixedOrder } from './option-order.js';
import { drawnTimeoutOf, restoredProgress, restoreNode } from './restore.js';
import type { NodeState } from './state.js';
import type { NodeTurn } from './turn.js';
import { mayWait } from './waiting-events.js';
import { finishPurges } from './replicas.js';
import { send } from '../actors/turn.js';
import { mapOf } from '../actors/views.js';
import { nodeOfMember } from '../placement/member-id.js';
import { mapVersion } from '../placement/partition-map.js';
import { withWorkersNews, workersHeard } from './threads/main-thread.js';

/**
 * The machine of one node of the cluster.
 *
 * @throws ImpossibleState when the options are not valid; `checkNodeOptions` says so beforehand, in words.
 */
export function createNode(given: ThreadedNodeOptions): NodeMachine {
  const options = inFixedOrder(withDefaultTuning(given));
  const problems = checkNodeOptions(options);
  assert(problems.length === 0, () => `node options: ${problems.join('; ')}`);
  const machine = options.checksIdentity === true ? withIdentity(options) : withoutIdentity(options);
  return { ...machine, mayWait: (state, event) => mayWait(options, state, event) };
}

function withoutIdentity(options: FullNodeOptions): NodeMachine {
  return {
    start: (boot) => {
      const state = restoreNode(options, boot);
      const turn = openNode(options, state, boot.now, boot.entropy);
      finishPurges(turn);
      return finish(turn);
    },
    step: (state, turn) => stepNode(options, state, turn),
  };
}

function withIdentity(options: FullNodeOptions): NodeMachine {
  // Cache the member's options. They depend only on the node's identity, which seldom changes.
  let known:
    { readonly member: NodeId; readonly founders: object; readonly options: FullNodeOptions } | undefined;
  const optionsOf = (identity: Identity): FullNodeOptions => {
    const { member, founders } = identity;
    if (known?.member !== member || known.founders !== founders) {
      known = { member, founders, options: inFixedOrder(optionsOfMember(options, identity)) };
    }
    return known.options;
  };
  return {
    start: (boot) => startMember(options, optionsOf, boot),
    step(state, turn) {
      const { identity } = state;
      assert(identity !== undefined, () => 'a state without an identity');
      return enter(optionsOf, state, stepNode(optionsOf(identity), state, turn), turn);
    },
  };
}

type OptionsOf = (identity: Identity) => FullNodeOptions;

/** Starts a node that checks its identity. It takes part at once only if it can determine its identity alone. */
function startMember(
  options: FullNodeOptions,
  optionsOf: OptionsOf,
  boot: Boot<Stored>,
): Step<NodeState, NodeEffect> {
  const storage = uniqueId(`storage of ${boot.incarnation}`, boot.entropy);
  const identity = recoverIdentity(options, boot.stored, storage);
  const own = optionsOf(identity);
  const isKept = identity.phase === 'checking';
  const restored = restoreNode(own, isKept ? boot : { ...boot, stored: [] });
  const progress = restoredProgress(restored);
  const askAt = identity.phase === 'refused' ? undefined : boot.now.monotonic;
  // A folder that belongs to no member is not restored, but its upgrade state is.
  const upgrade = recoverUpgrade(options, boot.stored);
  const membership = upgrade === undefined ? restored.membership : { ...restored.membership, upgrade };
  // Assign in place. V8 would make a spread copy of this object a slow dictionary (see `copyOfRaft`).
  const state = Object.assign(restored, { membership, identity: { ...identity, progress, askAt } });
  const turn = openNode(own, state, boot.now, boot.entropy);
  // Apply the entries that are known to be committed, for stale reads.
  radixForEach(state.groups, ({ raft, partition }, id) => {
    if (partition.applied < raft.commit) openGroup(turn, turn.consensus, groupId(id));
  });
  identityStarted(turn, turn.identity);
  return enter(optionsOf, state, finish(turn), boot);
}

/**
 * If this step has made the node a running member, starts its Raft groups as at a restart, from the stored state. Until then the
 * node has only asked its peers about its identity, and answered stale reads.
 */
function enter(
  optionsOf: OptionsOf,
  before: NodeState,
  step: Step<NodeState, NodeEffect>,
  { now, entropy }: Pick<Boot<Stored>, 'now' | 'entropy'>,
): Step<NodeState, NodeEffect> {
  const { state } = step;
  const { identity } = state;
  if (identity === undefined || !isMuted(before) || isMuted(state) || state.halted) return step;
  const options = optionsOf(identity);
  const { incarnation } = state;
  const wasMember = before.identity?.phase === 'checking';
  const fresh = wasMember ? state : restoreNode(options, { now, entropy, incarnation, stored: [] });
  let groups = fresh.groups;
  let groupAlarms: NodeState['groupAlarms'];
  radixForEach(fresh.groups, (group, id) => {
    const raft = restartRaft(group.raft, now.monotonic, drawnTimeoutOf(options, entropy, groupId(id)));
    const alarmAt = nextDeadline(raft);
    if (alarmAt !== undefined) groupAlarms = addDeadline(groupAlarms, alarmAt, id);
    groups = radixSet(groups, id, withFields(group, { raft, alarmAt }));
  });
  const { lastWrite, durableWrite, held, diskWork, timerAt, clock, isDiskLow } = state;
  // This node may have a new member id now.
  const fullNodes = state.membership.fullNodes?.map((heap) =>
    nodeOfMember(heap.node) === nodeOfMember(options.node) ? { ...heap, node: options.node } : heap,
  );
  // Changing `fresh` in place is safe: this step has created it, and nothing else refers to it yet.
  const begun: NodeState = Object.assign(fresh, {
    lastWrite,
    durableWrite,
    held,
    diskWork,
    timerAt,
    clock,
    ...(isDiskLow === true ? { isDiskLow } : {}),
    groups,
    groupAlarms,
    membership: {
      ...fresh.membership,
      ...(state.membership.upgrade && { upgrade: state.membership.upgrade }),
      ...(fullNodes && { fullNodes }),
      maintenanceAt: monotonicMs(now.monotonic + options.electionTimeoutMs),
    },
    identity: wasMember ? identity : { ...identity, progress: 0 },
  });
  const turn = openNode(options, begun, now, entropy);
  // Entries that were applied only for stale reads now get the usual treatment: checkpoints, and values on the disk.
  radixForEach(groups, ({ raft, partition }, id) => {
    if (partition.applied > raft.log.baseIndex || partition.applied < raft.commit)
      openGroup(turn, turn.consensus, groupId(id));
  });
  finishPurges(turn);
  if (mapVersion(mapOf(turn)) > 0) send(turn, { to: 'hosting', type: 'MetaApplied' });
  const next = finish(turn);
  const notices = [...(wasMember ? (step.notices ?? []) : []), ...(next.notices ?? [])];
  return withFields(step, { state: next.state, effects: [...step.effects, ...next.effects], notices });
}

function stepNode(
  options: FullNodeOptions,
  state: NodeState,
  input: Turn<NodeEvent>,
): Step<NodeState, NodeEffect> {
  if (state.halted) return { state, effects: [] };
  const informed = state.threads === undefined ? state : withWorkersNews(state, input.events);
  const turn = openNode(options, informed, input.now, input.entropy, input.bend);
  if (turn.threads !== undefined) workersHeard(turn, turn.threads, state.groups, input.events);
  for (const event of input.events) happen(turn, event);
  if (!turn.isMuted) noticeDiskStall(turn);
  return input.isTraced === true ? finishTraced(turn) : finish(turn);
}

/** Delivers all messages between the actors, and ends the turn. */
function finish(turn: NodeTurn): Step<NodeState, NodeEffect> {
  deliverAll(turn);
  return close(turn);
}

function finishTraced(turn: NodeTurn): Step<NodeState, NodeEffect> {
  const senders: Sender[] = [];
  deliverAll(turn, senders);
  const messages = turn.mail.map((message, i) => ({ from: senders[i] ?? '', to: message.to, message }));
  return { ...close(turn), messages };
}
