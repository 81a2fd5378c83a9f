/** A simulated client takes a session from its start to its end, through any nodes. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import {
  KeyValueCode,
  type KeyValueOutcome,
  type PageOutcome,
} from '../../../core/operations/key-value-command.js';
import {
  SessionCode,
  type SessionAnswer,
  type SessionOperation,
  type SessionOptions,
  type TransactionCall,
  type TransactionHandle,
} from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import { askUntilKnown, type AnyAnswer, type ClientRequest, type ClientEnvironment } from './asking.js';
import { reportEnding, type Attempt } from './attempt.js';
import type { LockWatch } from './lock-watch.js';
import type { Answered, Dice, Program } from './programs.js';

export interface SessionPlan {
  readonly attempt: Attempt;
  readonly program: Program;
  readonly options: SessionOptions;
  readonly coordinatorKey: string;
  /** How the client ends the session when its program has finished. */
  readonly ending: 'commit' | 'rollback' | 'abandon';
  /** Whether the commit names the anchor from the start. Otherwise the client learns it only from an answer. */
  readonly namesAnchor: boolean;
  readonly dice: Dice;
  /** Whether a transaction may need more writes or locks than the nodes allow. */
  readonly isLimited: boolean;
  /** The prefix of the ids of the session's operations, to which a number is added. */
  readonly name: string;
  /** Gets the outcome of every read and write. */
  readonly learn: (outcome: KeyValueOutcome | PageOutcome) => void;
  /** Checks the waits for locks. If present, the client waits for locks without a limit. */
  readonly watch?: LockWatch;
}

const SECOND_US = 1_000_000;
/** The maximum number of refusals for a lock before the client gives up. */
const MAX_REFUSALS = 60;

/**
 * Runs one transaction in a session. @param done is called once, when the client moves on. An answer that arrives later is still
 * checked.
 */
