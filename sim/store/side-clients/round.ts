/** The contract of a side client. It works in rounds, and a round is a generator of requests. */

import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer, Operation } from '../../../core/operations/command.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';
import { ScriptCode } from '../../../core/script/effects.js';
import type { RunAnswer, SessionAnswer, TransactionCall } from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import type { Copying } from '../check/range-rules.js';
import type { ClientOperation } from '../client-history/history.js';
import type { KeyValueSettings } from '../settings.js';
import { toBytes } from '../text.js';

/** Each request goes to a random node. Its answer is undefined if it does not come in time. A pause lasts at least a microsecond. */
export type Round<Result = void> = Generator<
  NodeRequest | { readonly pauseMs: number },
  Result,
  NodeAnswer | undefined
>;

export interface RoundContext {
  readonly settings: KeyValueSettings;
  /** A name that no other round has. */
  readonly name: string;
  /** Which round of its worker this is, from 1. */
  readonly number: number;
  /** Whether it is one of the rounds after the faults. */
  readonly isCalm: boolean;
  readonly below: (bound: number) => number;
  readonly oneOf: <T>(choices: readonly T[]) => T;
  /** The states of the nodes that are up. */
  readonly states: () => readonly NodeState[];
  /** The move of a range that is under way. */
  readonly copying: () => Copying | undefined;
  readonly reach: (feature: string) => void;
  /** Whether the clocks keep to the drift that the nodes assume. Otherwise no lease is promised. */
  readonly trustsLeases: boolean;
  /** The true time. */
  readonly nowMs: () => number;
  /** What the side clients of the run have recorded. */
  readonly history: ClientOperation[];
  /** The states that committed transactions of the run have read and then changed. No second one may do so. */
  readonly replaced: Set<string>;
}

export interface SideClient {
  /** How many rounds run at the same time. */
  readonly workers: number;
  /** The longest pause between two rounds of a worker, in election timeouts. */
  readonly pauses: number;
  /** A worker begins no round after this number of requests, so that a long run does not become slow. */
  readonly requests: number;
  /** The rounds of each worker after the faults have ended. The run waits for them. Absent for none. */
  readonly calmRounds?: number;
  /** Whether all workers begin their rounds at the same moment and ask the same node, which then joins their writes. */
  readonly isInBursts?: true;
  /** In bursts, this number of the workers ask a node of their own, which is often another one. Absent for none. */
  readonly strays?: number;
  /** Whether it writes many keys. */
  readonly isBulky?: true;
  readonly round: (context: RoundContext) => Round;
}

/** The rules of the nodes compare the answer with the reference model. */
export function* perform(operation: Operation, isInternal?: true): Round<ClientAnswer | undefined> {
  const answer = yield { operation, ...(isInternal && { isInternal }) };
  if (answer === undefined || isClientAnswer(answer)) return answer;
  throw nonsense(`${operation.type} is answered as if it were no operation`);
}

/** The answer of a script that has committed; undefined if it has not, or if that is not known. */
export function* runScript(text: string): Round<RunAnswer | undefined> {
  const answer = yield* askScript(text);
  if (answer === undefined) return undefined;
  const hasCommitted = answer.code < ScriptCode.errored || answer.code === ScriptCode.doesNotExist;
  return hasCommitted && !isUnknownOutcome(answer) ? answer : undefined;
}

export function* askScript(text: string): Round<RunAnswer | undefined> {
  const answer = yield {
    transaction: { type: 'RunScript', script: toBytes(text), parameters: [], priority: 'normal' },
  };
  if (answer === undefined) return undefined;
  if (!('family' in answer) || answer.family !== 'script')
    throw nonsense('a script is answered as if it were none');
  if (answer.code === ScriptCode.invalidInput) throw nonsense(`a script is refused: ${answer.reason}`);
  return answer;
}

export function* callSession(transaction: TransactionCall): Round<SessionAnswer | undefined> {
  const answer = yield { transaction };
  if (answer === undefined || ('family' in answer && answer.family === 'session')) return answer;
  throw nonsense(`${transaction.type} is answered as if it were of no session`);
}

export function nonsense(detail: string): PropertyBroken {
  return new PropertyBroken('answers make sense', detail);
}
