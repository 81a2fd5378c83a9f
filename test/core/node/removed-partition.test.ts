/** What the gateway answers for a partition that a merge has removed. Few storms have a request that is so late. */

import { expect, it } from 'vitest';
import { answerOfRemoved } from '../../../core/actors/gateway/removed.js';
import type { Asker } from '../../../core/messages/asking.js';
import { KeyValueCode, type Work } from '../../../core/operations/command.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { wasNotExecuted } from '../../../core/operations/unknown-outcome.js';
import { set } from './support.js';

const codeOf = (type: string, asker?: Asker) => answerOfRemoved({ type } as Work, asker).code;

it.each(['Prepare', 'CommitAtOnce', 'Validate'])('%s is aborted', (type) => {
  expect(codeOf(type)).toBe(TransactionCode.aborted);
});

it.each(['Settle', 'Finish', 'ReleaseTransactionLocks'])('%s has nothing left to do', (type) => {
  expect(codeOf(type)).toBe(TransactionCode.done);
});

it.each(['Decide', 'GetDecision'])('%s tells only a resolver that the transaction is aborted', (type) => {
  expect(codeOf(type, { type: 'Resolver' } as Asker)).toBe(TransactionCode.aborted);
  expect(codeOf(type)).toBe(TransactionCode.doesNotExist);
});

it('a write may have taken effect before the merge', () => {
  const answer = answerOfRemoved(set('k', 'v').operation, undefined);

  expect(answer.code).toBe(KeyValueCode.mustRetry);
  expect(wasNotExecuted(answer)).toBe(false);
});
