/**
 * The entities actor: the leader of a partition owns the user-defined entities in it.
 *
 * It runs a handler, and proposes the result as a conditional write of the entity's key, under the id of the request. So the log holds
 * results, replicas run no user code, and snapshots, history and the retry table work as for any key. Every message is written, also one
 * that changes nothing or fails: otherwise a late copy of it could be handled again, with another result.
 */

import { emptyOrderedMap, mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import { groupId, type GroupId, type Term } from '../../machine/units.js';
import { sameAddress, type Execution } from '../../messages/execution.js';
import type { ToEntities } from '../../messages/to-entities.js';
import { ENTITY_KEY_PREFIX } from '../../operations/entity-command.js';
import { takeDue } from '../alarms.js';
import { answer, overloaded, tryAgain } from '../answer.js';
import { whyNotHosted } from '../hosted.js';
import { whyFull } from '../mailbox.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import { advance, enqueue, ownRequest } from './calls.js';
import { loaded, recalled, written } from './results.js';
import { runBatch } from './running.js';
import { activationOf, changeActivation, type Entities, type WakeUp } from './state.js';
import { searchTimers, takeWakeUps, tellOfTimers } from './timers.js';

export function receive(turn: Turn, own: Entities, message: ToEntities): void {
  switch (message.type) {
    case 'LeadershipChanged':
      return leadershipChanged(turn, own, message.group, message.term);
    case 'Execute':
      return execute(turn, own, message.execution);
    case 'Answer':
      return answered(turn, own, message);
    case 'FindTimers':
      if (radixGet(own.partitions, message.group)?.term === message.term)
        searchTimers(turn, own, message.group, message.from);
      return;
    case 'Run':
      return runBatch(turn, own);
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

/** The ownership ends with the leadership. Callers try again: the retry table of the next owner knows what was committed. */
function leadershipChanged(turn: Turn, own: Entities, group: GroupId, term: Term | undefined): void {
  const result = tryAgain(groupView(turn, group), 'leadership was lost before the entity had answered');
  const lost = radixGet(own.partitions, group);
  if (lost !== undefined) {
    mapForEach(lost.active, (_key, { calls }) =>
      mapForEach(calls, (_id, call) =>
        call.replyTo.forEach((replyTo) => answer(turn, { group, replyTo }, result)),
      ),
    );
    own.partitions = radixDelete(own.partitions, group);
  }
  if (term === undefined) return;
  own.partitions = radixSet(own.partitions, group, {
    term,
    active: emptyOrderedMap(),
    armed: emptyOrderedMap(),
    wakeUps: emptyOrderedMap(),
    alarmAt: undefined,
  });
  searchTimers(turn, own, group, ENTITY_KEY_PREFIX);
}

function execute(turn: Turn, own: Entities, execution: Execution): void {
  const { group, requestId, basis, operation, replyTo } = execution;
  if (operation.type !== 'AskEntity') return;
  const view = groupView(turn, group);
  // The node that forwarded it hosts the entity, so the next leader may.
  const problem = whyNotHosted(turn.options, operation);
  if (problem !== undefined) return answer(turn, execution, { ...tryAgain(view, problem), overloaded: true });
  const place = { group, key: operation.key };
  const { calls } = activationOf(own, place);
  const known = mapGet(calls, requestId);
  if (known !== undefined) {
    if (known.replyTo.some((other) => sameAddress(other, replyTo))) return;
    const joined = { ...known, replyTo: [...known.replyTo, replyTo] };
    return changeActivation(own, place, { calls: mapSet(calls, requestId, joined) });
  }
  const full = whyFull(turn, 'entities', calls.size);
  if (full !== undefined) return answer(turn, execution, overloaded(view, full));
  enqueue(turn, own, place, { requestId, basis, message: operation.message, replyTo: [replyTo] });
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
  else if (purpose === 'write') written(turn, own, place, requestId, result);
  else recalled(turn, own, place, requestId, result);
  advance(turn, own, place);
}

function timerDue(turn: Turn, own: Entities): void {
  for (const { id, at } of takeDue(own, turn.now.monotonic)) {
    const group = groupId(id);
    if (radixGet(own.partitions, group)?.alarmAt !== at) continue;
    for (const wakeUp of takeWakeUps(turn, own, group)) wake(turn, own, group, wakeUp);
    tellOfTimers(turn, own, group);
  }
  if (own.nextRun === 'alarm') runBatch(turn, own);
}

function wake(turn: Turn, own: Entities, group: GroupId, wakeUp: WakeUp): void {
  if (wakeUp.type === 'Search') return searchTimers(turn, own, group, wakeUp.from);
  const place = { group, key: wakeUp.key };
  if (wakeUp.type === 'Timer') {
    return enqueue(turn, own, place, {
      ...ownRequest(turn, own, place),
      message: wakeUp.number,
      replyTo: [],
    });
  }
  changeActivation(own, place, { waits: undefined });
  advance(turn, own, place);
}
