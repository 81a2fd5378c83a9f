/**
 * Checks the answers that nodes give to clients, and to each other on behalf of clients, against the reference model and the
 * messages that the node has received.
 *
 * Every answer is based on a committed entry, reports that entry's result, and is given once. A read may be answered only by a
 * leader that heard from a majority after the read arrived, by a leader with a lease, or by a node that has since got a read
 * index from its leader. Stale reads may use any committed index. Operations on ephemeral data need the same confirmation of
 * leadership as reads.
 */

import { mapOfState } from '../../../core/feed/layout.js';
import { bucketNamed } from '../../../core/keys/partition-of-key.js';
import { isRegistered } from '../../../core/placement/partition-map.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ReadWait } from '../../../core/actors/background-writer/values.js';
import type { PendingRead } from '../../../core/actors/consensus/state.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEvent } from '../../../core/node/host.js';
import { tokenOnMain } from '../../../core/node/threads/direct.js';
import type { ClientAnswer, ClientCall, Operation } from '../../../core/operations/command.js';
import { answerRead } from '../../../core/partition/execute.js';
import { PropertyBroken } from '../../world/state.js';
import type { AnswerContext, SeenRequest, Served } from './answer-context.js';
import {
  checkGranted,
  checkOutcome,
  checkRangePage,
  floorsFor,
  isLocking,
  isPageOfRanges,
  mustBeLed,
} from './outcome-rules.js';
import {
  checkIndexTold,
  checkMode,
  checkRested,
  noteConfirmation,
  noteIndex,
  noteTold,
  type ReadState,
} from './read-rules.js';
import { isErrored, isInvalid, isPutOff } from './reference.js';
import type { PassedAnswer } from './thread-turn.js';

export interface AnswerRules {
  /** Called when a node receives an event. */
  heard(node: number, event: NodeEvent, state?: NodeState): void;
  /** Called when a node sends a message. */
  said(node: number, to: number, message: NodeMessage, turn: Served): void;
  /**
   * Called when the node has applied a read's index, and the read begins to wait for values from the disk. Checks now that
   * leadership was confirmed for the read.
   */
  waits(node: number, wait: ReadWait, turn: Served): void;
  /**
   * Called when an operation that is to run at this index begins to wait for keys from the disk, or for a transaction. Checks now
   * that leadership was confirmed for it.
   */
  waitsForKeys(
    node: number,
    work: { readonly execution: PendingRead['execution']; readonly index: number },
    turn: Served,
  ): void;
  /** Called when a thread has a result for a client that waits on another thread. */
  passed(node: number, answer: PassedAnswer, turn: Served): void;
  replied(node: number, token: number, answer: ClientAnswer, turn: Served): void;
  crashed(node: number): void;
}