export function runSession(front: ClientEnvironment, plan: SessionPlan, done: () => void): void {
  const { attempt, dice, watch } = plan;
  let salt = dice.below(1_000_000, 200);
  /** The lowest key that the session has written. Its partition is the anchor. */
  let lowestKey: string | undefined;
  const question = (
    call: () => TransactionCall,
    timeoutUs: number,
    hear: (answer: SessionAnswer) => 'again' | (() => void),
    giveUp: () => void,
    late?: (answer: SessionAnswer) => void,
  ): ClientRequest => {
    salt += 1;
    return {
      request: () => ({ transaction: call() }),
      salt,
      twice: dice.below(16, salt) === 0,
      timeoutUs,
      hear: (answer) => hear(sessionAnswer(answer, attempt)),
      giveUp,
      ...(late === undefined ? {} : { late: (answer) => late(sessionAnswer(answer, attempt)) }),
    };
  };
  /** Ends the attempt. If the client never asked to commit, it counts as aborted. */
  const leave = (): void => {
    watch?.over(attempt);
    if (!attempt.askedToCommit) reportEnding(attempt, 'aborted', front.nowUs());
    done();
  };
  const refused = (what: string, { code, reason = 'no reason' }: SessionAnswer): never => {
    throw new PropertyBroken(
      'answers make sense',
      `${what} of the ${attempt.mode} transaction ${attempt.id} is answered with code ${code} (${reason})`,
    );
  };

  const start = (): void => {
    const { options, coordinatorKey } = plan;
    // Wait for admission only half as long as for an answer. Otherwise the queue would fill with requests that their clients have
    // given up.
    const admissionWaitMs = Math.ceil(front.timeoutUs / 2_000);
    const call = {
      type: 'StartTransaction',
      coordinatorKey,
      options: { ...options, admissionWaitMs },
    } as const;
    const hear = (answer: SessionAnswer): 'again' | (() => void) => {
      const { code, id } = answer;
      if (code === SessionCode.set && id !== undefined) {
        watch?.begun(attempt, id);
        return () => next({ id, coordinatorKey }, 1, undefined, true);
      }
      if (code === SessionCode.mustRetry || code === SessionCode.admissionRefused) return 'again';
      if (code === SessionCode.errored || code === SessionCode.aborted) return 'again';
      // A read timestamp in the future is refused.
      if (code === SessionCode.invalidInput && options.readTimestamp !== undefined) return leave;
      return refused('the start', answer);
    };
    // A repeated request may open a second session. Roll that one back.
    const late = ({ id }: SessionAnswer): void => {
      if (id === undefined) return;
      const transaction = { type: 'RollbackTransaction', handle: { id, coordinatorKey } } as const;
      front.ask(salt + 3, { transaction }, () => undefined);
    };
    askUntilKnown(
      front,
      question(() => call, 4 * SECOND_US, hear, leave, late),
    );
  };

  const next = (handle: TransactionHandle, number: number, told: Answered, first: boolean): void => {
    const step = first ? plan.program.next() : plan.program.next(told);
    if (step.done === true) {
      finish(handle);
      return;
    }
    operate(handle, number, step.value);
  };

  const operate = (handle: TransactionHandle, number: number, operation: SessionOperation): void => {
    const operationId = `${plan.name}:${number}`;
    const call = { type: 'OperateInTransaction', handle, operationId, operation } as const;
    let refusals = 0;
    const goOn = (answered: Answered) => () => next(handle, number + 1, answered, false);
    const hear = (answer: SessionAnswer): 'again' | (() => void) => {
      const { code, outcome } = answer;
      switch (code) {
        case SessionCode.operated:
          if (outcome === undefined) return refused(operation.type, answer);
          if (outcome.code === KeyValueCode.mustRetry) return 'again';
          // A snapshot read may be refused because its timestamp is older than the kept history, or far in the future.
          if (isRefusal(outcome.code) && attempt.at !== undefined) return () => rollBack(handle);
          if (outcome.code >= KeyValueCode.errored && outcome.code !== KeyValueCode.doesNotExist)
            return refused(`${operation.type} with outcome ${outcome.code}`, answer);
          if (
            outcome.code === KeyValueCode.set &&
            'key' in operation &&
            operation.key <= (lowestKey ?? operation.key)
          )
            lowestKey = operation.key;
          plan.learn(outcome);
          return goOn(outcome);
        case SessionCode.locked:
          watch?.given(attempt, lockedBy(operation));
          return goOn(undefined);
        case SessionCode.prefixLockUnsupported: {
          if (!('need' in operation) || operation.need.type !== 'PrefixLock')
            return refused(operation.type, answer);
          front.reach('a prefix lock was refused in a registered key space');
          const need = { type: 'RangeLock', prefix: operation.need.prefix, mode: 'exclusive' } as const;
          return () => operate(handle, number + 1, { ...operation, need });
        }
        case SessionCode.unlocked:
          return goOn(undefined);
        case SessionCode.alreadyLocked:
          front.reach('a lock of another transaction was in the way');
          watch?.refused(attempt, lockedBy(operation), answer.holder);
          refusals += 1;
          if (watch !== undefined) return 'again';
          return refusals > MAX_REFUSALS ? () => rollBack(handle) : 'again';
        case SessionCode.mutationLimitReached:
          return plan.isLimited ? () => rollBack(handle) : refused(operation.type, answer);
        case SessionCode.mustRetry:
          return 'again';
        case SessionCode.aborted:
          front.reach(`aborted at ${operation.type}`);
          return leave;
        // The session's coordinator has restarted.
        case SessionCode.errored:
          front.reach('a session was lost');
          return leave;
        default:
          return refused(operation.type, answer);
      }
    };
    askUntilKnown(
      front,
      question(() => call, (watch === undefined ? 4 : 60) * SECOND_US, hear, leave),
    );
  };

  const finish = (handle: TransactionHandle): void => {
    if (plan.ending === 'commit') commit(handle);
    else if (plan.ending === 'rollback') rollBack(handle);
    else leave();
  };

  const commit = (handle: TransactionHandle): void => {
    attempt.askedToCommit = true;
    let anchorKey = plan.namesAnchor ? lowestKey : undefined;
    const hear = (answer: SessionAnswer): 'again' | (() => void) => {
      anchorKey = answer.anchorKey ?? anchorKey;
      return hearEnd(handle, answer, () => anchorKey);
    };
    const giveUp = (): void => {
      front.reach('nobody knows whether it committed');
      lookBack(handle, anchorKey);
      done();
    };
    const late = (answer: SessionAnswer): void => void hearEnd(handle, answer, () => anchorKey);
    const call = (): TransactionCall => ({
      type: 'CommitTransaction',
      handle,
      ...(anchorKey === undefined ? {} : { anchorKey }),
    });
    askUntilKnown(front, question(call, 8 * SECOND_US, hear, giveUp, late));
  };

  const rollBack = (handle: TransactionHandle): void => {
    const hear = (answer: SessionAnswer): 'again' | (() => void) => hearEnd(handle, answer, () => undefined);
    askUntilKnown(
      front,
      question(() => ({ type: 'RollbackTransaction', handle }), 2 * SECOND_US, hear, leave, hear),
    );
  };

  /** Handles the answer to a commit or a rollback. Both report the outcome of the transaction. */
  const hearEnd = (
    handle: TransactionHandle,
    answer: SessionAnswer,
    anchorKey: () => string | undefined,
  ): 'again' | (() => void) => {
    const goOn = (): void => {
      if (!attempt.askedToCommit) reportEnding(attempt, 'aborted', front.nowUs());
      lookBack(handle, anchorKey());
      done();
    };
    switch (answer.code) {
      case SessionCode.committed:
        reportEnding(attempt, 'committed', front.nowUs());
        return goOn;
      case SessionCode.aborted:
      case SessionCode.rolledBack:
        reportEnding(attempt, 'aborted', front.nowUs());
        return goOn;
      case SessionCode.errored:
        front.reach('a finished session was unknown');
        return goOn;
      case SessionCode.mustRetry:
        return 'again';
      default:
        return refused('the end', answer);
    }
  };

  /** Sometimes repeats the request much later. Any node that answers must report the same outcome. */
  const lookBack = (handle: TransactionHandle, anchorKey: string | undefined): void => {
    if (dice.below(5, 201) !== 0) return;
    const type =
      dice.below(2, 202) === 0 && attempt.askedToCommit ? 'CommitTransaction' : 'RollbackTransaction';
    const transaction = { type, handle, ...(anchorKey === undefined ? {} : { anchorKey }) } as const;
    front.later(dice.below(4 * SECOND_US, 203), () => {
      front.ask(salt + 7, { transaction }, (answer) => {
        const { code } = sessionAnswer(answer, attempt);
        if (code === SessionCode.committed) reportEnding(attempt, 'committed', front.nowUs());
        if (code === SessionCode.aborted || code === SessionCode.rolledBack)
          reportEnding(attempt, 'aborted', front.nowUs());
      });
    });
  };

  start();
}

