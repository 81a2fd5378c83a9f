/**
 * The entities actor: the leader of a partition owns the user-defined entities in it.
 *
 * It runs a handler, and proposes the result as a conditional write of the entity's key, under the id of the request. So the log
 * holds results, replicas run no user code, and snapshots, history and the retry table work as for any key. Every message leads
 * to a write, even if it changes nothing or fails. Otherwise a late duplicate of the message could be handled again, with another
 * result.
 */

import { emptyOrderedMap, mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import { groupId, type GroupId, type Term } from '../../machine/units.js';
import { sameAddress, type Execution, type ReplyAddress } from '../../messages/execution.js';
import type { ToEntities } from '../../messages/to-entities.js';
import { ENTITY_KEY_PREFIX, plainEnvelope, type Envelope } from '../../operations/entity-command.js';
import { takeDue } from '../alarms.js';
import { answer, executed, overloaded, tryAgain } from '../answer.js';
import { whyNotHosted } from '../hosted.js';
import { whyFull } from '../mailbox.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import { advance, enqueue, ownRequest } from './calls.js';
import { searchEndedRuns } from './ended-runs.js';
import { observe } from './lines.js';
import { loaded, rowsLoaded } from './loading.js';
import { countCall, whyNoRoomToWait } from './message-room.js';
import { areOutboxesCrowded } from './outbox-room.js';
import { withoutPartition } from './resting.js';
import { serveQueue } from './dispatch.js';
import { isRepetition, OTHER_MESSAGE, recalled, replyLoaded, written } from './results.js';
import { runBatch } from './running.js';
import {
  activationOf,
  changeActivation,
  closeEntities,
  ledPartition,
  type Call,
  type Entities,
  type EntityPlace,
  type WakeUp,
} from './state.js';
import { readTimerSpan } from './timer-spans.js';
import { hasDateCome, searchTimers, takeWakeUps, reportTimers } from './timers.js';
import { utf8Text } from '../../data/utf8.js';
import { KeyValueCode } from '../../operations/command.js';
import { refusal } from '../../operations/operation.js';
import type { Answer } from '../../partition/contents.js';
import { IDLE_COURIER } from './courier-state.js';
import { attemptFailed, deliveryAnswered, loserDue, outgoingDue, stopCourier, upkeepDue } from './courier.js';

export function receive(turn: Turn, own: Entities, message: ToEntities): void {
  switch (message.type) {
    case 'LeadershipChanged':
      return leadershipChanged(turn, own, message.group, message.term);
    case 'Execute':
      return execute(turn, own, message.execution);
    case 'Answer':
      return answered(turn, own, message);
    case 'Answered':
      return deliveryAnswered(turn, own, message);
    case 'FindTimers':
      if (radixGet(own.partitions, message.group)?.term !== message.term) return;
      if (message.from === undefined) return readTimerSpan(turn, own, message.group);
      return search(turn, own, message.group, message.from);
    case 'FindEndedRuns':
      if (radixGet(own.partitions, message.group)?.term === message.term)
        searchEndedRuns(turn, own, message.group, message.from);
      return;
    case 'Run':
      return runBatch(turn, own);
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

/**
 * Drops the entities of a partition when this node's leadership ends, and starts afresh when one begins. Waiting callers are told
 * to retry: the retry table of the next leader shows what was committed.
 */
function leadershipChanged(turn: Turn, own: Entities, group: GroupId, term: Term | undefined): void {
  const result = tryAgain(groupView(turn, group), 'leadership was lost before the entity had answered');
  const lost = radixGet(closeEntities(own).partitions, group);
  if (lost !== undefined) {
    mapForEach(lost.active, (_key, { calls }) =>
      mapForEach(calls, (_id, call) =>
        [call, ...(call.behind ?? [])]
          .flatMap(({ replyTo }) => replyTo)
          .forEach((replyTo) => answer(turn, { group, replyTo }, result)),
      ),
    );
    const queues = stopCourier(own, group);
    closeEntities(own);
    own.resting = withoutPartition(own.resting, group);
    own.partitions = radixDelete(own.partitions, group);
    for (const name of queues) serveQueue(turn, own, name);
  }
  if (term === undefined) return;
  own.partitions = radixSet(own.partitions, group, {
    term,
    active: emptyOrderedMap(),
    armed: emptyOrderedMap(),
    wakeUps: emptyOrderedMap(),
    alarmAt: undefined,
    isSearched: false,
    unloaded: emptyOrderedMap(),
    epoch: undefined,
    courier: IDLE_COURIER,
  });
  search(turn, own, group, ENTITY_KEY_PREFIX);
}

function search(turn: Turn, own: Entities, group: GroupId, from: string): void {
  searchTimers(turn, own, group, from);
  if (ledPartition(own, group).isSearched) searchEndedRuns(turn, own, group, ENTITY_KEY_PREFIX);
}

function execute(turn: Turn, own: Entities, execution: Execution): void {
  const { group, requestId, basis, operation, replyTo } = execution;
  if (operation.type !== 'AskEntity') return;
  const view = groupView(turn, group);
  // If this node has no code for the entity, ask for a retry instead of failing for good. The node that accepted the request has
  // the code, so the next leader may have it too.
  const { message, envelope, sentDigest, caller, keepsReply, keyId } = operation;
  const problem = whyNotHosted(turn.options, operation);
  if (problem !== undefined) return answer(turn, execution, { ...tryAgain(view, problem), overloaded: true });
  const place = { group, key: operation.key };
  if (envelope?.kind === 'attempt' || envelope?.kind === 'retry')
    return answer(
      turn,
      execution,
      executed(aboutOutgoing(turn, own, place, envelope, message), view.partition.applied),
    );
  if (envelope !== undefined) observe(turn, envelope.sentAt);
  const { calls } = activationOf(own, place);
  const call: Call = {
    requestId: keyId ?? requestId,
    basis,
    message,
    replyTo: [replyTo],
    ...(envelope && { envelope }),
    ...(sentDigest && { sentDigest }),
    ...(caller && { caller }),
    ...(keepsReply && { keepsReply: 'unchecked' }),
    ...(keyId && { callId: requestId }),
  };
  const known = mapGet(calls, call.requestId);
  const keep = (changed: Call): void =>
    changeActivation(own, place, { calls: mapSet(calls, call.requestId, changed) });
  if (known !== undefined && known.callId === call.callId) {
    if (!isRepetition(turn, place, known, operation))
      return answer(turn, execution, executed(OTHER_MESSAGE, view.partition.applied));
    return keep(withAddress(known, replyTo));
  }
  const { behind = [] } = known ?? {};
  const first = behind.findIndex(
    (other) => other.callId === call.callId && isRepetition(turn, place, other, operation),
  );
  if (known !== undefined && first >= 0)
    return keep({ ...known, behind: behind.with(first, withAddress(behind[first] as Call, replyTo)) });
  const full =
    whyFull(turn, 'entities', calls.size + behind.length) ?? whyNoRoomToWait(turn, own, calls.size);
  if (full !== undefined) return answer(turn, execution, overloaded(view, full));
  if (known === undefined) return enqueue(turn, own, place, call);
  countCall(own, group, call, 1);
  keep({ ...known, behind: [...behind, call] });
}

function withAddress(call: Call, replyTo: ReplyAddress): Call {
  const isKnown = call.replyTo.some((other) => sameAddress(other, replyTo));
  return isKnown ? call : { ...call, replyTo: [...call.replyTo, replyTo] };
}

/** Handles a report of a host, or a command of an operator, about an outbox item. It changes only the leader's memory. */
function aboutOutgoing(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  envelope: Envelope,
  message: Uint8Array,
): Answer {
  const { kind, id } = envelope;
  if (kind === 'attempt') attemptFailed(turn, own, place, envelope, utf8Text(message) ?? '');
  const isKnown = kind === 'attempt' || outgoingDue(turn, own, place, id, true);
  return { outcome: refusal(isKnown ? KeyValueCode.set : KeyValueCode.doesNotExist) };
}

function answered(
  turn: Turn,
  own: Entities,
  { group, address, result }: Extract<ToEntities, { readonly type: 'Answer' }>,
): void {
  const { key, term, purpose, requestId } = address;
  if (radixGet(own.partitions, group)?.term !== term) return;
  const place = { group, key };
  if (purpose === 'load') loaded(turn, own, place, result);
  else if (purpose === 'rows') rowsLoaded(turn, own, place, result);
  else if (purpose === 'reply') replyLoaded(turn, own, place, requestId, result);
  else if (purpose === 'write') written(turn, own, place, requestId, result);
  else recalled(turn, own, place, requestId, result);
  advance(turn, own, place);
}

function timerDue(turn: Turn, own: Entities): void {
  for (const { id, at } of takeDue(own, turn.now.monotonic)) {
    const group = groupId(id);
    if (radixGet(own.partitions, group)?.alarmAt !== at) continue;
    for (const wakeUp of takeWakeUps(turn, own, group)) wake(turn, own, group, wakeUp);
    reportTimers(turn, own, group);
  }
  if (own.nextRun === 'alarm') runBatch(turn, own);
}

function wake(turn: Turn, own: Entities, group: GroupId, wakeUp: WakeUp): void {
  if (wakeUp.type === 'Search') return search(turn, own, group, wakeUp.from);
  if (wakeUp.type === 'Spans') return readTimerSpan(turn, own, group);
  if (wakeUp.type === 'EndedRuns') return searchEndedRuns(turn, own, group, wakeUp.from);
  const place = { group, key: wakeUp.key };
  switch (wakeUp.type) {
    case 'Date':
    case 'Timer':
      if (wakeUp.type === 'Date' && !hasDateCome(turn, own, group, wakeUp)) return;
      return enqueue(turn, own, place, {
        ...ownRequest(turn, own, place),
        message: wakeUp.number,
        replyTo: [],
      });
    case 'Outgoing':
      return void outgoingDue(turn, own, place, wakeUp.id, false);
    case 'Loser':
      return loserDue(turn, own, place, wakeUp.id);
    case 'Upkeep':
      upkeepDue(turn, own, place);
      if (willBeWritten(turn, own, place)) return;
      return enqueue(turn, own, place, { ...ownRequest(turn, own, place), ...UPKEEP });
    case 'Unpause':
      changeActivation(own, place, { waits: undefined });
      return advance(turn, own, place);
  }
}

/** Pending messages rewrite an outbox anyway, unless they may have to wait for room. */
function willBeWritten(turn: Turn, own: Entities, place: EntityPlace): boolean {
  const { calls, writing } = activationOf(own, place);
  if (!areOutboxesCrowded(turn, own, place.group)) return calls.size > 0;
  let isPlanned = writing > 0;
  mapForEach(calls, (_, { envelope }) => {
    isPlanned ||= envelope?.kind === 'upkeep';
    return !isPlanned;
  });
  return isPlanned;
}

const UPKEEP = { message: new Uint8Array(0), envelope: plainEnvelope('upkeep', ''), replyTo: [] };