export function createAnswerRules(context: AnswerContext): AnswerRules {
  /** The clients' requests, by node and request token. A restarted node uses the same tokens again. */
  const asked = new Map<number, Map<number, SeenRequest>>();
  const forwarded = new Map<string, SeenRequest>();
  const reads: ReadState = {
    context,
    sentAtUs: new WeakMap(),
    askedAtUs: new WeakMap(),
    confirmations: new Map(),
    indexes: new Map(),
    asks: new Map(),
  };
  const { sentAtUs, confirmations, indexes, asks } = reads;

  const note = (requestId: string | undefined, operation: Operation): SeenRequest => ({
    requestId,
    operation,
    atUs: context.nowUs(),
    floors: floorsFor(context, operation),
    answered: false,
    rested: new Set(),
    isConfirmed: false,
  });

  const askedAt = (node: number, group: number, replyTo: ReadWait['replyTo']): SeenRequest | undefined => {
    if (replyTo.type === 'Client') return asked.get(node)?.get(replyTo.token);
    if (replyTo.type === 'Direct') return asked.get(node)?.get(tokenOnMain(replyTo.thread, replyTo.token));
    if (replyTo.type !== 'Node') return undefined;
    return forwarded.get(`${node}<${replyTo.node}/${group}/${replyTo.requestId}`);
  };

  return {
    heard(node, event, state) {
      if (event.type === 'RequestReceived') {
        if (!('operation' in event.request)) return;
        const { requestId, operation }: ClientCall = event.request;
        let own = asked.get(node);
        if (own === undefined) asked.set(node, (own = new Map()));
        const isBeforeRegistration =
          operation.type === 'Scan' &&
          state !== undefined &&
          !isRegistered(mapOfState(state, context.partitions), bucketNamed(operation.prefix));
        own.set(event.token, { ...note(requestId, operation), isBeforeRegistration });
        return;
      }
      if (event.type !== 'MessageReceived') return;
      const { from, message } = event;
      if (message.type === 'Forward') {
        const name = `${node}<${from}/${message.group}/${message.requestId}`;
        if (!forwarded.has(name)) forwarded.set(name, note(message.requestId, message.operation));
      }
      for (const { group, message: heard } of groupMessagesOf(message)) {
        if (heard.type === 'HeartbeatAnswer') noteConfirmation(reads, node, from, group, heard);
        else if (heard.type === 'ReadIndexAnswer') noteTold(reads, node, group, heard);
        else if (heard.type === 'ReadIndexRequest') {
          const name = `${node}<${from}/${group}/${heard.batch}`;
          if (!asks.has(name)) asks.set(name, { atUs: context.nowUs(), floor: context.lastCommitted(group) });
        }
      }
    },
    said(node, to, message, turn) {
      for (const { group, message: told } of groupMessagesOf(message)) {
        if (told.type === 'HeartbeatAnswer' && !sentAtUs.has(told)) sentAtUs.set(told, context.nowUs());
        else if (told.type === 'ReadIndexRequest') noteIndex(reads, node, group, told.batch);
        else if (told.type === 'ReadIndexAnswer') checkIndexTold(reads, node, to, group, told, turn);
      }
      if (message.type !== 'ForwardAnswer' || message.result.type !== 'Executed') return;
      const { group, requestId, result } = message;
      const known = forwarded.get(`${node}<${to}/${group}/${requestId}`);
      if (known === undefined) {
        throw new PropertyBroken(
          'answers are asked for',
          `node ${node} answers ${requestId}, which node ${to} never sent it`,
        );
      }
      checkOutcome(context, node, known, group, result.index, result.outcome, false, turn);
      if (mustBeLed(known.operation, result.outcome))
        checkRested(reads, node, group, result.index, result.outcome, known, turn);
    },
    waitsForKeys(node, { execution: { group, replyTo, operation }, index }, turn) {
      const known = askedAt(node, group, replyTo);
      if (known === undefined || known.isConfirmed || isLocking(operation)) return;
      checkMode(reads, node, group, index, known, turn);
      known.isConfirmed = true;
    },
    waits(node, { group, replyTo, image, operation }, turn) {
      // A negative token marks a node's own request for a transaction. Its answer goes to no client.
      if (replyTo.type === 'Client' && replyTo.token < 0) return;
      // A leader loads the record of an entity for itself.
      if (replyTo.type === 'Entity') return;
      const known = askedAt(node, group, replyTo);
      if (known === undefined) {
        throw new PropertyBroken(
          'answers are asked for',
          `group ${group}, node ${node}: a read waits for values, but nobody asked for it`,
        );
      }
      // The outcome without the values, which are not read yet.
      const { outcome } = answerRead(image, operation, {
        valueOf: () => new Uint8Array(0),
        versionsOf: () => undefined,
      });
      checkRested(reads, node, group, image.applied, outcome, known, turn);
      known.rested.add(image.applied);
    },
    passed(node, { token, group, result }, turn) {
      // A negative token marks a node's own request for a transaction. Its answer goes to no client.
      if (token < 0 || result.type !== 'Executed') return;
      const known = asked.get(node)?.get(token);
      if (known === undefined)
        throw new PropertyBroken(
          'answers are asked for',
          `node ${node} answers request ${token}, which nobody made`,
        );
      checkOutcome(context, node, known, group, result.index, result.outcome, false, turn);
      if (mustBeLed(known.operation, result.outcome))
        checkRested(reads, node, group, result.index, result.outcome, known, turn);
    },
    replied(node, token, answer, turn) {
      const known = asked.get(node)?.get(token);
      if (known === undefined || known.answered) {
        throw new PropertyBroken(
          'answers are given once',
          `node ${node} answers request ${token}, which nobody waits for`,
        );
      }
      known.answered = true;
      const { servedAt } = answer;
      if (servedAt === undefined) {
        if (isPutOff(answer) || isInvalid(answer) || isErrored(answer)) return;
        throw new PropertyBroken(
          'answers are committed',
          `node ${node} answers with code ${answer.code} from no place in the log`,
        );
      }
      const { operation } = known;
      if (
        operation.type === 'Scan' &&
        answer.family === 'page' &&
        isPageOfRanges(context, known, operation, answer)
      )
        return checkRangePage(context, node, known, operation, answer);
      const { group, index } = servedAt;
      const handedOn = turn.events.some(
        (event) =>
          event.type === 'MessageReceived' &&
          event.message.type === 'ForwardAnswer' &&
          event.message.group === group &&
          event.message.result.type === 'Executed' &&
          event.message.result.index === index,
      );
      checkOutcome(context, node, known, group, index, answer, handedOn, turn);
      checkGranted(context, node, known.operation, answer);
      if (!mustBeLed(known.operation, answer)) return;
      if (!handedOn) checkRested(reads, node, group, index, answer, known, turn);
    },
    crashed(node) {
      asked.delete(node);
      for (const name of [...forwarded.keys()]) if (name.startsWith(`${node}<`)) forwarded.delete(name);
      confirmations.delete(node);
      for (const name of [...indexes.keys()]) if (name.startsWith(`${node}/`)) indexes.delete(name);
      for (const name of [...asks.keys()]) if (name.startsWith(`${node}<`)) asks.delete(name);
    },
  };
}
