/** The coordinator: it has the sessions of this node's clients and scripts, and runs their transactions. */

import { radixGet } from '../../collections/radix-array.js';
import { unreachable } from '../../machine/assert.js';
import type { NodeId } from '../../machine/units.js';
import type { AskerAnswer } from '../../messages/asking.js';
import type { SessionMessage } from '../../messages/node-message.js';
import type { ToCoordinator } from '../../messages/to-coordinator.js';
import { SessionCode, type StartTransaction } from '../../transactions/calls.js';
import type { SessionCall } from '../../transactions/session-state.js';
import { problemWithCall } from '../../transactions/validate-call.js';
import { takeDue } from '../alarms.js';
import { finishAll, FINISHING_ALARM } from '../finishing.js';
import { send, type Turn } from '../turn.js';
import { mayServe, servesClients } from '../views.js';
import { refuse } from './answers.js';
import { commitAnswered, commitDue } from './commits.js';
import { probe, victimOf } from './deadlocks.js';
import { forward, forwardAnswered, forwardDue } from './forwarding.js';
import { lateAnswer } from './late-locks.js';
import { callGone, LOOKUP, lookedUp } from './lookups.js';
import { abort, answered, called, discard, step } from './sessions.js';
import { commitReady } from './sharing.js';
import { admissionDue, beginForScript, start } from './starting.js';
import type { CallerPlace, Coordinator } from './state.js';

export function receive(turn: Turn, own: Coordinator, message: ToCoordinator): void {
  switch (message.type) {
    case 'TransactionRequested':
      return requested(turn, own, message.token, message.call);
    case 'MessageReceived':
      return messageReceived(turn, own, message.from, message.message);
    case 'Answered':
      return partitionAnswered(turn, own, message);
    case 'RoutesKnown':
      return step(turn, own, message.session, message.input, false);
    case 'LateAnswer':
      return lateAnswer(turn, own, message.answer);
    case 'BeginSession':
      return beginForScript(turn, own, message);
    case 'CallSession':
      return called(turn, own, { type: 'Script', site: message.site }, message.call);
    case 'CommitScript':
      return commitReady(turn, own, message.ready, message.site, message.mayShare);
    case 'Voted':
      return step(turn, own, message.session, { type: 'Voted', verdict: message.verdict });
    case 'Probed':
      return step(turn, own, message.session, { type: 'Probed' });
    case 'DiscardSession':
      return discard(turn, own, message.handle);
    case 'TimerDue':
      return timerDue(turn, own);
    default:
      return unreachable(message);
  }
}

function requested(turn: Turn, own: Coordinator, token: number, call: StartTransaction | SessionCall): void {
  // A node that has left finishes its own sessions. Otherwise their locks would stay until they expire.
  const isOwn =
    call.type !== 'StartTransaction' && call.handle.id.node === turn.options.node && !turn.isMuted;
  if (!isOwn && !servesClients(turn)) {
    const answer = { family: 'session', code: SessionCode.mustRetry } as const;
    return send(turn, { to: 'identity', type: 'Refuse', token, answer });
  }
  if (call.type === 'StartTransaction') return start(turn, own, { token, call });
  const place: CallerPlace = { type: 'Client', token };
  const problem = problemWithCall(call);
  if (problem !== undefined) return refuse(turn, place, SessionCode.invalidInput, problem);
  const { node } = call.handle.id;
  if (node === turn.options.node) return called(turn, own, place, call);
  if (!mayServe(turn, node)) return callGone(turn, own, place, call);
  forward(turn, own, place, call, node);
}

function messageReceived(turn: Turn, own: Coordinator, from: NodeId, message: SessionMessage): void {
  switch (message.type) {
    case 'SessionForward': {
      const { id, call } = message;
      const place: CallerPlace = { type: 'Node', node: from, id };
      const problem = problemWithCall(call);
      if (problem !== undefined) return refuse(turn, place, SessionCode.invalidInput, problem);
      return called(turn, own, place, call);
    }
    case 'SessionForwarded':
      return forwardAnswered(turn, own, from, message);
    case 'WaitProbe':
      return abort(turn, own, probe(turn, own, message));
    case 'Condemn':
      return abort(turn, own, victimOf(turn, own, message));
    default:
      return unreachable(message);
  }
}

function partitionAnswered(turn: Turn, own: Coordinator, answer: AskerAnswer): void {
  const { asker } = answer;
  if (asker.type !== 'Session') return commitAnswered(turn, own, answer);
  if (asker.session === LOOKUP) return lookedUp(turn, own, asker.step, answer);
  answered(turn, own, asker.session, answer);
}

function timerDue(turn: Turn, own: Coordinator): void {
  for (const { id: number, at } of takeDue(own, turn.now.monotonic)) {
    const session = radixGet(own.sessions, number);
    if (number === FINISHING_ALARM) finishAll(turn, own);
    else if (session?.wakeAt === at) step(turn, own, number, { type: 'TimeCame' });
    else if (!commitDue(turn, own, number) && !admissionDue(turn, own, number))
      forwardDue(turn, own, number, at);
  }
}