function lockedBy(operation: SessionOperation): string {
  if ('key' in operation) return operation.key;
  if (!('need' in operation)) return operation.prefix;
  return operation.need.type === 'KeyLock' ? operation.need.key : operation.need.prefix;
}

function isRefusal(code: KeyValueCode): boolean {
  return code === KeyValueCode.errored || code === KeyValueCode.invalidInput;
}

function sessionAnswer(answer: AnyAnswer, { id }: Attempt): SessionAnswer {
  if ('family' in answer && answer.family === 'session') return answer;
  throw new PropertyBroken(
    'answers make sense',
    `the session of transaction ${id} is answered as if it were none`,
  );
}

/** Draws the options of a session. Its coordinator ends the session after `timeoutMs`. */
export function optionsOf(
  dice: Dice,
  mode: 'pessimistic' | 'optimistic' | 'snapshot',
  at: Timestamp | undefined,
): SessionOptions {
  return {
    locking: mode === 'optimistic' ? 'optimistic' : 'pessimistic',
    timeoutMs: dice.one([0, 0, 400, 2_000, 8_000], 210),
    admissionWaitMs: 0,
    readValidation: mode === 'snapshot' || dice.below(2, 211) === 0 ? 'none' : 'trackAndValidate',
    decisionDurability: 'bestEffort',
    asyncRelease: dice.below(2, 212) === 0,
    priority: dice.one(['normal', 'normal', 'low', 'high'] as const, 213),
    ...(mode === 'snapshot' && at !== undefined ? { readTimestamp: at } : {}),
  };
}
